#compdef quorate
# Completion of quorate in zsh.
_quorate() {
    local -a found folders
    local program=${words[1]/#\~\//$HOME/} typed="${words[1,CURRENT-1]} $QIPREFIX$PREFIX" result=1
    found=(${(f)"$($program completions zsh --typed="$typed" --line="$words" 2>/dev/null)"})
    folders=(${(M)found:#*/})
    found=(${found:#*/})
    # The shell must not quote the tilde of a home folder.
    if compset -P '\~/'; then
        folders=(${folders#\~/})
        found=(${found#\~/})
    fi
    _describe -V -t values value found && result=0
    _describe -V -t directories folder folders -S '' && result=0
    return result
}
if [[ $funcstack[1] == _quorate ]]; then
    _quorate "$@"
else
    compdef _quorate quorate
fi
