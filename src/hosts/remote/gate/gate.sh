# The commands for a gate. `$1` is the command, `$2` the member's unit, `$3` the run.
choose "$2"
run=$3
tick

# Renews the lease in place: a reader never finds the file empty, and a full disk does not matter.
renew() {
    [ ! -e "$home/leases/$run" ] || is_fresh "$home/leases/$run" || echo "$now" >"$home/lapses/$run"
    echo "$now" 1<>"$home/leases/$run"
}

# Whether the run has been silent lately. Its permission may then be older than a stop that another host's keeper has allowed.
was_silent() { [ -e "$home/leases/$run" ] && { ! is_fresh "$home/leases/$run" || is_fresh "$home/lapses/$run"; }; }

# Notes the member's process, unless it is one of a program that keeps exiting.
note_life() {
    pid=$(process)
    is_alive "$pid" && [ "$(shown ActiveState)" = active ] || return 0
    started=$(sed 's/.*) //' "/proc/$pid/stat" | cut -d' ' -f20)
    [ $((now - ${started:-0} / 100)) -gt 2 ] || case $(shown NRestarts) in '' | 0) ;; *) return 0 ;; esac
    echo "$pid" "i$(shown InvocationID)" $(listeners "$pid") >"$home/lives/$run"
}

# Prints the descriptors on which a process listens. The kernel lists such sockets first (proc_net(5); their state is 0A).
listeners() {
    sockets=$(for table in tcp tcp6; do sed -nE '1d; / 0A /!q; s/^ *([^ ]+ +){9}([0-9]+) .*/socket:[\2]/p' "/proc/$1/net/$table"; done 2>/dev/null)
    [ -z "$sockets" ] || find "/proc/$1/fd" -printf '%f %l\n' 2>/dev/null | grep -F "$sockets" | cut -d' ' -f1
}

# Waits for a process that a signal is ending: it closes its ports first, and may take seconds to exit.
wait_for_exit() {
    for descriptor in $descriptors; do
        [ ! -e "/proc/$pid/fd/$descriptor" ] || continue
        timeout 9 tail -s 0.2 --pid="$pid" -f /dev/null || note_life
        return
    done
}

# Prints `ended` if the member's process has ended without permission. A service may replace its process and go on.
compare_life() {
    if { read -r pid invocation descriptors <"$home/lives/$run"; } 2>/dev/null; then
        [ -z "$1" ] || is_open || wait_for_exit
        ! is_alive "$pid" || return 0
        is_open || { [ "$invocation" != i ] && [ "$invocation" = "i$(shown InvocationID)" ] && is_alive "$(process)"; } ||
            [ ! -e "$home/lives/$run" ] || echo ended
        rm -f "$home/lives/$run"
    fi
    is_open || [ -e "$home/passing" ] || note_life
}

# Prints the state of the gate. While no stop waits, this starts no program, unless `$1` asks for a stop that has not reached the gate yet.
look() {
    [ ! -e "$home/alone/$run" ] || { rm -f "$home/alone/$run" && echo alone; }
    if [ -e "$home/passing" ]; then
        number_in "$home/passing"
        if is_alive "$number" && [ -n "$(waiting_job)" ]; then echo passing && return; fi
        is_alive "$number" && [ "$(shown ActiveState)" != active ] || rm -f "$home/passing"
    fi
    arm
    compare_life "$1"
    waits || { [ -n "$1" ] && [ -n "$(waiting_job)" ]; } || { echo free && return; }
    if is_open || [ -e "$home/passing" ]; then echo passing && return; fi
    [ ! -e "$home/held" ] || askers | grep -qvxFf "$home/held" || echo held
    goes_down && echo down || echo waits
}

write_units() {
    # In a command line, systemd reads a backslash as an escape.
    escaped=$(printf %s "$unit" | sed 's/\\/\\\\/g')
    [ -s "$units/$(gate_unit)" ] || printf '%s\n' '[Unit]' "Description=quorate's gate before the stops of a cluster member" DefaultDependencies=no \
        IgnoreOnIsolate=yes "PartOf=$unit" "After=$unit $keeper" Conflicts=shutdown.target Before=shutdown.target \
        '[Service]' Type=oneshot RemainAfterExit=yes StartLimitInterval=0 \
        "ExecStop=-/bin/sh $program stop $escaped" >"$units/$(gate_unit)" || return 1
    # A site may set a time limit for all services, in a folder service.d.
    mkdir -p "$units/$(gate_unit).d" && limit=$units/$(gate_unit).d/zzzz-quorate.conf || return 1
    [ -s "$limit" ] || printf '%s\n' '[Service]' TimeoutStopSec=0 >"$limit" || return 1
    start=start
    [ ! -s "$units/$keeper" ] || return 0
    # The previous keeper may still be exiting.
    start=restart
    # While a shutdown waits at a gate, these stay up, so that a run or an operator can still log in.
    printf '%s\n' '[Unit]' "Description=The keeper of quorate's gates" IgnoreOnIsolate=yes \
        'After=network.target network-online.target remote-fs.target nss-user-lookup.target ssh.service sshd.service' \
        'After=dbus.service systemd-logind.service systemd-user-sessions.service' \
        '[Service]' Restart=on-failure 'RestartForceExitStatus=SIGTERM SIGHUP SIGINT' "ExecStart=/bin/sh $program keep" >"$units/$keeper"
}

