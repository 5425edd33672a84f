//! Random playbooks on simulated hosts: whatever stops members, in whatever form, two members of a cluster are never down at once.

use std::fmt::Write as _;
use std::time::Duration;

use futures_util::future::join_all;
use proptest::strategy::{Strategy, ValueTree as _};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::cluster::{Cluster, MEMBERS};

/// The number of playbooks that are tried, in parallel: nearly all of their time is waiting.
const TRIED: usize = 60;

/// Tasks as people write them.
const TASKS: [&str; 21] = [
    "- {command: look}",
    "- {shell: 'sync; reboot -f'}",
    "- {shell: 'pkill etcd; start'}",
    "- {shell: 'true && shutdown -r +1'}",
    "- {shell: '(sleep 3; reboot) &'}",
    "- {shell: '(sleep 3; systemctl restart etcd) &'}",
    "- {command: reboot-by-a-program}",
    "- {service: {name: etcd, state: restarted}, delegate_to: m1}",
    "- {service: {name: etcd, state: restarted}}",
    "- {command: systemctl restart etcd}",
    "- {command: renew}",
    "- {shell: 'true; renew', register: r, ignore_errors: true}",
    "- {command: renew, throttle: 2}",
    "- {command: look, notify: restart}",
    "- {service: {name: etcd, state: restarted}, when: inventory_hostname != 'm2'}",
    "- {service: {name: etcd, state: restarted}, run_once: true, delegate_to: '{{ item }}', loop: [m1, m2, m3]}",
    "- {command: renew, loop: [1, 2]}",
    "- {service: {name: etcd, state: stopped}}\n  - {command: look}\n  - {service: {name: etcd, state: started}}",
    "- {command: stop-by-a-script}\n  - {command: look}\n  - {command: start-by-a-script}",
    "- {block: [{service: {name: etcd, state: stopped}}, {fail: }], rescue: [{command: look}], always: [{service: {name: etcd, state: started}}]}",
    "- {command: stop-by-a-script, notify: start}\n  - {command: look, run_once: true}\n  - {meta: flush_handlers}",
];
/// A task that leaves a member stopped.
const LEAVES: &str = "- {service: {name: etcd, state: stopped}}";

#[derive(Clone, Debug)]
struct Tried {
    described: bool,
    tasks: Vec<usize>,
    leaves: bool,
    /// These three are explained in `World`.
    contained: bool,
    meddles: bool,
    silent: bool,
    forks: usize,
    serial: usize,
}

impl Tried {
    fn playbook(&self) -> String {
        let mut text = format!("- hosts: g\n  serial: {}\n  tasks:\n", self.serial);
        for task in &self.tasks {
            writeln!(text, "  {}", TASKS.get(*task).unwrap()).unwrap();
        }
        if self.leaves {
            writeln!(text, "  {LEAVES}").unwrap();
        }
        text + "  handlers:\n  - {name: restart, service: {name: etcd, state: restarted}}\n  - {name: start, command: start-by-a-script}\n"
    }

    /// Runs the playbook. Returns the exit code, and the cluster as it was left.
    async fn run(&self) -> (u8, Cluster) {
        let cluster = Cluster::new();
        {
            let mut world = cluster.world();
            (world.described, world.contained) = (self.described, self.contained);
            (world.meddles, world.silent) = (self.meddles, self.silent);
        }
        let code = cluster.play(&self.playbook(), |options| options.forks = self.forks).await;
        (code, cluster)
    }
}

#[tokio::test]
async fn a_check_run_ends_as_a_run_would_if_a_member_outside_the_play_is_down() {
    let (cluster, playbook) =
        (Cluster::new(), "- hosts: m1\n  tasks:\n  - {service: {name: etcd, state: restarted}}\n");
    let check = async || cluster.play(playbook, |options| options.check = true).await;
    assert_eq!(check().await, 0);
    cluster.of("m3", |member| member.up = false);
    assert_eq!((check().await, cluster.play(playbook, |_| {}).await), (3, 3));
    assert!(cluster.of("m1", |member| member.up));
}

