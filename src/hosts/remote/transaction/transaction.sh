#!/bin/sh
# Stops one unit, swaps its files and starts it again; undoes the swap if the new program does not serve.
#
# It runs as a transient systemd unit of its own, so it finishes even if the session that started it is lost. At the end, either some program of
# the unit is running, or `result` says why not. If this shell itself is killed, for lack of memory for example, systemd runs the script once more, as
# `transaction.sh DIR left`, to finish what was started. Everything it knows is in its folder:
#   plan       what to do (shell variables)              files    what to swap: target, staged, kept, sums, a link's new text
#   judged     the other files on which the assessment of the start was based, and their sums
#   intent     written before anything is stopped
#   log        a line for each step: seconds since boot, a status word, and text for people. quorate decides by the status words, so they stay:
#              ready, stopping, stopped, swapped, starting, serving
#   companions  the running units that systemd stops with the unit
#   sums       sums of files that were read whole, by their marks; removed at the end
#   permission, no-permission  written by the run that started this, once all is ready
#   confirmed  written by that run once it has seen the program serve
#   journal    the unit's last output
#   result     written last. quorate decides by `outcome` and `reason`; `detail` is for people
set -u
umask 077
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
dir=$1
cd "$dir" || exit 1
. ./plan
tab=$(printf '\t') nl='
'

now() { read -r up rest </proc/uptime; printf '%s' "$up"; }
note() { printf '%s %s\n' "$(now)" "$*" >>log; }
# Writes a file so that it is complete or missing, even after a power cut; on a full disk nothing of it remains.
put() { printf '%s\n' "$2" >".$1.new" && sync ".$1.new" && mv -f ".$1.new" "$1" && sync . || { rm -f ".$1.new"; return 1; }; }
# Asks systemd for several properties in one question; `told` then returns one of them.
ask() { said=$nl$(systemctl show -p "$1" "$unit"); }
told() { case $said in *"$nl$1="*) value=${said#*"$nl$1="}; printf %s "${value%%"$nl"*}" ;; esac; }
property() { ask "$1"; told "$1"; }

# A file is read whole once, and again only when its mark has changed: device, inode, size, and the times of its last write and last change. The
# kernel sets the last one (inode(7), st_ctime): writing into the file or replacing it always changes that time. Between stop and start, the sums of
# etcd and etcdctl of 3.4 and of 3.5, 86 MB, would take 0.3 to 0.4 s (measured 2026-11-28). Where stat(1) does not print such times, there is no mark.
mark() { stat -L -c '%d:%i:%s:%.9Y:%.9Z' -- "$1" 2>/dev/null; }
sum() {
    mark=$(mark "$1")
    case $mark in *:*:*:*[0-9].[0-9]*:*[0-9].[0-9]*) ;; *) mark= ;; esac
    if [ -n "$mark" ] && [ -f sums ]; then
        while read -r known found; do [ "$known" != "$mark" ] || { printf '%s' "$found"; return; }; done <sums
    fi
    found=$(sha256sum <"$1" | cut -d' ' -f1)
    [ -z "$mark" ] || [ "$(mark "$1")" != "$mark" ] || printf '%s %s\n' "$mark" "$found" >>sums
    printf '%s' "$found"
}
# A second name changes the inode, but not the content.
still() { # mark before, path
    is=$(mark "$2")
    [ -n "$1" ] && [ "${1%:*}" = "${is%:*}" ] && [ -f sums ] || return 0
    while read -r known found; do [ "$known" != "$1" ] || { printf '%s %s\n' "$is" "$found" >>sums; return; }; done <sums
}

# Whether this run still holds the lock.
allowed() { [ -z "$lock" ] || [ "$(sed -n 's/^run=//p' "$lock" 2>/dev/null | head -n 1)" = "$run" ]; }

