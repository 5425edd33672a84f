//! Where `ssh` gets in at a real sshd, quorate gets in, and what `ssh` refuses, quorate refuses.

mod new_keys;
mod rows;
mod synchronize;
mod tasks;
mod users;

use std::path::PathBuf;
use std::process::{self, Child, Stdio};

use quorate_lab::runs::{Quorate, said};
use quorate_lab::{HEALTHY, Lab, Turn, User};
use tempfile::TempDir;

use crate::TURNS;

const HOST: &str = "etcd1";

/// One host, and a folder with the operator's files. `gate` is the same host as a jump host, and `inner` the host behind it.
struct Scene {
    lab: Lab,
    folder: TempDir,
    agent: Child,
    _turn: Turn,
}

impl Scene {
    fn new(name: &str) -> Self {
        let turn = TURNS.own();
        let name = format!("{name}-{}", process::id());
        let lab = Lab::builder().name(&name).members(1).bastion(false).etcd("3.5.35").user(User::Ops).start().unwrap();
        lab.wait_healthy(HEALTHY).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let mut agent = process::Command::new("ssh-agent");
        let agent = agent.arg("-D").arg("-a").arg(folder.path().join("agent")).stdout(Stdio::null()).spawn().unwrap();
        let scene = Self { lab, folder, agent, _turn: turn };
        std::fs::copy(scene.lab.identity(), scene.path("key")).unwrap();
        std::fs::copy(scene.lab.known_hosts(), scene.path("lab_known")).unwrap();
        scene.here("ssh-keygen -y -f key >key.pub; cp lab_known known; until [ -S agent ]; do sleep 0.05; done");
        scene.on_host("cp /etc/pam.d/sshd /etc/pam.d/sudo /home/ops/.ssh/authorized_keys /root/");
        scene.configure("IdentityFile @/key", "");
        scene
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Replaces `@/` by the operator's folder.
    fn placed(&self, text: &str) -> String {
        text.replace("@/", &format!("{}/", self.folder.path().display()))
    }

    /// Runs a script on the control machine, in the operator's folder. `$ROOT` is the host's file system, and `$ADDRESS` its address.
    fn tried_here(&self, script: &str) -> process::Output {
        let mut shell = self.lab.control_command("sh");
        shell.args(["-ec", &self.placed(script)]).current_dir(self.folder.path()).stdin(Stdio::null());
        shell
            .env("ROOT", format!("/proc/{}/root", self.lab.host_pid(HOST).unwrap()))
            .env("SSH_AUTH_SOCK", self.path("agent"));
        shell.env("ADDRESS", self.address()).output().unwrap()
    }

    #[track_caller]
    fn here(&self, script: &str) {
        let ran = self.tried_here(script);
        assert!(ran.status.success(), "{script}: {}", String::from_utf8_lossy(&ran.stderr));
    }

    #[track_caller]
    fn on_host(&self, script: &str) -> String {
        said(&self.lab, HOST, script)
    }

    fn address(&self) -> String {
        self.lab.host(HOST).unwrap().address.to_string()
    }

    /// Gives sshd these lines in place of earlier ones.
    fn sshd(&self, lines: &str) {
        self.on_host(&format!(
            "printf '%s\\n' '{lines}' >/etc/ssh/sshd_config.d/test.conf && systemctl reset-failed ssh && systemctl restart ssh"
        ));
    }

    /// Writes ssh_config with these lines first, and an inventory with these options of ssh.
    fn configure(&self, lines: &str, options: &str) {
        let config = format!(
            "{lines}\nHost etcd1 gate\n HostName {}\nHost inner\n HostName 127.0.0.1\n HostKeyAlias etcd1\n\
             Host *\n User ops\n UserKnownHostsFile @/known\n StrictHostKeyChecking yes\n",
            self.address()
        );
        std::fs::write(self.path("config"), self.placed(&config).replace("$ADDRESS", &self.address())).unwrap();
        let vars = serde_json::json!({"ansible_ssh_common_args": self.placed(options)});
        let inventory = serde_json::json!({"all": {"hosts": {"etcd1": null, "inner": null}, "vars": vars}});
        std::fs::write(self.path("hosts.yml"), inventory.to_string()).unwrap();
    }

    fn quorate(&self, words: &[&str]) -> Quorate {
        let quorate = Quorate::new(&self.lab, words).hosts(&self.path("hosts.yml"), &self.path("config"));
        quorate.state(&self.path("state")).env("SSH_AUTH_SOCK", self.path("agent"))
    }

    /// Returns a run of these plays.
    fn play(&self, plays: &str) -> Quorate {
        std::fs::write(self.path("play.yml"), self.placed(plays)).unwrap();
        self.quorate(&["run", &self.path("play.yml").to_string_lossy()])
    }
}

impl Drop for Scene {
    fn drop(&mut self) {
        drop((self.agent.kill(), self.agent.wait()));
    }
}