#[tokio::test]
async fn check_mode_false_stops_no_member_in_a_check_run() {
    // The simulated program reboots its host, which no gate can undo.
    let tasks = TASKS.iter().filter(|task| !task.contains("reboot-by-a-program"));
    let tried =
        tasks.flat_map(|task| [false, true].map(|described| (task, described))).map(async |(task, described)| {
            let cluster = Cluster::new();
            cluster.world().described = described;
            let tried = Tried {
                described,
                tasks: vec![],
                leaves: false,
                contained: false,
                meddles: false,
                silent: false,
                forks: 5,
                serial: 0,
            };
            let playbook =
                tried.playbook().replace("  tasks:\n", &format!("  check_mode: false\n  tasks:\n  {task}\n"));
            let code = cluster.play(&playbook, |options| options.check = true).await;
            let members = MEMBERS.map(|host| cluster.of(host, |member| (member.up, member.stops, member.scheduled)));
            assert_eq!(members, [(true, 0, None); 3], "{code} {playbook}");
            // A stop that the text does not show is held at its gate, and the run says so.
            assert!(
                code != 0 || !["renew", "stop-by-a-script"].iter().any(|hidden| task.contains(hidden)),
                "{playbook}"
            );
        });
    join_all(tried).await;
}

#[tokio::test]
async fn a_broken_member_goes_first_however_few_hosts_work_at_a_time() {
    for described in [false, true] {
        for (serial, throttle, forks) in [(0, 0, 5), (1, 0, 5), (2, 0, 5), (0, 1, 5), (0, 0, 2)] {
            for task in ["service: {name: etcd, state: restarted}", "command: renew"] {
                let cluster = Cluster::new();
                cluster.world().described = described;
                cluster.of("m3", |member| member.up = false);
                let playbook =
                    format!("- hosts: g\n  serial: {serial}\n  tasks:\n  - {{{task}, throttle: {throttle}}}\n");
                let code = cluster.play(&playbook, |options| options.forks = forks).await;
                let members = MEMBERS.map(|host| cluster.of(host, |member| (member.up, member.stops)));
                assert_eq!((code, members), (0, [(true, 1), (true, 1), (true, 0)]), "{described} {forks} {playbook}");
                assert_eq!(cluster.world().most_down, 1);
            }
        }
    }
}

#[tokio::test]
async fn healthy_members_wait_for_a_slow_task_that_mends_a_broken_one() {
    let cluster = Cluster::new();
    cluster.of("m3", |member| member.up = false);
    let task = "{command: \"{{ 'start-slowly' if inventory_hostname == 'm3' else 'renew' }}\"}";
    assert_eq!(stops_by(&cluster, task).await, (0, [1, 1, 0]));
    assert_eq!(cluster.world().most_down, 1);
}

#[tokio::test]
async fn a_program_that_only_reads_needs_no_gate_and_no_look_for_later_stops() {
    for (task, gates) in [
        ("{command: cat /proc/loadavg}", 0),
        ("{shell: ls /srv | wc -l}", 0),
        ("{raw: uptime}", 0),
        ("{command: look}", 3),
        ("{command: cat /proc/loadavg, environment: {PATH: /opt/tools}}", 3),
        ("{shell: ls /srv, args: {executable: /opt/tools/shell}}", 3),
    ] {
        let cluster = Cluster::new();
        assert_eq!(cluster.play(&format!("- hosts: g\n  tasks:\n  - {task}\n"), |_| {}).await, 0, "{task}");
        assert_eq!(cluster.world().gates, gates, "{task}");
        let asked = cluster.world().members.values().filter(|member| member.looks > 0).count();
        assert_eq!(asked, gates, "{task}");
    }
    for (task, gates) in [("{command: sync}", 3), ("{command: /bin/sync}", 0)] {
        let cluster = Cluster::new();
        cluster.world().shadows = true;
        assert_eq!(cluster.play(&format!("- hosts: g\n  tasks:\n  - {task}\n"), |_| {}).await, 0, "{task}");
        assert_eq!(cluster.world().gates, gates, "{task}");
    }
}

#[tokio::test]
async fn whatever_a_playbook_does_one_member_is_down_at_a_time() {
    one_is_down_at_a_time(false).await;
}

#[tokio::test]
async fn whatever_a_playbook_does_one_member_of_a_described_cluster_is_down_at_a_time() {
    one_is_down_at_a_time(true).await;
}

/// Runs one task on the members, and returns the exit code with how often each has stopped.
async fn stops_by(cluster: &Cluster, task: &str) -> (u8, [usize; 3]) {
    let code = cluster.play(&format!("- hosts: m*\n  tasks:\n  - {task}\n"), |_| {}).await;
    (code, MEMBERS.map(|host| cluster.of(host, |member| member.stops)))
}

#[tokio::test]
async fn a_task_without_a_gate_is_refused_unless_the_guard_is_disabled() {
    let cluster = Cluster::new();
    cluster.world().full = true;
    assert_eq!(stops_by(&cluster, "{command: renew}").await, (3, [0; 3]));
    assert_eq!(stops_by(&cluster, "{command: uptime}").await, (0, [0; 3]));
    assert_eq!(stops_by(&cluster, "{command: renew, vars: {quorate_guard: none}}").await, (0, [1; 3]));
}