# Saves the unit's last output. After a rollback, the output of the failed program is kept, not that of the old one.
words() { [ -s journal ] || journalctl -u "$unit" -n 20 --no-pager -o cat >journal 2>/dev/null; }

# Restarts the units that systemd has stopped with this one, and nothing else. It starts neither the units that they want nor, if it is down, the unit
# itself, which would otherwise start with a unit that requires it.
bring_up() {
    [ -s companions ] || return 0
    runs=$(property ActiveState) up=
    while read -r name; do
        case $runs in
        active | activating | reloading) systemctl start --no-block --job-mode=ignore-requirements -- "$name" </dev/null ;;
        *) false ;;
        esac && up="$up $name" || left_down="$left_down $name"
    done <companions
    [ -z "$up" ] || detail="$detail; stopped with it and told to start again:$up"
    [ -z "$left_down" ] || detail="$detail; stopped with it and not started again:$left_down"
}

stopped=0 started=0 serving=0 reason=
finish() { # outcome, detail
    detail=$2 left_down=
    [ "$stopped" = 0 ] || bring_up
    note "$1: $detail"
    words
    shorten
    # On a full disk, this frees the space for the receipt.
    rm -f sums
    ask MainPID,InvocationID
    put result "outcome=$1
reason=$reason
detail=$detail
left_down=${left_down# }
stopped=$stopped
started=$started
serving=$serving
pid=$(told MainPID)
invocation=$(told InvocationID)"
    exit 0
}

# The data must exist and be this member's: with an empty or foreign directory, it would join as a member that has lost its data.
whose_data() {
    [ -n "$identity_dir" ] || return 0
    last=$(ls "$identity_dir" 2>/dev/null | grep '\.wal$' | tail -n 1)
    [ -n "$last" ] || { why="no write-ahead log in $identity_dir"; return 1; }
    head=$(od -An -v -tx1 -N 512 "$identity_dir/$last" | tr -d ' \n')
    case $head in
    *"$identity_hex"*) return 0 ;;
    *) why="$identity_dir/$last is not the log of this member"; return 1 ;;
    esac
}

# What is at a target now, as a text that can be compared and restored.
standing() { if [ -L "$1" ]; then printf 'link:%s' "$(readlink "$1")"; elif [ -f "$1" ]; then sum "$1"; else printf none; fi; }

# The present content of a file, with links followed as systemd and etcd do.
holds() { if [ -f "$1" ]; then sum "$1"; elif [ -e "$1" ]; then printf other; else printf none; fi; }

# Puts `$1` in place of `$2` by rename; a program that is still running keeps its own inode.
replace() {
    if [ -L "$2" ]; then relink "$1" "$2"; return; fi
    rm -f "$2.quorate-new"
    was=$(mark "$1")
    { ln "$1" "$2.quorate-new" 2>/dev/null || { cp -p "$1" "$2.quorate-new" && sync "$2.quorate-new"; }; } &&
        mv -f -T "$2.quorate-new" "$2" && sync "$(dirname "$2")" || { rm -f "$2.quorate-new"; return 1; }
    still "$was" "$2"
}

# Makes `$2` a link with exactly this text, by rename: a relative link stays relative, and a link of several hops still leads to the next hop.
relink() { # text, target
    rm -f "$2.quorate-new"
    ln -s -- "$1" "$2.quorate-new" && mv -f -T "$2.quorate-new" "$2" && sync "$(dirname "$2")" || { rm -f "$2.quorate-new"; return 1; }
}

# Removes what is at a target.
clear() { rm -f "$1" && sync "$(dirname "$1")"; }

