//! Members that run apart from the host's units. The lab has no kubelet, so a loop runs etcd in the control group of a pod, and again when its manifest
//! has changed.

use crate::Cluster;

const POD: &str = r#"
set -e
mkdir -p /etc/kubernetes/manifests; echo first >/etc/kubernetes/manifests/etcd.yaml
command=$(tr '\0' ' ' </proc/$(pidof etcd)/cmdline)
systemctl disable -q --now etcd; rm /etc/systemd/system/etcd.service
cat >/usr/local/bin/kubelet <<END
#!/bin/sh
set -a; . /etc/default/etcd; ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381
while sleep 3; do
    cmp -s /etc/kubernetes/manifests/etcd.yaml /run/applied || pkill -x etcd
    cp /etc/kubernetes/manifests/etcd.yaml /run/applied || continue
    pidof -q etcd || systemd-run -q --scope --slice=kubepods $command >/dev/null 2>&1 &
done
END
chmod +x /usr/local/bin/kubelet
systemctl enable -q --now kubelet"#;
const MANIFEST: &str = "copy: {content: second, dest: /etc/kubernetes/manifests/etcd.yaml}";

#[test]
#[ignore = "scripts/test --all"]
fn a_member_in_a_pod_is_not_stopped_until_the_inventory_describes_it() {
    let cluster = Cluster::new();
    cluster
        .unit("kubelet.service", "[Service]\nExecStart=/usr/local/bin/kubelet\n[Install]\nWantedBy=multi-user.target");
    cluster.all(POD);
    cluster.wait_for(3, "[ $(ps -C etcd -o etimes=) -gt 20 ] && echo settled");
    cluster.command(&["status"]).run().ended(4).says(&["cannot be asked: etcd runs in a pod"]);
    for refused in
        [cluster.command(&["plan", "reboot"]), cluster.command(&["run", "reboot"]), cluster.play(&[MANIFEST])]
    {
        cluster.restarts(0, || refused.run()).ended(3).mentions(&["quorate_guards: [kubeadm]"]);
    }
    let described = |tasks: &[&str]| cluster.play(tasks).var("quorate_guards", "kubeadm").run();
    cluster.restarts(3, || described(&[MANIFEST])).ended(0).says(&["cluster kubeadm: 3 of 3"]);
    cluster.restarts(0, || cluster.play(&[MANIFEST, "command: date"]).run()).ended(0);
    // etcd runs on without kubelet.
    cluster.all("systemctl stop kubelet");
    cluster.restarts(3, || described(&["reboot:"])).ended(0);
    let hidden = cluster.play(&["shell: cd /etc/kubernetes/manifests; echo third >etcd.yaml"]).run();
    hidden.ended(2).says(&["without the guard's permission"]);
    assert_eq!(
        cluster.all("cat /etc/kubernetes/manifests/etcd.yaml").iter().filter(|text| *text == "third").count(),
        1
    );
}
