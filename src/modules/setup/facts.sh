# Prints the texts that the facts of a host are made of, in sections. "$1" begins each section's name, "$2" is the longest time of a command in seconds, and
# "$3" is the folder of the host's own facts. The remaining arguments name the parts that are wanted. The tools of BusyBox are enough.
# A host spends most of the time on starting programs, so one program answers as many questions as it can.
mark=$1 limit=$2 folder=$3
shift 3
wanted=" $* "
newline='
'

wants() { case $wanted in *" $1 "*) ;; *) return 1 ;; esac; }
begin() { printf '\n%s%s\n' "$mark" "$1"; }
has() { command -v "$1" >/dev/null 2>&1; }
# Prints the output of a command that never blocks.
section() {
    begin "$1"
    shift
    "$@" </dev/null 2>/dev/null
}
# Prints the output of a command that may block for ever. The name of the next section holds its exit code.
limited() {
    begin "$1"
    shift
    within "$@" </dev/null 2>/dev/null
    code=$?
    # A `timeout` that does not know its options has not run the command.
    if [ "$code" != 0 ] && [ -z "$tried" ] && other_options; then
        within "$@" </dev/null 2>/dev/null
        code=$?
    fi
    begin "= $code"
}
within() { timeout -k 1 "$limit" "$@"; }
# Whether `timeout` needs other options. BusyBox before 1.30 wants `-t`, and before 1.33 does not know `-k`.
tried='' unlimited=''
other_options() {
    tried=yes
    if timeout -k 1 1 true 2>/dev/null; then
        return 1
    elif timeout 1 true 2>/dev/null; then
        within() { timeout "$limit" "$@"; }
    elif timeout -t 1 true 2>/dev/null; then
        within() { timeout -t "$limit" "$@"; }
    else
        unlimited=yes
        within() { "$@"; }
    fi
}

user=
while read -r name real effective rest; do
    [ "$name" != Uid: ] || { user=$effective && break; }
done 2>/dev/null </proc/self/status
[ -n "$user" ] || user=$(id -u)
host=
read -r host 2>/dev/null </proc/sys/kernel/hostname || host=$(uname -n)

# One program reads all small files, and puts a file's path before each of its lines.
set -- /proc/sys/kernel/ostype /proc/sys/kernel/osrelease /proc/sys/kernel/version /proc/sys/kernel/hostname \
    /proc/sys/kernel/cap_last_cap /proc/sys/crypto/fips_enabled /proc/self/status /proc/uptime /proc/loadavg \
    /proc/meminfo /proc/cmdline /proc/modules /proc/1/comm /proc/1/cgroup /proc/1/environ /proc/xen/capabilities \
    /etc/os-release /usr/lib/os-release /etc/lsb-release /etc/debian_version /etc/redhat-release /etc/centos-release \
    /etc/system-release /etc/alpine-release /etc/machine-id /var/lib/dbus/machine-id /etc/resolv.conf /etc/localtime \
    /etc/selinux/config /sys/fs/selinux/enforce /sys/fs/selinux/policyvers /sys/hypervisor/type \
    /etc/iscsi/initiatorname.iscsi /etc/nvme/hostnqn /etc/ssh/ssh_host_*_key.pub \
    /sys/class/dmi/id/[bcps]*_* /sys/class/fc_host/*/port_name
# The paths are put together in loops, since the shell reads a folder again for each pattern.
files='' links=''
if wants network; then
    for card in /sys/class/net/*; do
        for name in address mtu operstate type flags speed bridge/bridge_id bridge/stp_state bonding/slaves bonding/mode \
            bonding/miimon bonding/lacp_rate bonding/primary bonding/all_slaves_active; do
            files="$files $card/$name"
        done
        links="$links $card/device $card/device/driver/module"
    done
fi
if wants devices; then
    for disk in /sys/block/*; do
        files="$files $disk/size $disk/removable $disk/queue/rotational $disk/queue/scheduler $disk/queue/logical_block_size"
        files="$files $disk/queue/discard_granularity"
        # Some hosts have dozens of loop devices, without hardware behind them.
        case $disk in /sys/block/loop*) continue ;; esac
        for name in serial device/vendor device/model device/serial device/vpd_pg80 device/sas_address \
            device/sas_device_handle dm/name; do
            files="$files $disk/$name"
        done
    done
    # Only partitions have a start.
    for name in /sys/class/block/*/start; do
        files="$files $name ${name%start}size"
    done