# Keeps the file at a target beside it, as a copy: with a second name, a write into the target would change both. For a link there is nothing to keep:
# its text is all there is.
keep() { # target, kept, what stands there
    case $3 in none | link:*) return ;; esac
    [ -f "$2" ] && [ "$(sum "$2")" = "$3" ] && [ "$(stat -c %a:%u:%g "$2")" = "$(stat -c %a:%u:%g "$1")" ] && return
    rm -f "$2.quorate-new"
    cp -a "$1" "$2.quorate-new" && sync "$2.quorate-new" && [ "$(sum "$2.quorate-new")" = "$3" ] && mv -f -T "$2.quorate-new" "$2" &&
        sync "$(dirname "$2")" || { rm -f "$2.quorate-new"; return 1; }
}

# This runs while the program is still running: a file that someone else replaces meanwhile must not be the one to put back.
keep_all() {
    while IFS=$tab read -r target staged kept want before link; do
        same "$target" "$before" "$(standing "$target")" || return 1
        keep "$target" "$kept" "$before" || { why="cannot keep $target as $kept"; return 1; }
    done <files
}

swap() {
    while IFS=$tab read -r target staged kept want before link; do
        same "$target" "$before" "$(standing "$target")" || return 1
        if [ "$want" = none ]; then
            clear "$target" || { why="cannot remove $target"; return 1; }
        elif [ -n "$link" ]; then
            relink "$link" "$target" || { why="cannot make $target a link to $link"; return 1; }
        else
            replace "$staged" "$target" || { why="cannot put $staged in the place of $target"; return 1; }
        fi
        note "swapped $target"
    done <files
}

unswap() {
    while IFS=$tab read -r target staged kept want before link; do
        [ "$(standing "$target")" = "$before" ] && continue
        case $before in
        none)
            clear "$target" || { why="cannot remove $target"; return 1; }
            note "removed $target"
            continue
            ;;
        link:*) relink "${before#link:}" "$target" || { why="cannot make $target a link to ${before#link:} again"; return 1; } ;;
        *) replace "$kept" "$target" || { why="cannot put $kept back in the place of $target"; return 1; } ;;
        esac
        note "put back $target"
    done <files
}

is_stopped() { ask ActiveState,MainPID; case $(told ActiveState) in inactive | failed | '') [ "$(told MainPID)" = 0 ] ;; *) return 1 ;; esac; }

stop() {
    tries=0
    until [ "$tries" -ge 3 ]; do
        tries=$((tries + 1))
        # systemd itself kills the program after the unit's own time-out; ours is longer and only for a systemd that hangs. This stop has permission;
        # a gate of another run, or of an earlier one, must not hold it up (remote/gate/).
        [ ! -d "/run/quorate/gates/$unit" ] || : >"/run/quorate/gates/$unit/open"
        timeout "$stop_seconds" systemctl stop "$unit"
        status=$?
        rm -f "/run/quorate/gates/$unit/open"
        [ "$status" != 124 ] || { why="$unit did not stop within $stop_seconds s"; return 1; }
        is_stopped && return 0
        # An order to start from elsewhere replaces our order to stop (systemctl(1), --job-mode=replace).
    done
    why="$unit does not stay stopped after $tries orders to stop: something else starts it"
    return 1
}

is_swapped() {
    while IFS=$tab read -r target rest; do [ "$target" = "$1" ] && return 0; done <files
    return 1
}

