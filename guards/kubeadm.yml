# Kubernetes control planes: etcd in a static pod, as kubeadm sets it up.
# Guide: https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/ (one control-plane node at a time)
quorate_guards:
  kubeadm:
    unit: kubelet.service
    files: "{{ kubeadm_etcd_manifest | default('/etc/kubernetes/manifests/etcd.yaml') }}"
    # etcd serves these two pages on the loopback interface, without a certificate. kubelet replaces the pod some seconds after the manifest has changed,
    # and may do so after its own start; until then, the old process answers. If kubelet ignores a change, the guard waits for a minute.
    ask: |
      bash -c 'for page in health metrics; do
        exec 3<>/dev/tcp/127.0.0.1/{{ kubeadm_etcd_metrics_port | default(2381) }} && printf "GET /%s HTTP/1.0\r\n\r\n" $page >&3 &&
          grep -aE "\"health\"|^etcd_server_is_leader" <&3
      done' 2>/dev/null || { echo "etcd does not answer" >&2; exit 1; }
      written=$(stat -L -c %Z '{{ kubeadm_etcd_manifest | default('/etc/kubernetes/manifests/etcd.yaml') }}') || exit 1
      age() { ps -C "$1" -o etimes= | sort -n | tail -n 1; }
      manifest=$(($(date +%s) - written)) kubelet=$(age kubelet) etcd=$(age etcd)
      [ -n "$kubelet" ] || exit 0
      [ $kubelet -ge 20 ] || { echo "kubelet has just started, and may restart etcd" >&2; exit 1; }
      [ $manifest -ge 60 ] || [ ${etcd:-60} -le $manifest ] || { echo "kubelet has not applied the changed manifest yet" >&2; exit 1; }
    healthy:
      - answer.rc == 0
      - >-
        '"health":"true"' in answer.stdout
    leader: "'etcd_server_is_leader 1' in answer.stdout_lines"
    peer_port: 2380
    # The pod has etcdctl, and the peer certificate also works as a client certificate.
    members: |
      pid=$(pgrep -ox etcd) || exit 1
      file() { echo "/proc/$pid/root$(tr '\0' '\n' </proc/$pid/cmdline | sed -n "s/^--$1=//p")"; }
      /proc/$pid/root/usr/local/bin/etcdctl --endpoints=https://127.0.0.1:2379 --cacert="$(file trusted-ca-file)" \
        --cert="$(file peer-cert-file)" --key="$(file peer-key-file)" member list | cut -d, -f3