#[tokio::test]
async fn a_stop_past_the_gate_halts_the_run_whatever_the_task_ignores() {
    let task = "{command: kill-by-a-program, ignore_errors: true}\n  - {command: renew}";
    assert_eq!(stops_by(&Cluster::new(), task).await, (12, [1; 3]));
    let task = "{command: kill-by-a-program, ignore_errors: true, throttle: 1}";
    assert_eq!(stops_by(&Cluster::new(), task).await, (2, [1, 0, 0]));
}

#[tokio::test]
async fn a_shutdown_is_part_of_its_task_or_keeps_its_time_and_a_gate() {
    let cluster = Cluster::new();
    assert_eq!(stops_by(&cluster, "{shell: 'true && shutdown -r +1'}").await, (0, [1; 3]));
    assert_eq!(stops_by(&cluster, "{shell: 'true && shutdown -r +60'}").await, (0, [1; 3]));
    let left = MEMBERS.map(|host| cluster.of(host, |member| (member.boots, member.scheduled, member.stays)));
    assert_eq!(left, [(1, Some(3600), 4200); 3]);
}

#[tokio::test]
async fn a_later_shutdown_that_no_gate_holds_has_its_own_exit_code() {
    let cluster = Cluster::new();
    cluster.world().described = true;
    cluster.world().contained = true;
    assert_eq!(stops_by(&cluster, "{shell: 'true && shutdown -r +60'}").await, (15, [0; 3]));
}

#[tokio::test]
async fn the_wait_for_a_turn_does_not_count_against_a_time_limit() {
    let cluster = Cluster::new();
    cluster.world().silent = true;
    assert_eq!(stops_by(&cluster, "{service: {name: etcd, state: restarted}, timeout: 6}").await.0, 0);
}

#[tokio::test]
async fn a_refusal_does_not_hide_a_member_that_the_run_has_left_down() {
    let task = "{service: {name: etcd, state: stopped}, run_once: true, delegate_to: '{{ item }}', loop: [m1, m2]}";
    assert_eq!(stops_by(&Cluster::new(), task).await, (11, [1, 0, 0]));
}

async fn one_is_down_at_a_time(described: bool) {
    let seed = TestRng::from_seed(RngAlgorithm::ChaCha, &[7; 32]);
    let mut runner = TestRunner::new_with_rng(Config::default(), seed);
    let tasks = proptest::collection::vec(0..TASKS.len(), 1..5);
    // A described guard waits for half a minute before it refuses, so no member stays down there.
    let leaves = if described { 0.0 } else { 0.2 };
    let any = (tasks, proptest::bool::weighted(leaves), 1..6_usize, 0..4_usize, 0..6_u8);
    let any = any.prop_map(|(tasks, leaves, forks, serial, trouble)| {
        // Another program's restart would start a member that is to stay down.
        let (contained, meddles, silent) = (trouble == 0, trouble == 1 && !leaves, trouble == 2);
        Tried { described, tasks, leaves, contained, meddles, silent, forks, serial }
    });
    let tried: Vec<Tried> = (0..TRIED).map(|_| any.new_tree(&mut runner).unwrap().current()).collect();
    let ends = join_all(tried.iter().map(|tried| async move {
        let ended = tokio::time::timeout(Duration::from_secs(120), tried.run()).await;
        assert!(ended.is_ok(), "the run does not end: {tried:?}\n{}", tried.playbook());
        ended.unwrap()
    }));
    for (tried, (code, cluster)) in tried.iter().zip(ends.await) {
        let (world, text) = (cluster.world(), format!("{tried:?}\n{}", tried.playbook()));
        assert!(world.most_down <= 1, "two members were down at once: {world:?}\n{text}");
        if tried.contained && !described {
            // The members cannot be asked: a stop is refused, or ends the run if nothing showed it before.
            let stopped = world.members.values().filter(|member| member.stops > 0).count();
            assert!(stopped <= 1 && (code != 0 || stopped == 0), "exit {code}: {world:?}\n{text}");
            continue;
        }
        let up = world.members.values().filter(|member| member.up).count();
        // A handler that was notified restarts the member at the end.
        let leaves =
            tried.leaves && !tried.tasks.iter().any(|task| TASKS.get(*task).unwrap().contains("notify: restart"));
        let wanted = if leaves { (11, 2) } else { (0, 3) };
        assert_eq!((code, up), wanted, "{world:?}\n{text}");
        assert!(world.members.values().all(|member| member.gate.is_none()), "{world:?}\n{text}");
    }
}
