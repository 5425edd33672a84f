//! A cluster in a lab, and what every guard must do for it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use quorate_lab::runs::{Quorate, Ran, said};
use quorate_lab::{ClientOptions, Lab, LabBuilder, Os, System, Turn, Turns, wait_until};
use serde_json::Value;

/// Limits how many labs run at the same time, across all test files.
static TURNS: Turns = Turns::new();
/// Time limit for all members to be in sync: seconds on an idle machine.
const IN_SYNC: Duration = Duration::from_secs(180);

/// A cluster that applications use.
pub(super) struct Cluster {
    pub(super) lab: Lab,
    folder: tempfile::TempDir,
    _turn: Turn,
}

impl Cluster {
    pub(super) fn new(system: System) -> Self {
        Self::on(system, Os::Bookworm)
    }

    pub(super) fn on(system: System, os: Os) -> Self {
        Self::of(Lab::builder().system(system).os(os))
    }

    pub(super) fn of(lab: LabBuilder) -> Self {
        let turn = TURNS.own();
        Self { lab: lab.start().unwrap(), folder: tempfile::tempdir().unwrap(), _turn: turn }
    }

    /// Returns hosts on which the system is only installed. `/etc/lab.pem` has a key and a certificate for all of them.
    pub(super) fn bare(system: System, os: Os, members: u8) -> Self {
        let cluster = Self::of(Lab::builder().system(system).os(os).members(members).bare(true));
        let pem = cluster.said(&cluster.lab.members()[0].name, include_str!("setups/certificate.sh"));
        cluster.all_said(&format!("echo '{pem}' >/etc/lab.pem"));
        cluster
    }

    #[track_caller]
    pub(super) fn said(&self, host: &str, script: &str) -> String {
        said(&self.lab, host, script).trim().to_owned()
    }

    /// Writes a file on the control machine.
    pub(super) fn file(&self, name: &str, text: &str) -> String {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    }

    /// Runs a command of quorate on the lab's hosts.
    pub(super) fn quorate(&self, words: &[&str]) -> Ran {
        self.with_inventory(&self.lab.inventory(), words)
    }

    pub(super) fn with_inventory(&self, inventory: &Path, words: &[&str]) -> Ran {
        Quorate::new(&self.lab, &words[..1])
            .state(&self.state())
            .hosts(inventory, &self.lab.ssh_config())
            .args(&words[1..])
            .run()
    }

    /// Waits until `quorate status` ends with this code and says these words.
    #[track_caller]
    pub(super) fn becomes(&self, code: i32, words: &[&str]) {
        let seen = wait_until("the state", IN_SYNC, || {
            let status = self.quorate(&["status"]);
            let fits = status.code == Some(code) && words.iter().all(|word| status.said.contains(word));
            if fits { Ok(()) } else { Err(status.to_string()) }
        });
        assert!(seen.is_ok(), "{}", seen.unwrap_err());
    }