# Whether the unit would start as assessed, before the swap (`old`) or after it (`new`): with the same files, which systemd has read in their present
# state, and with the same programs. Otherwise it might start on other data. Other changes to the host are not announced to quorate, so this is
# checked each time.
as_judged() {
    if [ "$phase" = new ]; then planned=$read_new; else planned=$read_old; fi
    # After a gate is set up or removed (remote/gate/), systemd reads the unit's files a moment later.
    tries=0
    while ask FragmentPath,DropInPaths,NeedDaemonReload,Type,TimeoutStartUSec; [ "$(told NeedDaemonReload)" = yes ] && [ "$tries" -lt 20 ]; do
        tries=$((tries + 1))
        sleep 0.1
    done
    kind=$(told Type) limit=$(told TimeoutStartUSec) drop_ins=
    for path in $(told DropInPaths); do
        case $path in */zz-quorate-gate.conf | */zz-quorate-start.conf) ;; *) drop_ins="$drop_ins${drop_ins:+ }$path" ;; esac
    done
    found="$(told FragmentPath) $drop_ins"
    [ "$found" = "$planned" ] || { why="systemd has read other files of $unit than planned: $found"; return 1; }
    [ "$(told NeedDaemonReload)" = no ] || { why="files of $unit were changed since systemd read them"; return 1; }
    found=$(systemctl show-environment | sed -n "s/^\($foreign[^=]*\)=.*/\1/p" | tr '\n' ' ')
    [ -z "$found" ] || { why="systemd has variables with which $unit would start differently; remove them with systemctl unset-environment: $found"; return 1; }
    while IFS=$tab read -r path planned; do
        [ "$phase" = new ] && is_swapped "$path" && continue
        if [ "$planned" = pattern ]; then no_other "$path"; else same "$path" "$planned" "$(holds "$path")"; fi || return 1
    done <judged
    while IFS=$tab read -r target staged kept want before link; do
        # A tool beside the program does not affect its start.
        case $nl$beside$nl in *"$nl$target$nl"*) continue ;; esac
        if [ "$phase" = old ]; then same "$target" "$before" "$(standing "$target")" || return 1
        elif [ "$want" = none ]; then same "$target" none "$(standing "$target")" || return 1
        else same "$target" "$want" "$(holds "$target")" || return 1; fi
    done <files
}

no_other() { # pattern
    other=$(IFS=; for match in $1; do [ ! -e "$match" ] || cut -f1 judged files | grep -qxF -- "$match" || printf ' %s' "$match"; done)
    [ -z "$other" ] || { why="$1 matches more files than when it was checked:$other"; return 1; }
}

same() { # path, expected, found
    [ "$2" = "$3" ] || { why="$1 was changed by someone else since it was checked: expected $2, found $3"; return 1; }
}

# Whether the programs of a list can be run where they are: a folder that has since been mounted with `noexec` has the same files, but neither the new
# program nor the old one would start from it. access(2) reports this to root too.
can_run() {
    while IFS=$tab read -r path rest; do
        case $(stat -L -c %A -- "$path" 2>/dev/null) in
        -*x*) test -x "$path" || { why="$path cannot be run: its folder may be mounted with noexec"; return 1; } ;;
        esac
    done <"$1"
}

# Whole seconds of a time span as systemd prints it; nothing for a span without end, which older releases call 0, and for a span of days.
whole_seconds() {
    sum=0
    [ -n "$1" ] || return 0
    for part in $1; do
        case $part in
        *us | *ms) ;;
        *.*s) sum=$((sum + ${part%%.*})) ;;
        *[0-9]s) sum=$((sum + ${part%s})) ;;
        *[0-9]min) sum=$((sum + ${part%min} * 60)) ;;
        *[0-9]h) sum=$((sum + ${part%h} * 3600)) ;;
        *) return 0 ;;
        esac
    done
    printf %s "$sum"
}

# With Type=notify, a start takes until etcd has read all of its data, and systemd kills a program that takes longer than the unit's TimeoutStartSec,
# again and again. So systemd must wait at least as long as this script does. The file that sets this is in /run, is not part of the assessment, and
# is removed when the unit is running.
limits=/run/systemd/system/$unit.d/zz-quorate-start.conf
longest=$start_seconds
[ "$back_seconds" -le "$longest" ] || longest=$back_seconds

# Uses what as_judged has just read.
is_short() {
    case $kind in '' | simple | exec | idle) return 1 ;; esac
    most=$(whole_seconds "$limit")
    [ -n "$most" ] && [ "$most" -lt "$longest" ]
}

lengthen() {
    mkdir -p "${limits%/*}" && printf '[Service]\nTimeoutStartSec=%s\n' "$longest" >"$limits" && systemctl daemon-reload ||
        { why="cannot write $limits"; return 1; }
    note "systemd may take $longest s for the start instead of $most s"
}

