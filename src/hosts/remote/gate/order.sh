# Passes a command to the host's copy of the gates' program; `put` reads that copy from standard input. The arguments are those of `gate.sh`.
read -r boot </proc/sys/kernel/random/boot_id
echo "boot $boot"
umask 022
if [ "$1" = put ]; then
    exec 8</run/systemd/system && flock -w 20 8
    { mkdir -p /run/quorate && cat >/run/quorate/gate.new && mv /run/quorate/gate.new /run/quorate/gate.sh; } || { rm -f /run/quorate/gate.new; exit 1; }
else
    [ -e "/run/quorate/gates/$2/rule" ] || { echo gone; exit; }
fi
. /run/quorate/gate.sh
