# Prints `apart KIND PROCESS` for each etcd that is not a program of one of the host's units, and `carries UNIT` for each of the units in `$known` that
# runs one. Sets `kinds`.
kinds= contained=
status() { sed -n "s/^$2:[[:space:]]*//p" "/proc/$1/status"; }
# Whether a socket has etcd's port for peers, 2380, in the network of this process, and is in this state (proc_net(5)).
has_peer_port() { grep -qsE ":094C [0-9A-F]+:[0-9A-F]+ $2 " "/proc/$1/net/tcp" "/proc/$1/net/tcp6"; }
# Whether the process belongs to a system of its own (nspawn, LXC): then an init other than the host's is among its ancestors.
has_own_system() {
    up=$1
    while up=$(status "$up" PPid) && [ "${up:-0}" -gt 1 ]; do
        case $(cat "/proc/$up/comm") in systemd | init | openrc-init) ;; *) continue ;; esac
        case $(status "$up" NSpid) in *[[:space:]]1) return 0 ;; esac
    done
    return 1
}
for pid in $etcds; do
    groups=$(cat "/proc/$pid/cgroup") && name=$(cat "/proc/$pid/comm") || continue
    case $groups in */payload/* | */lxc.payload* | */lxc/*) continue ;; esac
    case $name:$groups in
    k3s*) kind=k3s && { [ -d /var/lib/rancher/k3s/server/db/etcd/member ] || has_peer_port "$pid" 0A; } || continue ;;
    *kubepods*) kind=pod ;;
    *libpod*) kind=podman ;;
    */docker/* | */docker-*.scope*) kind=docker ;;
    *)
        case $(cat "/proc/$(status "$pid" PPid)/comm"):$groups in
        conmon:*) kind=podman ;;
        containerd-shim*) kind=docker ;;
        *.service*) continue ;;
        # It was started by hand. Without peers, it is not a member of anything.
        *) kind=process && has_peer_port "$pid" 01 || continue ;;
        esac
        ;;
    esac
    ! has_own_system "$pid" || continue
    kinds="$kinds $kind"
    echo "apart $kind $pid"
    case $kind in docker | podman) contained=1 ;; esac
done 2>/dev/null
# kubelet starts a pod again at any time.
case $kinds in *pod | *'pod '*) ;; *) [ ! -e /etc/kubernetes/manifests/etcd.yaml ] || { kinds="$kinds pod" && echo "apart pod 0"; } ;; esac
[ -n "$kinds" ] || exit 0
case $known in *rke2-server*) ;; *) [ ! -e /var/lib/rancher/rke2/agent/pod-manifests/etcd.yaml ] || known="$known rke2-server.service" ;; esac
for unit in $known; do
    case "$unit:$kinds " in
    kubelet.service:*' pod '* | rke2-server.service:*' pod '* | k3s*:*' k3s '* | docker.service:*' docker '*) ;;
    *)
        [ -n "$contained" ] && systemctl show --property=Id,ExecStart -- "$unit" | grep -q etcd || continue
        # This unit has a member of its own.
        case "$etcds " in *" $(systemctl show --property=MainPID -- "$unit" | sed 's/^MainPID=//') "*) continue ;; esac
        ;;
    esac
    echo "carries $unit"
done
case "$kinds " in *' pod '*) ;; *) exit 0 ;; esac
echo "manifests $(cat /etc/kubernetes/manifests/etcd* /var/lib/rancher/rke2/agent/pod-manifests/etcd* 2>/dev/null | cksum)"
# A kubelet of another release may start all pods again.
if [ -n "$kubelet" ]; then
    echo "kubelet $(stat -L -c %i.%Y "/proc/$kubelet/exe" 2>/dev/null)"
    [ "/proc/$kubelet/exe" -ef "$(tr '\0' '\n' <"/proc/$kubelet/cmdline" | head -n 1)" ] || [ "/proc/$kubelet/exe" -ef "$(command -v kubelet)" ] ||
        echo "new kubelet"
elif [ -n "$etcds" ]; then
    [ -z "$(find -L "$(command -v kubelet)" -cnewer "/proc/${etcds##* }" 2>&1)" ] || echo "new kubelet"
fi
exit 0
