//! Faults that the lab can cause on a host: links, processes, disks, power, identity, program.

mod link;
mod swap;

use std::path::PathBuf;
use std::str::FromStr;

pub use link::{Ends, Loss};

use crate::act::{ActError, run};
use crate::disk::{self, Disk};
use crate::lab::{HEALTHY, Lab, LabError};
use crate::site::Host;
use crate::systems::System;
use crate::{container, process};

/// A fault. [`FromStr`] reads its name on the command line; [`NAMES`] lists all names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Packets between the host and others are lost or answered with a reset.
    Link(Loss, Ends),
    /// The process of etcd, or of the lab's other system, is frozen (SIGSTOP).
    FreezeEtcd,
    /// It is killed (SIGKILL), and systemd starts it again. There is nothing to undo.
    KillEtcd,
    /// Its unit is stopped.
    StopEtcd,
    /// Every sshd process is frozen: connections are accepted but never answered.
    FreezeSshd,
    /// Every sshd process is killed, so all sessions die; systemd starts sshd again.
    KillSshd,
    /// sshd is stopped and all sessions die; new connections are refused.
    StopSshd,
    /// The whole host is frozen.
    FreezeHost,
    /// A disk has no free block.
    FillDisk(Disk),
    /// A disk accepts no more writes, as after a drive error. Undoing this fault power-cycles the host, which is what such a host needs.
    ReadOnly(Disk),
    /// A clean reboot. There is nothing to undo.
    Reboot,
    /// A clean power-off. Undoing it boots the host.
    PowerOff,
    /// The power is cut instantly: unflushed data is lost. Undoing it boots the host.
    PowerCut,
    /// The host has new host keys, which are not in known_hosts.
    HostKey,
    /// Another file replaces `/usr/local/bin/etcd`; the running process is not affected.
    Binary(PathBuf),
    /// Requests to the host's etcd through SSH are answered by another member's etcd.
    AnsweredBy(String),
}

/// Every fault's name with a one-line description, as the command's help shows them.
pub const NAMES: [(&str, &str); 20] = [
    ("cut[:ENDS]", "packets both ways are dropped; ENDS is all, ssh, peers, clients or a host"),
    ("half-cut[:ENDS]", "what is sent to the host is dropped, what it sends arrives"),
    ("half-cut-out[:ENDS]", "what the host sends is dropped, what is sent to it arrives"),
    ("slow[:ENDS]", "each way one packet of ten is dropped, and what is more than 1 Mbit/s"),
    ("reset[:ENDS]", "every TCP packet is answered with a reset"),
    ("freeze-etcd", "SIGSTOP to etcd; off: SIGCONT. `freeze-member` is the same, for any system"),
    ("kill-etcd", "SIGKILL to etcd, once. `kill-member` is the same, for any system"),
    ("stop-etcd", "the unit is stopped; off: started. `stop-member` is the same, for any system"),
    ("freeze-sshd", "SIGSTOP to every sshd process; off: SIGCONT"),
    ("kill-sshd", "SIGKILL to every sshd process, once; systemd starts it again"),
    ("stop-sshd", "sshd is stopped and its sessions killed; off: started"),
    ("freeze-host", "every process of the host stands still; off: they go on"),
    ("fill-disk[:DISK]", "no free block; DISK is data (default) or system; off: freed"),
    ("read-only[:DISK]", "the disk takes no more writes, as after an error; off: the host is power-cycled"),
    ("reboot", "a clean reboot, waited for, once"),
    ("power-off", "a clean power-off; off: booted again"),
    ("power-cut", "all unflushed writes are lost and every process is gone; off: booted again"),
    ("host-key", "new host keys; off: the old ones"),
    ("binary:FILE", "FILE takes the place of /usr/local/bin/etcd; off: the old one"),
    ("answered-by:HOST", "who asks its etcd through SSH is answered by that of HOST; off: by its own"),
];

impl FromStr for Fault {
    type Err = LabError;

