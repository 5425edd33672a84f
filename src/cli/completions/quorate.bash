# Completion of quorate in bash.
_quorate() {
    local rest program=${1/#\~\//$HOME/}
    COMPREPLY=()
    # quorate prints the rest of each word that fits.
    while IFS= read -r rest; do
        COMPREPLY+=("$2$rest")
    done < <("$program" completions bash --typed="${COMP_LINE:0:COMP_POINT}" --line="$COMP_LINE" 2>/dev/null)
    if [[ ${COMPREPLY[0]-} == */ ]]; then
        compopt -o nospace 2>/dev/null
    fi
    return 0
}
complete -F _quorate quorate
