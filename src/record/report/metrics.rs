//! The state of past runs and of backups, as node_exporter's textfile collector reads it.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;

use crate::events::{Fault, State};

/// Collects past runs. They are added from the newest to the oldest.
#[derive(Debug, Default)]
pub struct Metrics {
    runs: BTreeMap<Labels, Run>,
    backups: BTreeMap<Labels, Timestamp>,
}

/// Names with their values.
type Labels = Vec<(&'static str, String)>;

/// The last run of a playbook, and when it last succeeded.
#[derive(Debug)]
struct Run {
    ended: Timestamp,
    took: Duration,
    code: u8,
    succeeded: Option<Timestamp>,
}

impl Metrics {
    /// Adds a run that is over. Check runs and questions are left out. If it was killed, its outcome is unknown.
    pub fn run(&mut self, state: &State) {
        let Some(began) = state.began.filter(|_| !state.check && state.command == "run") else { return };
        let code = state.ended.unwrap_or(Fault::OutcomeUnknown.exit_code());
        let ended = began.saturating_add(state.elapsed).unwrap_or(began);
        let labels = vec![("job", state.job().unwrap_or_default().to_owned()), ("playbook", state.playbook.clone())];
        let run = self.runs.entry(labels).or_insert(Run { ended, took: state.elapsed, code, succeeded: None });
        if code == 0 {
            run.succeeded.get_or_insert(ended);
        }
    }

    /// Adds that the last start of a job failed before there was a run, after all runs were added.
    pub fn failed_start(&mut self, job: &str, at: Timestamp) {
        let is_of_job = |labels: &Labels| labels.iter().any(|(name, value)| *name == "job" && value == job);
        if !self.runs.keys().any(is_of_job) {
            let labels = vec![("job", job.to_owned()), ("playbook", String::new())];
            self.runs.insert(labels, Run { ended: at, took: Duration::ZERO, code: 0, succeeded: None });
        }
        for (_, run) in self.runs.iter_mut().filter(|(labels, _)| is_of_job(labels)) {
            (run.ended, run.took, run.code) = (at, Duration::ZERO, Fault::Input.exit_code());
        }
    }

    /// Adds a backup; only the newest of each host of a cluster counts.
    pub fn backup(&mut self, cluster: &str, host: &str, taken: Timestamp) {
        let newest =
            self.backups.entry(vec![("cluster", cluster.to_owned()), ("host", host.to_owned())]).or_insert(taken);
        *newest = taken.max(*newest);
    }
}

impl std::fmt::Display for Metrics {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut family = |name: &str, help: &str, samples: Vec<(&Labels, f64)>| {
            if samples.is_empty() {
                return Ok(());
            }
            writeln!(out, "# HELP quorate_{name} {help}\n# TYPE quorate_{name} gauge")?;
            samples
                .iter()
                .try_for_each(|(labels, value)| writeln!(out, "quorate_{name}{{{}}} {value}", written(labels)))
        };
        let of = |value: fn(&Run) -> Option<f64>| -> Vec<_> {
            self.runs.iter().filter_map(|(labels, run)| Some((labels, value(run)?))).collect()
        };
        family("run_exit_code", "Exit code of the last run.", of(|run| Some(f64::from(run.code))))?;
        family("run_end_time_seconds", "When the last run ended, in Unix time.", of(|run| Some(unix(run.ended))))?;
        family("run_duration_seconds", "How long the last run took.", of(|run| Some(run.took.as_secs_f64())))?;
        family(
            "run_last_success_time_seconds",
            "When a run last ended with exit code 0, in Unix time.",
            of(|run| run.succeeded.map(unix)),
        )?;
        let backups = self.backups.iter().map(|(labels, taken)| (labels, unix(*taken))).collect();
        family("backup_time_seconds", "When the newest backup of a host was taken, in Unix time.", backups)
    }
}

fn unix(time: Timestamp) -> f64 {
    // Milliseconds are exact in a float until the year 287,396.
    std::time::Duration::try_from(time.duration_since(Timestamp::UNIX_EPOCH)).unwrap_or_default().as_millis() as f64
        / 1000.0
}

/// Writes labels with the three escapes of the text format.
fn written(labels: &Labels) -> String {
    let escaped = |text: &str| text.replace('\\', "\\\\").replace('\n', "\\n").replace('"', "\\\"");
    labels.iter().map(|(name, value)| format!("{name}=\"{}\"", escaped(value))).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::events::{Event, Kind};

    fn ended(second: i64, code: u8) -> State {
        let started = Kind::RunStarted {
            run: "01ARZ3NDEKTSV4RRFFQ69G5FAV".into(),
            version: "0.1.0".into(),
            playbook: "a \"b\".yml".into(),
            hosts: Vec::new(),
            check: false,
            command: "run".into(),
        };
        let arguments = ["run", "a.yml", "--job", "night"].map(str::to_owned).to_vec();
        let invoked = Kind::Invoked { arguments, folder: "/".into(), resumes: None, follows: None, number: None };
        let at = Timestamp::from_second(second).unwrap();
        let kinds = [started, invoked, Kind::RunEnded { code, untouched: Vec::new() }];
        let event = |(seq, kind): (u64, Kind)| Event { seq, at, elapsed: Duration::from_millis(seq * 250), kind };
        State::of(&(0..).zip(kinds).map(event).collect::<Vec<_>>())
    }

    #[test]
    fn the_last_run_and_the_last_success_are_shown() {
        let mut metrics = Metrics::default();
        metrics.run(&ended(2000, 2));
        metrics.run(&ended(1000, 0));
        metrics.backup("c1", "n1", Timestamp::from_second(500).unwrap());
        metrics.backup("c1", "n1", Timestamp::from_second(400).unwrap());
        let text = metrics.to_string();
        let mut refused = Metrics::default();
        refused.run(&ended(1000, 0));
        for job in ["night", "new"] {
            refused.failed_start(job, Timestamp::from_second(3000).unwrap());
        }
        assert_eq!(refused.to_string().matches("\"} 5\n").count(), 2, "{refused}");
        assert!(
            refused.to_string().contains("success_time_seconds{job=\"night\",playbook=\"a \\\"b\\\".yml\"} 1000.5"),
            "{refused}"
        );
        for line in [
            "quorate_run_exit_code{job=\"night\",playbook=\"a \\\"b\\\".yml\"} 2",
            "quorate_run_last_success_time_seconds{job=\"night\",playbook=\"a \\\"b\\\".yml\"} 1000.5",
            "quorate_run_duration_seconds{job=\"night\",playbook=\"a \\\"b\\\".yml\"} 0.5",
            "quorate_backup_time_seconds{cluster=\"c1\",host=\"n1\"} 500",
        ] {
            assert!(text.lines().any(|found| found == line), "{line}\n{text}");
        }
        assert!(text.ends_with('\n') && Metrics::default().to_string().is_empty());
    }
}