    fn from_str(text: &str) -> Result<Self, LabError> {
        let (name, detail) = match text.split_once(':') {
            Some((name, detail)) => (name, Some(detail)),
            None => (text, None),
        };
        let fault = match (name, detail) {
            ("cut", ends) => Self::Link(Loss::Both, ends.into()),
            ("half-cut", ends) => Self::Link(Loss::In, ends.into()),
            ("half-cut-out", ends) => Self::Link(Loss::Out, ends.into()),
            ("slow", ends) => Self::Link(Loss::Slow, ends.into()),
            ("reset", ends) => Self::Link(Loss::Reset, ends.into()),
            ("fill-disk", disk) => Self::FillDisk(disk_named(disk)?),
            ("read-only", disk) => Self::ReadOnly(disk_named(disk)?),
            ("binary", Some(file)) => Self::Binary(PathBuf::from(file)),
            ("answered-by", Some(host)) => Self::AnsweredBy(host.to_owned()),
            ("freeze-etcd" | "freeze-member", None) => Self::FreezeEtcd,
            ("kill-etcd" | "kill-member", None) => Self::KillEtcd,
            ("stop-etcd" | "stop-member", None) => Self::StopEtcd,
            ("freeze-sshd", None) => Self::FreezeSshd,
            ("kill-sshd", None) => Self::KillSshd,
            ("stop-sshd", None) => Self::StopSshd,
            ("freeze-host", None) => Self::FreezeHost,
            ("reboot", None) => Self::Reboot,
            ("power-off", None) => Self::PowerOff,
            ("power-cut", None) => Self::PowerCut,
            ("host-key", None) => Self::HostKey,
            _ => return Err(unknown(text)),
        };
        Ok(fault)
    }
}

fn disk_named(name: Option<&str>) -> Result<Disk, LabError> {
    match name {
        None | Some("data") => Ok(Disk::Data),
        Some("system") => Ok(Disk::System),
        Some(other) => Err(LabError::Fault(format!("no disk `{other}`; there is data, system"))),
    }
}

fn unknown(text: &str) -> LabError {
    let names: Vec<&str> = NAMES.iter().map(|(name, _)| *name).collect();
    LabError::Fault(format!("no fault `{text}`; there is {}", names.join(", ")))
}

impl Lab {
    /// Applies a fault to a host. If the fault causes a boot or a shutdown, this function waits for it.
    ///
    /// # Errors
    /// The host does not exist, the fault does not fit it, or an action on the machine fails.
    pub fn fault(&self, fault: &Fault, host: &str) -> Result<(), LabError> {
        self.switch(fault, host, true)
    }

    /// Removes a fault.
    ///
    /// # Errors
    /// See [`Lab::fault`].
    pub fn mend(&self, fault: &Fault, host: &str) -> Result<(), LabError> {
        self.switch(fault, host, false)
    }

    fn switch(&self, fault: &Fault, host: &str, on: bool) -> Result<(), LabError> {
        let host = self.host(host)?;
        self.fits(fault, &host)?;
        let site = self.site();
        let name = host.name.as_str();
        let unit = site.spec().unit();
        match (fault, on) {
            (Fault::Link(loss, ends), _) => link::set(site, &host, *loss, ends, on)?,
            (Fault::FreezeEtcd, _) => self.unit_kill(name, if on { "STOP" } else { "CONT" })?,
            (Fault::KillEtcd, true) => self.unit_kill(name, "KILL")?,
            // A fault does not wait at a gate.
            (Fault::StopEtcd, true) => {
                self.must(name, &["systemctl", "stop", "--job-mode=ignore-dependencies", unit])?
            }
            (Fault::StopEtcd, false) => self.must(name, &["systemctl", "start", unit])?,
            (Fault::FreezeSshd, _) => self.sshd(name, if on { "-STOP" } else { "-CONT" })?,
            (Fault::KillSshd, true) => self.sshd(name, "-KILL")?,
            (Fault::StopSshd, true) => {
                self.must(name, &["systemctl", "stop", "ssh.service"])?;
                // It is not an error if no sshd process is left.
                let _ = self.exec(name, &["pkill", "-KILL", "-x", "sshd"])?;
            }
            (Fault::StopSshd, false) => self.must(name, &["systemctl", "start", "ssh.service"])?,
            (Fault::FreezeHost, _) => container::freeze(site, name, on)?,
            (Fault::FillDisk(disk), _) => disk::fill(site, name, *disk, on)?,
            (Fault::ReadOnly(disk), true) => disk::fail_read_only(site, name, *disk)?,
            (Fault::Reboot, true) => self.reboot(name)?,
            (Fault::PowerOff, true) => {
                container::signal(site, name, container::POWER_OFF)?;
                container::wait_gone(site, name)?;
                disk::unmount(site, &host)?;
            }
            (Fault::PowerCut, true) => self.power_cut(&host)?,
            (Fault::ReadOnly(_), false) => {
                self.power_cut(&host)?;
                self.boot(&host)?;
            }
            (Fault::PowerOff | Fault::PowerCut, false) => self.boot(&host)?,
            (Fault::HostKey, _) => swap::host_key(self, &host, on)?,
            (Fault::Binary(file), _) => swap::binary(self, &host, file, on)?,
            (Fault::AnsweredBy(other), _) => link::answered_by(site, &host, &self.host(other)?, on)?,
            (Fault::KillEtcd | Fault::KillSshd | Fault::Reboot, false) => {}
        }
        Ok(())
    }