shorten() {
    [ -e "$limits" ] || return 0
    # A program that is still starting would be killed at once.
    tries=0
    while [ "$(property ActiveState)" = activating ]; do
        tries=$((tries + 1))
        [ "$tries" -lt 50 ] || return 0
        sleep 0.1
    done
    rm -f "$limits"
    rmdir "${limits%/*}" 2>/dev/null
    systemctl daemon-reload
}

start() {
    [ "$reload" = yes ] && systemctl daemon-reload
    as_judged || { unlike=yes; return 1; }
    # The new files may set another limit. If there is no disk space for our limit, theirs applies.
    if is_short && lengthen; then as_judged || { unlike=yes; return 1; }; fi
    systemctl reset-failed "$unit" 2>/dev/null
    before=$(property InvocationID)
    ran=yes
    systemctl start --no-block "$unit" || { why="systemd refuses to start $unit"; return 1; }
}

# Ends the transaction when nothing serves.
down() {
    [ -z "$unlike" ] || finish down "$1; it was not started, since it might start on other data: check that it would start as the same member, then run systemctl start $unit"
    finish down "$1"
}

# Whether the program answers on its own host. Without bash, this only checks that it listens.
answers() {
    if [ "$serve_http" = yes ] && command -v bash >/dev/null; then
        timeout 2 bash -c 'exec 3<>"/dev/tcp/$1/$2" && printf "GET %s HTTP/1.0\r\nHost: %s:%s\r\n\r\n" "$3" "$4" "$2" >&3 &&
            IFS= read -r line <&3 && case $line in "HTTP/1."?" 200"*) ;; *) exit 1 ;; esac' - "$serve_address" "$serve_port" "$serve_path" "$serve_name" 2>/dev/null
    else
        grep -qi ":$(printf '%04X' "$serve_port") [0-9A-F]*:0000 0A" /proc/net/tcp /proc/net/tcp6 2>/dev/null
    fi
}

# Reads the present state of the unit. systemd has InvocationID from version 232 on, NRestarts from 235 on.
look() {
    active= sub= pid=0 restarts= instance= job= code= status=
    for field in $(systemctl show -p ActiveState,SubState,MainPID,NRestarts,InvocationID,Job,ExecMainCode,ExecMainStatus "$unit"); do
        value=${field#*=}
        case $field in
        ActiveState=*) active=$value ;; SubState=*) sub=$value ;; MainPID=*) pid=${value:-0} ;; NRestarts=*) restarts=$value ;;
        InvocationID=*) instance=$value ;; Job=*) job=$value ;; ExecMainCode=*) code=$value ;; ExecMainStatus=*) status=$value ;;
        esac
    done
    # Until systemd carries out the order to start, all of this is about the program that was stopped.
    case $active in
    '' | inactive) [ -n "$instance" ] && [ "$instance" != "$before" ] && begun=yes ;;
    *) begun=yes ;;
    esac
}

# How often the program has ended since the order to start, and how it last ended. systemd counts its restarts and misses none; where it does not
# report them, each instance, or else each process that is seen, counts. Between two starts, for RestartSec, nothing runs.
count() {
    waits=0
    case $sub in auto-restart*) waits=1 ;; esac
    mark=${instance:-$pid}
    [ "$mark" != 0 ] && [ "$mark" != "$marked" ] && marked=$mark seen=$((seen + 1))
    if [ -n "$restarts" ]; then died=$((restarts + waits)); else died=$((seen > 0 ? seen - 1 + waits : waits)); fi
    case $waits/$active in
    1/* | */failed | */inactive)
        # waitid(2): 1 exited, 2 killed, 3 killed and dumped core.
        case $code in 1) ended="; its program ended with exit code $status" ;; 2 | 3) ended="; its program was ended by signal $status" ;; esac
        ;;
    esac
}

