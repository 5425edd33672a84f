# Prints a section for everything that may still stop something on the host; see `coming.rs`. `$1` is the mark of sections. `$2` lists the IDs that need
# no details, or is `all`; `$3` lists processes that were found earlier.
mark=$1 known=$2
section() { printf '\n%s%s\n' "$mark" "$*"; }
is_new() { case " $known " in ' all ' | *" $1 "*) return 1 ;; esac; }
commands() { systemctl show --property=ExecStartPre,ExecStart,ExecStartPost -- "$1" | sed -n 's/.* argv\[\]=\(.*\) ; ignore_errors=.*/\1/p'; }
shown() { systemctl show --property="$1" -- "$2" | sed 's/^[A-Za-z]*=//'; }
export TZ=UTC
exec 2>/dev/null

read -r boot </proc/sys/kernel/random/boot_id
system=$(systemctl is-system-running)
# A program may delay a shutdown that has been ordered, as unattended-upgrades does (org.freedesktop.login1(5), PreparingForShutdown).
for inhibitor in /run/systemd/inhibit/*; do
    [ ! -e "$inhibitor" ] || [ "$system" = stopping ] ||
        case $(busctl --timeout=5 get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager PreparingForShutdown) in
        *true) system=stopping ;;
        esac
    break
done
section "host $boot $(date +%s) ${system:-unknown}"

file=/run/systemd/shutdown/scheduled
if [ -e $file ]; then
    due=$(sed -n 's/^USEC=//p' $file) mode=$(sed -n 's/^MODE=//p' $file)
    # `shutdown -k` only warns.
    case $mode in dry-* | '') ;; *) section "shutdown:$mode:$due $((${due:-0} / 1000000)) $(stat -c %Y $file)" && sed -n 's/^WALL_MESSAGE=//p' $file ;; esac
fi

case $system in running | degraded)
    systemctl list-jobs --no-legend --full --no-pager | while read -r id unit type _; do
        case $unit:$type in quorate-*) ;; *.service:*start) section "job:$unit:$id" && is_new "job:$unit:$id" && commands "$unit" ;; esac
    done
    ;;
esac

for file in /run/systemd/transient/*.service; do
    unit=${file##*/}
    case $unit in '*.service' | quorate-*) continue ;; esac
    is_new "unit:$unit:" || { section "unit:$unit:"; continue; }
    [ "$(shown MainPID "$unit")" = 0 ] || { section "unit:$unit:"; commands "$unit"; }
done

{ systemctl show --property=Id,SubState,ActiveEnterTimestampMonotonic -- '*.timer' '*.path'; echo; } | while IFS='=' read -r name value; do
    case $name in Id) unit=$value ;; SubState) state=$value ;; Active*) since=$value ;; esac
    [ -z "$name" ] && [ -n "$unit" ] && [ "$state" != dead ] && [ "$state" != elapsed ] || continue
    case $unit in *.timer) is_new "timer:$unit:$since" || { section "timer:$unit:$since"; continue; } ;; esac
    # While its unit runs, a timer has no next time.
    case $unit:$state in
    *:running) unit=$(shown Unit "$unit") && section "unit:$unit:" && commands "$unit"; continue ;;
    *.path:*) continue ;;
    esac
    due=$(systemctl list-timers --no-legend --full --no-pager -- "$unit" | sed -n 's/^[A-Za-z]* \([0-9-]* [0-9:]*\) .*/\1/p')
    case $(shown FragmentPath "$unit") in /usr/lib/* | /lib/*) whose=package ;; *) whose=own ;; esac
    section "timer:$unit:$since $(date -d "${due:-now}" +%s) $whose"
    unit=$(shown Unit "$unit")
    echo "systemctl start $unit"
    commands "$unit"
done

# The name of a job's file has its queue, its number, and the minute in which it runs. The commands follow the variables.
for file in /var/spool/cron/atjobs/?????????????? /var/spool/at/??????????????; do
    [ -f "$file" ] || continue
    name=${file##*/?}
    id=at:$((0x${name%????????})):
    section "$id $((0x${name#?????} * 60))"
    ! is_new "$id" || sed '1,/^}$/d' "$file" | head -c 32768
done

stat -c '%Y %n' /etc/crontab /etc/cron.*/* /var/spool/cron/* /var/spool/cron/crontabs/* | while read -r written file; do
    [ -f "$file" ] || continue
    section "cron $written $file"
    # These are scripts, which count as new when they have changed.
    case $file in /etc/cron.*ly/*) echo "@periodically root $file # $written" && continue ;; esac
    while IFS= read -r line; do printf '%s\n' "$line"; done <"$file"
done

# What a command leaves running stays in the control group of the connection, and is adopted by the first process.
while IFS=: read -r _ controller group; do
    case $controller in '') file=/sys/fs/cgroup$group/cgroup.procs ;; name=systemd) file=/sys/fs/cgroup/systemd$group/cgroup.procs ;; *) continue ;; esac
    [ ! -r "$file" ] || processes=$(cat "$file")
done </proc/self/cgroup
for pid in $processes $3; do
    read -r line <"/proc/$pid/stat" && read -r name <"/proc/$pid/comm" || continue
    case ${line##*) } in Z*) continue ;; ?' 1 '*) ;; *) continue ;; esac
    case $name in sshd*) continue ;; *[!A-Za-z0-9._-]*) name=program ;; esac
    section "process:$pid:$name - $name"
    ! is_new "process:$pid:$name" || tr '\0' ' ' <"/proc/$pid/cmdline" | head -c 32768
done
exit 0