    fn fits(&self, fault: &Fault, host: &Host) -> Result<(), LabError> {
        let of_member = matches!(
            fault,
            Fault::FreezeEtcd
                | Fault::KillEtcd
                | Fault::StopEtcd
                | Fault::FillDisk(Disk::Data)
                | Fault::ReadOnly(Disk::Data)
                | Fault::Binary(_)
                | Fault::AnsweredBy(_)
        );
        if of_member && !host.member {
            let text = format!("{} has no etcd, so there is nothing to break", host.name);
            return Err(LabError::Fault(text));
        }
        let system = self.site().spec().system;
        if matches!(fault, Fault::Binary(_) | Fault::AnsweredBy(_)) && system != System::Etcd {
            return Err(LabError::Fault(format!("this fault is only for etcd, not for {}", system.name())));
        }
        Ok(())
    }

    /// Runs a command that must succeed inside a host.
    ///
    /// # Errors
    /// The command fails; the error contains its output.
    pub(crate) fn must(&self, host: &str, argv: &[&str]) -> Result<(), LabError> {
        let pid = self.host_pid(host).ok_or_else(|| container::down(host))?;
        let mut words = process::enter(pid);
        words.extend(argv.iter().map(|word| (*word).to_owned()));
        Ok(run("nsenter", &words).map(drop)?)
    }

    fn unit_kill(&self, host: &str, signal: &str) -> Result<(), LabError> {
        let signal = format!("--signal=SIG{signal}");
        let system = self.site().spec().system;
        // systemd does not know the main process of an init script, and that of others is a shell.
        let whom = if system == System::Etcd { "--kill-whom=main" } else { "--kill-whom=all" };
        self.must(host, &["systemctl", "kill", whom, &signal, self.site().spec().unit()])
    }

    fn sshd(&self, host: &str, signal: &str) -> Result<(), LabError> {
        self.must(host, &["pkill", signal, "-x", "sshd"])
    }

    fn reboot(&self, host: &str) -> Result<(), LabError> {
        let before = self.host_pid(host);
        container::signal(self.site(), host, container::REBOOT)?;
        crate::act::wait_until("the old systemd to go", HEALTHY, || {
            if self.host_pid(host) == before { Err("still there".to_owned()) } else { Ok(()) }
        })?;
        self.wait_booted(host)
    }

    /// Freezes all processes, then cuts off the disks, then kills the processes. No
    /// process executes an instruction in between, as when a plug is pulled.
    fn power_cut(&self, host: &Host) -> Result<(), LabError> {
        let site = self.site();
        container::freeze(site, &host.name, true)?;
        let cut: Result<(), ActError> = disk::places(site, host).iter().try_for_each(|place| disk::cut(place));
        container::kill(site, &host.name)?;
        cut?;
        Ok(disk::unmount(site, host)?)
    }

    fn boot(&self, host: &Host) -> Result<(), LabError> {
        if self.host_pid(&host.name).is_some() {
            return Ok(());
        }
        disk::mount(self.site(), host)?;
        container::start(self.site(), host)?;
        self.wait_booted(&host.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_in_the_list_is_read() {
        for (name, _) in NAMES {
            let plain = name.split('[').next().unwrap();
            assert!(plain.parse::<Fault>().is_ok(), "{plain}");
        }
    }

    #[test]
    fn an_unknown_name_lists_the_known_ones() {
        let text = "melt".parse::<Fault>().unwrap_err().to_string();
        assert!(text.contains("power-cut"), "{text}");
        assert!("freeze-etcd:x".parse::<Fault>().is_err());
    }
}