# Waits until one process has served for the soak time (or was confirmed); gives up early on a program that does not stay up.
serve() { # seconds
    end=$(($(now | cut -d. -f1) + $1)) since=0 last=0 serving=0 begun= seen=0 marked=$before died=0 ended= idle=0
    while :; do
        look
        at=$(now)
        [ -n "$begun" ] && count
        [ "$active" = failed ] && { why="$unit failed to start$ended"; return 1; }
        # Three tries: with the RestartSec of 10 s in etcd's own unit that takes 20 s, and a fourth would not end differently.
        [ "$died" -ge 3 ] && { why="$unit was started $died times and does not stay up$ended"; return 1; }
        # The program ended and systemd does not start it again. Between an end and a restart the unit is inactive for an instant, with a job.
        if [ -n "$begun" ] && [ "$active" = inactive ] && [ "${job:-0}" = 0 ]; then idle=$((idle + 1)); else idle=0; fi
        [ "$idle" -ge 3 ] && { why="$unit did not stay up and is not started again$ended"; return 1; }
        [ "$pid" != 0 ] && [ "$pid" != "$last" ] && last=$pid since=0
        if [ "$pid" != 0 ] && answers; then
            if [ "$since" = 0 ]; then since=${at%.*} serving=$at; note "serving: process $pid answers"; fi
            [ -e confirmed ] && return 0
            [ $((${at%.*} - since)) -ge "$soak_seconds" ] && return 0
        else
            since=0
        fi
        [ "${at%.*}" -ge "$end" ] && { why="$unit does not serve after $1 s$ended"; return 1; }
        sleep 0.1
    done
}

# Whether the other members still allow the old program to come back; a member that cannot be asked counts as a no.
way_back() {
    # A new program that never ran has changed no data.
    [ -z "$ran" ] && return 0
    [ -n "$no_return" ] && [ -e "$no_return" ] && return 1
    [ "$way_back" = open ] && return 0
    [ "$way_back" = ask ] && [ -s peers ] && command -v bash >/dev/null || return 1
    while IFS=$tab read -r address port name path closed; do
        body=$(timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/$2" && printf "GET %s HTTP/1.0\r\nHost: %s:%s\r\n\r\n" "$3" "$4" "$2" >&3 && cat <&3' - "$address" "$port" "$path" "$name" 2>/dev/null)
        case $body in *" 200 "*) ;; *) return 1 ;; esac
        case $body in *"$closed"*) return 1 ;; esac
    done <peers
}

undo() { # why the new one is given up
    if ! way_back; then
        closed='the old files must not be put back, or the other members could not be asked'
        # A transaction without swaps is only a restart: the program that did not serve is the only one.
        [ -s files ] || closed='there is no old program to put back'
        start || down "$1; $closed; then $why"
        finish not-serving "$1; $closed; systemd goes on starting the new one"
    fi
    note "undoing: $1"
    # On a busy host, the journal may not have the reason yet, which a program prints last.
    timeout 2 journalctl --sync 2>/dev/null
    words
    unlike=
    stop || down "$1; then $why"
    if ! unswap; then
        half=$why
        # Either set of files was examined as a whole; a mixture was not. The new set may be complete although the swap failed: in its last step.
        phase=new
        start || { phase=old; start; } || down "$1; then $half; then $why"
        finish down "$1; then $half; it was told to start"
    fi
    phase=old
    whose_data || finish down "$1; then $why"
    start || down "$1; then $why"
    serve "$back_seconds" || finish down "$1; the old program was put back, but $why"
    finish rolled-back "$1"
}

# Whether all new files are in place.
all_new() {
    while IFS=$tab read -r target staged kept want before; do
        if [ "$want" = none ]; then [ ! -e "$target" ] && [ ! -L "$target" ] || return 1; continue; fi
        [ "$(sum "$target" 2>/dev/null)" = "$want" ] || return 1
    done <files
}

