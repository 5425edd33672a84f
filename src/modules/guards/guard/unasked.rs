//! Members of etcd that no guard can ask: what would stop them, and how the inventory can describe them.

use crate::Failure;
use crate::commands::stops::{Effects, touches};
use crate::events::Fault;
use crate::remote::{Apart, Runtime};

/// The manifests of etcd's static pod under kubeadm and RKE2.
#[doc(hidden)]
pub const MANIFESTS: [&str; 2] = ["/etc/kubernetes/manifests/etcd*", "/var/lib/rancher/rke2/agent/pod-manifests/etcd*"];

/// A member that runs apart from the host's units, and has no description.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Unasked {
    pub(super) runtime: Runtime,
    /// The units that are known to run it.
    pub units: Vec<String>,
}

impl Unasked {
    /// Says where the member runs.
    pub fn place(&self) -> &'static str {
        match self.runtime {
            Runtime::Pod => "etcd runs in a pod",
            Runtime::Docker => "etcd runs in a container of docker",
            Runtime::Podman => "etcd runs in a container of podman",
            Runtime::K3s => "etcd runs inside k3s",
            Runtime::Process => "etcd runs outside of any unit",
        }
    }

    /// Says what the inventory needs so that the member can be asked.
    pub fn advice(&self) -> String {
        let health = r#"url: "http://127.0.0.1:2379/health""#;
        let guards = match (self.runtime, self.units.first()) {
            (Runtime::Process, _) => return "let systemd start etcd".to_owned(),
            (Runtime::Pod, Some(unit)) => {
                format!(
                    r#"{{etcd-pod: {{unit: {unit}, url: "http://127.0.0.1:2381/health", files: "{}"}}}}"#,
                    MANIFESTS[1]
                )
            }
            (Runtime::Pod, None) => "[kubeadm]".to_owned(),
            (Runtime::K3s, _) => "{k3s: {unit: k3s.service, ask: k3s kubectl get --raw /readyz/etcd}}".to_owned(),
            (_, Some(unit)) => format!("{{etcd-container: {{unit: {unit}, {health}}}}}"),
            (Runtime::Docker, None) => format!("{{etcd-container: {{unit: docker.service, {health}}}}}"),
            (Runtime::Podman, None) => format!("{{etcd-container: {{unit: container-etcd.service, {health}}}}}"),
        };
        format!("add `quorate_guards: {guards}` to the variables of the members' group in the inventory")
    }

    /// Returns what would stop the member, of all that a task does. `stopped` are all units that systemd would stop.
    pub fn stopped_by(&self, effects: &Effects, stopped: &[String], now: &Apart) -> Option<String> {
        if effects.shuts_down || effects.schedules {
            return Some("a shutdown of the host".to_owned());
        }
        if effects.ends(&["etcd", "k3s", "containerd", "dockerd"]) {
            return Some("a command of this task".to_owned());
        }
        let carries = |unit: &&String| {
            let by_name = match self.runtime {
                Runtime::Pod => matches!(unit.as_str(), "docker.service" | "rke2-server.service"),
                Runtime::Docker => *unit == "docker.service" || unit.contains("etcd"),
                Runtime::Podman => unit.contains("etcd"),
                Runtime::K3s => unit.starts_with("k3s"),
                Runtime::Process => false,
            };
            self.units.contains(unit) || (by_name && unit.ends_with(".service"))
        };
        if let Some(unit) = stopped.iter().find(carries) {
            return Some(format!("a stop of {unit}"));
        }
        if now.new_kubelet && effects.started.iter().any(|unit| unit == "kubelet.service") {
            return Some("the start of an upgraded kubelet".to_owned());
        }
        let manifest = effects.written.iter().find(|path| touches(path, &MANIFESTS));
        manifest.filter(|_| self.runtime == Runtime::Pod).map(|path| format!("a change of {path}"))
    }

    /// Returns the refusal of something that would stop the member.
    pub fn refusal(&self, host: &str, what: &str) -> Failure {
        let what = format!("{}, where quorate cannot ask it, and {what} would stop it", self.place());
        let next = format!("{}; or set `quorate_guard: none` to go on without a guard", self.advice());
        Failure::on(Fault::Refused, host, what).with_next(next)
    }
}

/// Returns what has changed between two looks at a host so that a member has stopped, or is about to.
#[doc(hidden)]
pub fn change(before: &Apart, after: &Apart) -> Option<&'static str> {
    if before.members.iter().any(|member| member.1 != 0 && !after.members.contains(member)) {
        return Some("etcd has ended");
    }
    if before.runs() && before.manifests != after.manifests {
        return Some("the manifest of etcd has changed");
    }
    let is_other = before.kubelet != after.kubelet && (before.kubelet.is_some() || before.new_kubelet);
    (before.runs() && is_other && after.kubelet.is_some())
        .then_some("an upgraded kubelet, which restarts etcd, has started")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_would_stop_the_member_is_refused() {
        let stops = |runtime, text: &str, new_kubelet| {
            let (effects, now) = (Effects::of(text), Apart { new_kubelet, ..Apart::default() });
            Unasked { runtime, units: Vec::new() }.stopped_by(&effects, &effects.stopped, &now).is_some()
        };
        assert!(stops(Runtime::Pod, "mv /etc/kubernetes/manifests/*.yaml /tmp", false));
        assert!(!stops(Runtime::Pod, "cp /etc/kubernetes/manifests/etcd.yaml /tmp; pkill nginx", false));
        assert_eq!([false, true].map(|new| stops(Runtime::Pod, "systemctl restart kubelet", new)), [false, true]);
        assert!(
            stops(Runtime::Docker, "service docker restart", false) && stops(Runtime::K3s, "systemctl stop k3s", false)
        );
        assert!(!stops(Runtime::Podman, "systemctl restart docker etcd-backup.timer", false));
    }
}