fi
set -f
section files grep -asH '' "$@" $files
set +f

# Another one finds the wanted lines of files that may be long.
set -- /etc/nsswitch.conf /etc/passwd
lines="(passwd|hosts):[[:space:]]*(files|compat)|[^:]*:[^:]*:$user:"
if wants names; then
    case $host in
        '' | *[!A-Za-z0-9._-]*) ;;
        *) set -- "$@" /etc/hosts && lines="$lines|[^#]*[[:space:]]$host([[:space:]#]|\$)" ;;
    esac
fi
if wants hardware; then
    set -- "$@" /proc/cpuinfo
    lines="$lines|(processor|Processor|vendor_id|model name|cpu|physical id|siblings|cpu cores)[[:space:]]*:"
fi
if wants mounts; then
    set -- "$@" /proc/mounts /proc/self/mountinfo
    lines="$lines|([^ ]*:)?/[^ ]* /[^ ]* [^ ]* [^ ]* [0-9]+ [0-9]+\$|.* - [^ ]+ ([^ ]*:)?/"
fi
lines=$(grep -asHE "^($lines)" "$@" </dev/null 2>/dev/null)
begin files
printf '%s\n' "$lines"

# Sizes in blocks of the first number, which `%n` follows with the folder. Servers may not answer, so each is asked alone, and all at the same time.
sizes='%S %s %b %a %c %d %n'
accounts='' account='' names='' known='' servers=''
[ -e /etc/nsswitch.conf ] || accounts=files
set --
IFS=$newline
set -f
for line in $lines; do
    case $line in
        /etc/nsswitch.conf:passwd:*) accounts=files ;;
        /etc/nsswitch.conf:hosts:*) names=files ;;
        /etc/passwd:*) case ${line#/etc/passwd:*:*:} in "$user":*) account=found ;; esac ;;
        /etc/hosts:*) known=found ;;
        /proc/mounts:*)
            line=${line#/proc/mounts:}
            device=${line%% *} rest=${line#* }
            mount=${rest%% *} rest=${rest#* }
            case $mount in
                *'\012'*) continue ;;
                *\\*) mount=$(printf '%b' "$mount") ;;
            esac
            case $device:${rest%% *} in
                //* | *:/*:* | *:nfs* | *:cifs | *:smb* | *:fuse* | *:ceph | *:9p) servers=$servers$newline$mount ;;
                *) set -- "$@" "$mount" ;;
            esac
            ;;
    esac