    /// Returns the hosts whose rows in `quorate status` have this unit and this value.
    pub(super) fn hosts_with(&self, unit: &str, key: &str, value: bool) -> Vec<String> {
        let status = self.quorate(&["status", "--json"]);
        let rows = status.said.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        rows.filter(|row| row["unit"] == unit && row[key] == value)
            .map(|row| row["host"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Returns the output of a script on each host.
    pub(super) fn all_said(&self, script: &str) -> Vec<String> {
        self.lab.members().iter().map(|host| said(&self.lab, &host.name, script).trim().to_owned()).collect()
    }

    /// Returns what identifies the current start of each member.
    pub(super) fn starts(&self) -> Vec<String> {
        self.all_said(&format!(
            "systemctl show {} --property=ActiveEnterTimestampMonotonic",
            self.lab.site().spec().unit()
        ))
    }

    /// Checks that no two hosts were without this unit at the same time when it was restarted the last time everywhere.
    #[track_caller]
    pub(super) fn paused_one_by_one(&self, unit: &str) {
        // Microseconds of the clock that all hosts share. A unit is inactive only when its stop has left the gate and ended.
        let when = |property: &str| -> Vec<u64> {
            let shown = self.all_said(&format!("systemctl show {unit} --property={property}"));
            shown.iter().map(|line| line.rsplit('=').next().unwrap().parse().unwrap()).collect()
        };
        let ends = when("ActiveEnterTimestampMonotonic");
        let mut pauses: Vec<(u64, u64)> = when("InactiveEnterTimestampMonotonic").into_iter().zip(ends).collect();
        pauses.retain(|(_, end)| *end > 0);
        pauses.sort_unstable();
        assert!(pauses.len() > 1 && pauses[0].0 > 0, "not all were restarted: {pauses:?}");
        assert!(pauses.windows(2).all(|two| two[0].1 < two[1].0), "two members were down at once: {pauses:?}");
    }

    /// Writes a playbook that changes a file of the service, whose handler restarts the service.
    pub(super) fn change(&self, name: &str, line: &str) -> PathBuf {
        let unit = self.lab.site().spec().unit();
        let text = format!(
            "- hosts: all\n  gather_facts: false\n  become: true\n  tasks:\n  \
             - file: {{path: /etc/systemd/system/{unit}.d, state: directory}}\n  \
             - copy: {{content: \"[Service]\\n{line}\\n\", dest: /etc/systemd/system/{unit}.d/{name}.conf}}\n    notify: restart\n  \
             handlers:\n  - {{name: restart, service: {{name: {unit}, state: restarted, daemon_reload: true}}}}\n"
        );
        let path = self.folder.path().join(format!("{name}.yml"));
        std::fs::write(&path, text).unwrap();
        path
    }

    pub(super) fn state(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    pub(super) fn run(&self, playbook: &Path) -> Ran {
        Quorate::playbook(&self.lab, playbook.to_str().unwrap(), &self.state()).run()
    }

    /// Does something while applications write and read, which must lose none of their writes.
    pub(super) fn in_use(&self, act: impl FnOnce()) {
        self.lab.start_clients(ClientOptions::default()).unwrap();
        act();
        self.lab.wait_healthy(IN_SYNC).unwrap();
        self.lab.stop_load().unwrap();
        let report = self.lab.check_clients().unwrap();
        assert!(report.ok && report.lost == 0 && report.acked > 0 && report.reads > 0, "{report:?}");
    }

    pub(super) fn changes_a_file_and_restarts_one_member_at_a_time(&self) {
        let before = self.starts();
        let change = self.change("changed", "Environment=CHANGED=1");
        self.in_use(|| {
            self.run(&change).ended(0).says(&["3 of 3 members serving"]);
        });
        assert!(before.iter().zip(self.starts()).all(|(old, new)| *old != new), "each member was restarted");
        self.paused_one_by_one(self.lab.site().spec().unit());
        self.leaves_nothing();
    }

    /// Checks that nothing of a run is left on any host.
    pub(super) fn leaves_nothing(&self) {
        let left = "ls /run/quorate/gates /run/quorate/locks /var/lib/quorate 2>/dev/null | grep -v : | grep .; \
            systemctl list-units --plain --no-legend 'quorate-*'; true";
        assert_eq!(self.all_said(left), [""; 3]);
    }

    pub(super) fn reboots_one_host_at_a_time(&self) {
        let boots = || self.all_said("stat -c %Y /proc/1; cat /proc/1/stat | cut -d' ' -f22");
        let before = boots();
        self.in_use(|| {
            self.run(Path::new("reboot.yml")).ended(0).says(&["3 of 3 members serving"]);
        });
        assert!(before.iter().zip(boots()).all(|(old, new)| *old != new), "each host was rebooted");
    }

    /// Members of several clusters stop with their host, and each guard has to agree. One of them drains its member, which takes longer than an
    /// agreement holds.
    pub(super) fn drains_a_member_once_before_a_reboot(&self) {
        let first = &self.lab.members()[0].name;
        let described = self.folder.path().join("drained.yml");
        let text = "quorate_guards:\n  login:\n    unit: ssh.service\n    ask: test ! -e /var/tmp/out\n    \
            drain: sleep 4; touch /var/tmp/out; echo drained >>/var/tmp/log\n    \
            revive: rm -f /var/tmp/out; echo revived >>/var/tmp/log\n";
        std::fs::write(&described, text).unwrap();
        let run = Quorate::playbook(&self.lab, "reboot.yml", &self.state());
        run.with("--limit", first).with("-e", format!("@{}", described.display())).run().ended(0);
        assert_eq!(said(&self.lab, first, "cat /var/tmp/log").trim(), "drained\nrevived");
        self.lab.wait_healthy(IN_SYNC).unwrap();
        self.leaves_nothing();
    }

    pub(super) fn is_resumed_after_a_kill(&self) {
        let before = self.starts();
        let change = self.change("resumed", "Environment=RESUMED=1");
        self.in_use(|| {
            let mut run = Quorate::playbook(&self.lab, change.to_str().unwrap(), &self.state()).json().start();
            // The first member is about to stop.
            run.wait_for("a permission", |events| {
                events.iter().any(|event| event["event"] == "stop_asked").then_some(())
            });
            run.kill();
            Quorate::new(&self.lab, &["resume"]).state(&self.state()).run().ended(0).says(&["3 of 3 members serving"]);
        });
        assert!(before.iter().zip(self.starts()).all(|(old, new)| *old != new), "each member was restarted");
        self.leaves_nothing();
    }

    /// One member does not come back, and nobody else is touched. The repair starts with that member.
    pub(super) fn stops_after_a_member_that_does_not_come_back(&self) {
        let before = self.starts();
        let broken = self.change("broken", "ExecStartPre=/bin/false");
        self.run(&broken).ended(11).says(&[
            "did not come back",
            "2 of 3 members are healthy",
            "before this host's turn",
        ]);
        let same = before.iter().zip(self.starts()).filter(|(old, new)| *old == new).count();
        // The time of the last start stays if a member is not started again.
        let up = self.all_said(&format!("systemctl is-active {} || true", self.lab.site().spec().unit()));
        assert!(same >= 2 && up.iter().filter(|state| *state == "active").count() == 2, "{up:?}");
        let mended = self.change("broken", "Environment=MENDED=1");
        self.run(&mended).ended(0).says(&["3 of 3 members serving"]);
        self.leaves_nothing();
    }
}