# Finishes the work of a killed shell. After a complete swap the unit is started; an incomplete swap is reverted.
left() {
    [ -f result ] && exit 0
    [ -f intent ] || exit 0
    # A host that is shutting down starts nothing; the program in place starts when the host comes back.
    [ "$(systemctl is-system-running 2>/dev/null)" = stopping ] && exit 0
    killed='the transaction was killed on the host'
    grep -q ' stopping ' log 2>/dev/null || finish refused "$killed before it stopped anything"
    stopped=$(sed -n 's/ stopping .*//p' log | head -n 1)
    # A program that was told to start may have opened the data.
    if grep -q ' starting$' log; then ran=yes started=$(sed -n 's/ starting$//p' log | head -n 1); fi
    note "left: $killed"
    all_new || undo "$killed"
    phase=new
    whose_data || undo "$killed; then $why"
    before=
    case $(property ActiveState) in
    active | activating) ;;
    *) [ -n "$ran" ] || started=$(now); start || undo "$killed; then $why" ;;
    esac
    serve "$start_seconds" || undo "$killed; then $why"
    finish done "process $last serves; $killed"
}

why= phase=old ran= unlike=
[ "${2-}" = left ] && left
put intent "began=$(now)" || { echo "cannot write $dir/intent" >&2; exit 1; }
# A unit that another run has taken over is not stopped by this run, however late it gets here.
allowed || finish refused "run $run no longer holds the lock $lock"
keep_all || finish refused "$why"
while IFS=$tab read -r target staged kept want before; do
    [ "$want" = none ] || [ "$(sum "$staged")" = "$want" ] || finish refused "$staged is not what was staged: its sha256 is not $want"
done <files
up=$(companions "$unit") || finish refused "systemd does not say what it stops with $unit"
[ -z "$up" ] || put companions "$up" || finish refused "cannot write $dir/companions"
whose_data || finish refused "$why"
as_judged && can_run files && can_run judged || finish refused "$why"
if is_short; then lengthen && as_judged || finish refused "$why"; fi
# All slow steps are done. The run that started this now checks the other members once more, and says whether there is permission.
if [ "$permission_seconds" != 0 ]; then
    note "ready: waiting for permission to stop $unit"
    end=$(($(now | cut -d. -f1) + permission_seconds))
    until [ -e permission ]; do
        [ ! -e no-permission ] || finish refused "permission to stop $unit was refused"
        at=$(now)
        if [ "${at%.*}" -ge "$end" ]; then
            reason=no-permission
            finish refused "permission to stop $unit did not arrive within $permission_seconds s"
        fi
        sleep 0.1
    done
    # The assessed files are checked again, by their marks.
    as_judged && can_run files && can_run judged || finish refused "$why"
fi
[ "$(property InvocationID)" = "$invocation" ] || finish refused "$unit was restarted by someone else since it was checked"
allowed || finish refused "run $run no longer holds the lock $lock"

stopped=$(now)
# A shell that takes over relies on this line, so nothing is stopped before the line is on the disk; and if nothing is stopped, the line must
# not be there.
note "stopping $unit" 2>/dev/null && sync log || { stopped=0; rm -f log; finish refused "cannot write $dir/log"; }
if ! stop; then
    hung=$why
    start || down "$hung; then $why"
    finish down "$hung; it was told to start again"
fi
note "stopped"
if ! swap; then undo "$why"; fi
phase=new
whose_data || undo "$why"
# If the unit was started from elsewhere, the files in place at that moment are unknown; from here on it may have been the new program.
if ! is_stopped; then
    ran=yes
    stop || undo "$why"
    note "stopped again: something else had started $unit"
fi
started=$(now)
note "starting" || undo "cannot write $dir/log"
start || undo "$why"
serve "$start_seconds" || undo "$why"
finish done "process $last serves"
