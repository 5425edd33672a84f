# The keeper of a host's gates. It removes those that are not needed, and decides about waiting stops while no run does.
#
# The keeper cannot ask the guard, so it has two rules. The members of a cluster take turns by the clock, so that no two decide at the same moment. And a
# member stops only if its connections to the others have lasted as long as a member may need to catch up.

# Seconds at the beginning of a member's turn in which its stop may pass.
window=8
# In seconds: how long a reboot may take; how long a gate stays after a run went silent while a member was down; how long a package's script may wait.
reboot=600 watch=600 package_limit=1800

# Reads the gate's rule (`GateRule`). `offset` turns `now` into the time of the control machine, which is the same on all hosts.
read_rule() { read -r offset place members peers apart steady direction ports <"$home/rule"; }

# Prints the socket and the other address of each connection between the member and a peer (proc_net(5); state 01 is established).
connections() {
    pid=$(process)
    for port in $ports; do
        port=$(printf %04X "$port")
        grep -hs ":$port " "/proc/$pid/net/tcp" "/proc/$pid/net/tcp6" | while read -r _ own other state _ _ _ _ _ socket _; do
            [ "$state" = 01 ] && [ "$socket" != 0 ] && [ "${own%:*}" != "${other%:*}" ] || continue
            # IPv4 addresses may also appear in IPv6 form.
            other=${other#0000000000000000FFFF0000}
            case $other in ??????7F:*) continue ;; esac
            [ "$direction" = out ] && [ "${other#*:}" != "$port" ] || echo "$socket ${other%:*}"
        done
    done
}

# Whether enough peers have been connected for `$1` seconds without an interruption.
has_peers() {
    links=$(connections | while read -r socket address; do
        grep -s "^$socket $address " "$home/links" || echo "$socket $address $now"
    done)
    echo "$links" >"$home/links"
    found=$(echo "$links" | while read -r _ address since; do
        [ -z "$since" ] || [ $((now - since)) -lt "$1" ] || echo "$address"
    done | sort -u | wc -l)
    [ "$found" -ge "$peers" ]
}

# Whether the others are healthy, as far as this host can tell. If it cannot see them, the turns alone decide, but only after a run that has finished
# normally: a silent run may have left a member down.
others_are_well() {
    [ "$peers" != 0 ] || return 0
    if [ -n "$ports" ]; then has_peers "$steady"; else ! has_any "$home"/leases/*; fi
}

# Whether a run went silent a short while ago, and a member is down.
misses_a_peer() {
    read_rule && [ -n "$ports" ] && is_alive "$(process)" || return 1
    for one in "$home"/leases/*; do
        number_in "$one"
        [ "$number" = 0 ] || [ $((now - number)) -ge $watch ] || has_peers 0 || return 0
    done
    return 1
}

# Whether other units are still stopping. The member's stop might wait for them, until it is the turn of another member.
others_stop() { systemctl list-jobs --no-legend --full --no-pager | grep -v quorate-hold- | grep -qE ' (stop|restart) +running'; }

# Lets the stops of these units pass, all or none: one may wait for the other. The longest turn counts.
decide() {
    longest=-1 well=1
    for name; do
        choose "$name"
        read_rule && others_are_well && [ ! -e "$home/held" ] || well=
        [ -n "$ports" ] || ! goes_down || apart=$((apart + reboot))
        [ "$members" -gt 1 ] || apart=1
        [ "$apart" -le "$longest" ] || longest=$apart into=$(((now + offset) % (members * apart) - place * apart))
    done
    [ -n "$well" ] && [ "$into" -ge 0 ] && [ "$into" -lt $window ] && [ "$into" -lt "$longest" ] && ! others_stop || return 0
    for name; do
        choose "$name"
        # The run may just have come back.
        ! is_leased || return 0
        for one in "$home"/leases/*; do [ ! -e "$one" ] || printf '' >"$home/alone/${one##*/}"; done
        printf '' >"$home/granted"
    done
}

# Handles a waiting stop. Succeeds if no run is there to decide about it.
attend() {
    [ -s "$home/since" ] || echo "$now" >"$home/since"
    number_in "$home/since"
    if [ -e "$home/held" ] || { [ $((now - number)) -gt $package_limit ] && ! is_leased; }; then ! package_waits || cancel; fi
    [ ! -e "$home/refuses" ] || goes_down || cancel
    ! is_leased
}

# Shortens the stay for a shutdown that was cancelled. It may be ordered again for another time, or be about to start.
follow_shutdown() {
    for one in "$home"/stays/*; do
        { read -r _ reason <"$one"; } 2>/dev/null && [ -n "$reason" ] || continue
        if [ -e /run/systemd/shutdown/scheduled ]; then
            [ "$reason" = cancelled ] || continue
            due=$(sed -n 's/^USEC=//p' /run/systemd/shutdown/scheduled)
            echo $((now + ${due:-0} / 1000000 - $(date +%s) + reboot)) shutdown >"$one"
        elif [ "$reason" = shutdown ]; then
            echo $((now + 45)) cancelled >"$one"
        fi
    done
}

keep() {
    while sleep 1; do
        tick
        undecided=
        for folder in "$gates"/*; do
            choose "${folder##*/}"
            [ -e "$home/rule" ] || continue
            follow_shutdown
            if waits; then
                ! attend || undecided="$undecided $unit"
            elif is_needed || misses_a_peer; then
                arm
                # If a stop was cancelled together with the job of the gate, the next restart would find nothing to wait for.
                [ ! -e "$home/request" ] || systemctl stop --no-block -- "$(gate_unit)"
                is_leased || [ -e "$home/links" ] || { read_rule && has_peers 0; }
            else
                (lock; is_needed || take_away)
            fi
        done
        # The name of a unit has no blanks.
        [ -z "$undecided" ] || decide $undecided
        has_any "$gates"/* || ! (lock; clear_up || [ ! -d "$gates" ]) || return 0
    done
    return 1
}