done
if wants mounts; then
    begin mounts
    [ $# = 0 ] || limited sizes stat -f -c "$sizes" -- "$@"
    if [ -n "$servers" ]; then
        [ -n "$tried" ] || other_options || :
        begin servers
        for mount in $servers; do
            [ -n "$unlimited" ] || within stat -f -c "$sizes" -- "$mount" </dev/null 2>/dev/null &
        done
        wait
    fi
fi
set +f
unset IFS

# Where the host's settings put its own files first, these have answered already.
[ "$accounts$account" = filesfound ] || ! has getent || limited user getent passwd "$user"
if wants names && [ "$names$known" != filesfound ]; then
    if has getent; then limited names getent hosts "$host"; else limited names hostname -f; fi
fi

set --
! wants network || set -- /sys/class/net/*/brif/*
! wants devices || set -- "$@" /dev/disk/by-id/* /dev/disk/by-uuid/* /dev/disk/by-label/* /sys/class/block/* /sys/block/[!l]*/slaves/*
set -f
[ $# = 0 ] || section links ls -ldn "$@" $links
set +f

begin present
for name in /run/systemd/system /dev/.run/systemd /dev/.systemd /etc/init /etc/init.d /sbin/openrc /sbin/initctl \
    /sys/kernel/security/apparmor /run/ostree-booted /.dockerenv /run/.containerenv /proc/vz /proc/bc /proc/lve /proc/xen \
    /usr/bin/apt-get /usr/bin/dnf5 /usr/bin/dnf /usr/bin/dnf-3 /usr/bin/microdnf /usr/bin/yum /usr/bin/zypper /sbin/apk \
    /usr/bin/pacman /usr/bin/emerge /usr/bin/xbps-install /usr/bin/swupd /bin/opkg /usr/bin/opkg /usr/sbin/urpmi \
    /usr/sbin/sorcery; do
    [ ! -e "$name" ] || printf '%s\n' "$name"
done
[ -z "$debian_chroot" ] || echo chroot
# Only root can see the root directory of process 1.
[ ! -e /proc/1/root/. ] || [ / -ef /proc/1/root/. ] || echo chroot

# Linux has this file since 6.1. A process may have been told that the machine is another one.
machine='' personality='' range=''
read -r personality 2>/dev/null </proc/self/personality
[ "$personality" != 00000000 ] || read -r machine 2>/dev/null </proc/sys/kernel/arch
begin machine
if [ -n "$machine" ]; then printf '%s\n' "$machine"; else uname -m; fi
# The addresses of a process have more than eight digits only where programs have 64 bits.
read -r range 2>/dev/null </proc/self/maps
begin bits
case ${range%%-*} in ?????????*) echo 64 ;; *) getconf LONG_BIT </dev/null 2>/dev/null ;; esac
section clock date '+%Y %m %d %A %w %W %H %M %S %s %Z %z %N'
# QUORATE_PATH is among the variables, and has the PATH of an operator's commands.
section environment cat /proc/self/environ
if wants python; then
    for name in /usr/bin/python3 python3 /usr/libexec/platform-python python python2; do
        has "$name" || continue
        section python command -v "$name"
        "$name" -V 2>&1 </dev/null
        break
    done
fi
# Debian's own files say the same, and its program may need Python.
! wants lsb || [ -e /etc/debian_version ] || ! has lsb_release || limited lsb lsb_release -a

if wants network && has ip; then
    # The first answer is about IPv4 only, the third about both versions.
    routes=$(ip -o -force -batch - 2>/dev/null <<TEXT
route show default
addr show
route show table all default
route show table all type local
TEXT
    )
    begin network
    # BusyBox takes one question at a time.
    if [ -n "$routes" ]; then
        printf '%s\n' "$routes"
    else
        for name in '-4 -o route show default' '-o addr show' '-6 -o route show default' '-4 -o route show table local' \
            '-6 -o route show table local'; do
            ip $name </dev/null 2>/dev/null
        done
    fi
fi

if wants devices; then
    ! has lspci || limited pci lspci -D
    volumes=
    for name in /dev/disk/by-id/lvm-pv-uuid-*; do
        [ ! -e "$name" ] || volumes=yes
    done
    if [ "$user$volumes" = 0yes ] && has vgs; then
        set -- --noheadings --nosuffix --units g --separator ,
        limited vgs vgs "$@" -o vg_name,pv_count,lv_count,vg_size,vg_free
        limited lvs lvs "$@" -o lv_name,vg_name,lv_size
        limited pvs pvs "$@" -o pv_name,vg_name,pv_size,pv_free
    fi
    [ -n "$volumes" ] || begin novolumes
fi

if wants local; then
    for name in "$folder"/*.fact; do
        case $name in *"$newline"*) continue ;; esac
        if [ -L "$name" ] && [ ! -e "$name" ]; then
            begin "fact $name"
            begin "= -1"
        fi
        [ -f "$name" ] || continue
        if [ -x "$name" ]; then
            limited "fact $name" "$name"
        else
            section "fact $name" cat -- "$name"
        fi
    done
fi
exit 0
