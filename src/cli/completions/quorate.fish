# Completion of quorate in fish.
function __quorate_complete
    set -l program (commandline --current-process --tokenize)[1]
    set program (string replace --regex '^~/' "$HOME/" -- $program)
    set -l typed (commandline --current-process --cut-at-cursor)
    set -l line (commandline --current-process)
    $program completions fish --typed="$typed" --line="$line" 2>/dev/null
end
complete --command quorate --no-files --keep-order --arguments '(__quorate_complete)'