# Sets the gate up, and checks that systemd has it as written. `$1` is the time of the control machine, `$2` the rule.
put() {
    ! goes_down || [ -e "$home/rule" ] || { echo "the host is shutting down" >&2 && return 1; }
    mkdir -p "$home/leases" "$home/lapses" "$home/lives" "$home/turns" "$home/stays" "$home/alone" && renew || return 1
    for one in "$home"/turns/*; do is_fresh "$home/leases/${one##*/}" || rm -f "$one"; done
    ! goes_down || return 0
    rm -f "$home/refuses"
    echo "$(($1 - now)) $2" >"$home/rule.new" && mv "$home/rule.new" "$home/rule" && write_units || return 1
    systemctl "$start" --job-mode=ignore-dependencies "$keeper" && arm || return 1
    case $(ask show --property=ActiveState,TimeoutStopUSec,ExecStop -- "$(gate_unit)" | sort | tr '\n' ' ') in
    ActiveState=failed* | ActiveState=inactive*) ;;
    *"$program stop "*USec=infinity' ' | *"$program stop "*USec=0' ') return 0 ;;
    esac
    echo "a drop-in changes the gate; see \`systemctl cat $(gate_unit)\`, and the folders service.d" >&2
    return 1
}

leave() {
    for one; do rm -f "$home/leases/$one" "$home/lapses/$one" "$home/lives/$one" "$home/turns/$one"; done
    ! is_needed && ! goes_down || return 0
    take_away
    has_any "$gates"/* || { systemctl stop --job-mode=ignore-dependencies "$keeper" 2>/dev/null; clear_up; }
    return 0
}

# systemd forces a shutdown whose target is not reached within 30 minutes (units/reboot.target, JobTimeoutAction=). That job is cancelled while the stop
# waits; the service that does the shutdown keeps its own job.
suspend_time_limit() {
    for name in reboot.target poweroff.target halt.target kexec.target soft-reboot.target; do
        id=$(shown Job "$name")
        [ "${id:-0}" = 0 ] || { systemctl cancel "${id%% *}" && target=$name; }
    done
    # logind locks all users but root out before a scheduled shutdown.
    rm -f /run/nologin
}

# The gate's `ExecStop=`.
wait_for_permission() {
    trap '' HUP INT TERM
    [ -d "$home" ] || return 0
    printf '' >"$home/request"
    pid=$(process) target= ticks=0
    while [ -d "$home" ] && ! is_open; do
        is_alive "$pid" || pid=$(process)
        is_alive "$pid" || break
        [ $ticks != 50 ] || echo "the stop of $unit waits for its turn in the cluster; to let it pass now: touch '$home/granted'"
        [ $((ticks % 50)) != 0 ] || [ -n "$target" ] || ! goes_down || suspend_time_limit
        ticks=$((ticks + 1))
        sleep 0.1
    done
    [ -z "$target" ] || systemctl start --no-block --job-mode=ignore-requirements "$target"
    [ -d "$home" ] || return 0
    ! is_alive "$pid" || { echo "$pid" >"$home/passing"; rm -f "$home"/lives/*; }
    rm -f "$home/armed" "$home/request" "$home/granted" "$home/held" "$home/since" "$home/links"
}

case $1 in
put)
    put "$4" "$5" || { leave "$run"; exit 1; }
    # Until then, Debian's `service` and init scripts tell systemd to ignore the order of units.
    [ "$(shown ActiveState multi-user.target)" = active ] || goes_down || echo boots
    look
    ;;
look) renew; look "$4" ;;
grant) printf '' >"$home/granted" ;;
let_through) if was_silent; then echo stale; elif waits || [ -n "$(waiting_job)" ]; then printf '' >"$home/granted"; fi ;;
take_back) rm -f "$home/granted" ;;
open) if was_silent; then echo stale; else renew && printf '' >"$home/turns/$run"; fi ;;
shut) rm -f "$home"/lives/* "$home/turns/$run" && look ;;
hold)
    { echo none; askers; } >"$home/held"
    if package_waits; then cancel && echo cancelled; fi
    look closely
    ;;
refuse) waits || printf '' >"$home/refuses" ;;
stay) echo $((now + $4)) $5 >"$home/stays/$run" ;;
leave) lock; leave "$run" $4 ;;
stop) patience=endless && wait_for_permission ;;
keep) patience=endless && keep ;;
esac
