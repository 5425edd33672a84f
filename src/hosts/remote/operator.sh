# Runs an operator's command, `$s`, in a resident loader. It may leave something behind that keeps printing, which must not reach the next command. So the
# loader ends after a command from which, as far as the kernel can tell, a process is left: what it still prints then belongs to that command alone.
# `$m` is the command's mark. A loader that ends before it prints the mark has not run the command, which then gets a session of its own.
if [ -z "$quorate_new" ]; then
    # The loader must be limited in time, since the command has no limit of its own; must see the processes of others; and must get the newest process ID
    # from the kernel. In some containers, another program writes this file.
    [ -n "$quorate_limit" ] && [ -d /proc/1 ] || exit 0
    : &
    read -r l l l l p </proc/loadavg
    [ "$p" = "$!" ] || exit 0
    wait
    quorate_new=1
fi
# If these files have changed since the loader started, a new session or sudo would get other limits, groups or variables. Descriptor 9 has the start time.
for l in environment default/locale locale.conf group passwd login.defs pam.d security security/limits.conf security/limits.d security/pam_env.conf \
    sudoers sudoers.d bash.bashrc bashrc zsh/zshenv zshenv csh.cshrc; do
    [ ! -e "/etc/$l" ] || [ /dev/fd/9 -nt "/etc/$l" ] || exit 0
done
for l in .bashrc .zshenv .cshrc .tcshrc .config/fish/config.fish .ssh/environment .ssh/rc; do
    [ ! -e ~/"$l" ] || [ /dev/fd/9 -nt ~/"$l" ] || exit 0
done
read -r l l l l p </proc/loadavg
printf "%s\n" "$m-start" >&3; printf "%s\n" "$m-start"
(eval "unset l m n p s$n$s") </dev/null 2>&3 3>&- 9<&-; l=$?
# Every process that has started since then has a greater ID. The list is complete if no process started while it was read.
o=+ q=$p
while read -r s s s s s </proc/loadavg; do
    [ "$s" != "$p" ] || { [ "$p" = "$q" ] || o=$quorate_hit; break; }
    [ "$s" -gt "$p" ] && [ "$((s - q))" -lt 1000 ] || break
    while [ "$p" -lt "$s" ]; do p=$((p + 1)); [ ! -e "/proc/$p" ] || break 2; done
done
printf "%s-done %s\n" "$m" "$l$o" >&3; printf "%s-done %s\n" "$m" "$l$o"
[ -z "$o" ] || exit "$l"
