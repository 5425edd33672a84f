# Shared by the commands for a gate and by the keeper of gates.
#
# A gate is a unit that is part of a member's unit and ordered after it. systemd therefore stops the gate first, and the gate's `ExecStop=` waits for
# permission. Meanwhile the member's job waits in systemd's queue, and the member stays active (systemd.unit(5), PartOf= and After=).
#
# The files in a gate's folder:
#   leases/RUN  when the run last gave a sign of life      request  a stop has reached the gate
#   lapses/RUN  when the run came back after a silence     granted  permission for one stop
#   lives/RUN   the member's process, as the run knows it  open     permission for all stops, from a transaction
#   turns/RUN   permission for all stops, from the run     held     a run has refused the stop; lists the programs that waited then
#   stays/RUN   until when the gate outlives the run       refuses  stops are cancelled
#   alone/RUN   the keeper let a stop pass without the run passing  the process that may stop
#   rule        how the keeper decides                     armed    the gate's unit is active
#   links       since when each connection to a peer is known
gates=/run/quorate/gates program=/run/quorate/gate.sh units=/run/systemd/system keeper=quorate-gates.service
# Seconds after which a run that has not renewed its lease counts as silent.
lease=15

# Sets `now` to the seconds since the boot. Unlike the time of day, they do not jump.
tick() {
    read -r now _ </proc/uptime
    now=${now%.*}
}
choose() { unit=$1 home=$gates/$1; }
# systemd does not answer while it replaces itself, which must not look like a member that has ended. `patience` counts the attempts.
patience=50
ask() {
    attempts=0
    until systemctl "$@" 2>/dev/null; do
        attempts=$((attempts + 1))
        [ $attempts != "$patience" ] || return 1
        sleep 0.2
    done
}
shown() { ask show --property="$1" -- "${2:-$unit}" | sed -n "s/^$1=//p"; }
# Playbooks select units by parts of their names, so the gate's name does not contain the member's.
gate_unit() { printf %s "$unit" | cksum | { read -r sum _ && echo "quorate-hold-$sum.service"; }; }
goes_down() { [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]; }
has_any() { [ -e "$1" ]; }
is_open() { [ -e "$home/granted" ] || [ -e "$home/open" ] || has_any "$home"/turns/*; }
is_alive() { [ "${1:-0}" != 0 ] && [ -d "/proc/$1" ]; }
# Sets `number` to the first word of a file, or to 0.
number_in() {
    number=
    { read -r number _ <"$1"; } 2>/dev/null
    number=${number:-0}
}
is_fresh() { number_in "$1" && [ "$number" != 0 ] && [ $((now - number)) -lt $lease ]; }
is_leased() {
    for one in "$home"/leases/*; do ! is_fresh "$one" || return 0; done
    return 1
}
# Gates are set up and removed by one program at a time.
lock() { exec 8<"$units" && flock -w 20 8; }

# Prints the member's process. A service that a SysV script has started has no main process.
process() {
    main=$(shown MainPID)
    [ "${main:-0}" = 0 ] || { echo "$main"; return; }
    [ "$(shown SubState)" = running ] || [ "$(shown SubState)" = reload ] || return 0
    group=$(shown ControlGroup)
    [ -z "$group" ] || cat "/sys/fs/cgroup$group/cgroup.procs" "/sys/fs/cgroup/systemd$group/cgroup.procs" 2>/dev/null | sort -n | head -n 1
}

# Prints the number of the member's job that waits in systemd's queue. Once a stop has reached the gate, jobs of any type wait behind it.
waiting_job() {
    ask list-jobs --no-legend --full --no-pager | while read -r id name type state; do
        [ "$name" = "$unit" ] && [ "$state" = waiting ] || continue
        case $type in stop | restart) echo "$id" ;; *) [ ! -e "$home/request" ] || echo "$id" ;; esac
    done
}
# A gate of an earlier release is the member's own `ExecStop=`, and writes its process into the file.
waits() { [ -e "$home/request" ] && { number_in "$home/request" && is_alive "$number" || [ -n "$(waiting_job)" ]; }; }

# Prints what has asked for a stop or start and waits for it: each process of systemctl, and a shutdown.
askers() {
    for comm in $(grep -lsx systemctl /proc/[0-9]*/comm); do
        ! grep -qsE 'stop|start|isolate|--now|reload' "${comm%comm}cmdline" || basename "${comm%comm}"
    done
    ! goes_down || echo shutdown
}

# Whether a script of a package waits. It has the lock of the package manager, so it must not wait for long.
package_waits() {
    ! goes_down || return 1
    for pid in $(askers); do
        while is_alive "$pid" && [ "$pid" != 1 ]; do
            case $(cat "/proc/$pid/comm") in dpkg | rpm | dnf* | yum* | zypper | Zypp*) return 0 ;; esac
            pid=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$pid/status")
        done
    done 2>/dev/null
    return 1
}

# Cancels the member's job. The gate keeps its own, behind which the next one waits.
cancel() {
    for id in $(waiting_job); do systemctl cancel "$id"; done
}

# Starts the gate's unit. A stop that passes stops it, and only a restart starts it again.
arm() {
    [ ! -e "$home/armed" ] && [ ! -e "$home/request" ] && ! goes_down || return 0
    # A start must not replace the job of a stop that is arriving.
    case $(shown ActiveState "$(gate_unit)") in
    active) ;;
    inactive | failed) systemctl start --job-mode=ignore-dependencies -- "$(gate_unit)" || return 1 ;;
    *) return 0 ;;
    esac
    printf '' >"$home/armed"
}

# Whether a command that a run started before this time is still running. The resident shell of a run's connection counts too.
has_commands_from() {
    for comm in $(grep -lsxE 'timeout|python.*' /proc/[0-9]*/comm); do
        case $(tr '\0' ' ' <"${comm%comm}cmdline") in 'timeout -k 5 '* | *' -u -c '*'Runs modules of Ansible'*) ;; *) continue ;; esac
        started=$(cut -d' ' -f22 "${comm%comm}stat")
        [ -z "$started" ] || [ $((started / 100)) -gt "$1" ] || return 0
    done 2>/dev/null
    return 1
}

# Whether the gate must stay: for a stop that waits, for a run, for a command that outlives a silent run, or for a stop that comes later.
is_needed() {
    ! is_leased && ! waits || return 0
    for one in "$home"/stays/*; do
        number_in "$one"
        [ "$number" -le "$now" ] || return 0
    done
    for one in "$home"/leases/*; do
        number_in "$one"
        [ "$number" = 0 ] || ! has_commands_from $((number + 3)) || return 0
    done
    return 1
}

take_away() {
    rm -rf "$home"
    systemctl stop --job-mode=ignore-dependencies -- "$(gate_unit)" 2>/dev/null
    rm -rf "$units/$(gate_unit)" "$units/$(gate_unit).d"
}

# Removes the keeper's files after the last gate. Fails while there are gates.
clear_up() { rmdir "$gates" 2>/dev/null && rm -f "$program" "$units/$keeper"; }

