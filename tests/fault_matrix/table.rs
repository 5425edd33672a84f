//! The table of cells, read from `cells/`: which fault hits an upgrade of three members behind a bastion, when, and the expected result.

use std::collections::BTreeSet;

use quorate_lab::runs::{Behaviour, NEW, OLD};

use serde::Deserialize;

/// The table itself, as people read and edit it, grouped by what fails.
const TABLES: [(&str, &str); 3] = [
    ("control", include_str!("cells/control.toml")),
    ("hosts", include_str!("cells/hosts.toml")),
    ("cluster", include_str!("cells/cluster.toml")),
];

/// One row: one fault at some steps, all with the same expected result. Each step with each pair is a cell.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Row {
    /// The fault's number in the matrix, `F01`.
    id: String,
    /// A letter for a further circumstance, which `extra` describes.
    letter: Option<String>,
    /// The fault in words.
    fault: String,
    /// A further circumstance, in words.
    extra: Option<String>,
    /// When the fault occurs; stop, swap, start and gate are those of the first member.
    steps: Vec<Step>,
    /// The old and the new version, `3.5.35-3.6.16`; the default is from 2.0.5 to 2.1.1.
    #[serde(default)]
    pairs: Vec<String>,
    /// How the fault is injected.
    inject: Inject,
    /// How many seconds the fault lasts, if not until the run has ended.
    lasts: Option<u64>,
    /// How the run ends: an exit code from `quorate --help`, or "killed".
    exit: Exit,
    /// How many members may run the new version when the run, and what it started on a host, have ended.
    new: Vec<usize>,
    /// How many members do not serve at that point.
    #[serde(default)]
    down: usize,
    /// Text that the run must print.
    #[serde(default)]
    says: Vec<String>,
    /// Exit code of the first `quorate resume` once the fault is gone. A second one then does nothing, and has the same exit code.
    resume: i32,
    /// The steps that belong to the short selection, with the first pair.
    #[serde(default)]
    short: Vec<Step>,
    /// Why the row differs from the matrix, if it does.
    why: Option<String>,
}

/// One cell: one fault at one step of an upgrade between one pair of versions.
#[derive(Clone, Debug)]
pub(crate) struct Cell {
    /// Fault and step as in the matrix, `F01.S08`, followed by a letter for a further circumstance, and by `@3.6` for a pair other than the first.
    pub(crate) id: String,
    /// The old and the new version.
    pub(crate) pair: Pair,
    /// The fault in words.
    pub(crate) fault: String,
    /// When the fault occurs.
    pub(crate) step: Step,
    /// How the fault is injected.
    pub(crate) inject: Inject,
    /// A further circumstance, in words.
    pub(crate) extra: Option<String>,
    /// How many seconds the fault lasts, if not until the run has ended.
    pub(crate) lasts: Option<u64>,
    /// How the run ends.
    pub(crate) exit: Exit,
    /// How many members may run the new version when the run, and what it started, have ended.
    pub(crate) new: Vec<usize>,
    /// How many members do not serve at that point.
    pub(crate) down: usize,
    /// Text that the run must print, in its events or on standard error.
    pub(crate) says: Vec<String>,
    /// Exit code of the first `quorate resume` once the fault is gone; a second one does nothing.
    pub(crate) resume: i32,
    /// Whether the cell belongs to the short selection.
    pub(crate) short: bool,
    /// Why the cell differs from the matrix, if it does.
    pub(crate) why: Option<String>,
}

/// Two versions: a lab starts with the old one, and is upgraded to the new one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pair {
    pub(crate) old: String,
    pub(crate) new: String,
}

impl Pair {
    /// Returns the pair of a row that names none.
    pub(crate) fn first() -> Self {
        Self { old: OLD.to_owned(), new: NEW.to_owned() }
    }

    /// Parses a pair as a row has it: `3.5.35-3.6.16`.
    fn of(text: &str) -> Self {
        let (old, new) = text.split_once('-').unwrap_or_else(|| panic!("{text} is no pair of versions"));
        Self { old: old.to_owned(), new: new.to_owned() }
    }

    /// Returns the new version's minor.
    pub(crate) fn minor(&self) -> &str {
        self.new.rsplit_once('.').map_or(&self.new, |(minor, _)| minor)
    }

    /// Returns whether the members speak only v3.
    pub(crate) fn is_v3(&self) -> bool {
        !self.old.starts_with("2.")
    }
}

impl Row {
    fn cells(self) -> Vec<Cell> {
        let mut pairs: Vec<Pair> = self.pairs.iter().map(|pair| Pair::of(pair)).collect();
        if pairs.is_empty() {
            pairs.push(Pair::first());
        }
        let all = pairs.iter().flat_map(|pair| self.steps.iter().map(move |step| (pair, *step)));
        all.map(|(pair, step)| self.cell(pair, step)).collect()
    }

    fn cell(&self, pair: &Pair, step: Step) -> Cell {
        let row = self.clone();
        let is_first = *pair == Pair::first();
        let pair_of = if is_first { String::new() } else { format!("@{}", pair.minor()) };
        Cell {
            id: format!("{}.S{:02}{}{pair_of}", row.id, step.number(), row.letter.as_deref().unwrap_or_default()),
            pair: pair.clone(),
            fault: row.fault,
            step,
            inject: row.inject,
            extra: row.extra,
            lasts: row.lasts,
            exit: row.exit,
            new: row.new,
            down: row.down,
            says: row.says,
            resume: row.resume,
            short: is_first && row.short.contains(&step),
            why: row.why,
        }
    }
}

/// How a run ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub(crate) enum Exit {
    /// With this exit code.
    Code(i32),
    /// By SIGKILL, without a message: `"killed"`.
    Killed(Killed),
}

/// The word for a killed run in the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(crate) enum Killed {
    /// By SIGKILL.
    #[serde(rename = "killed")]
    Killed,
}

impl Exit {
    /// Returns the exit code as in the process's status: none after a signal.
    pub(crate) fn code(self) -> Option<i32> {
        match self {
            Self::Code(code) => Some(code),
            Self::Killed(_) => None,
        }
    }
}

/// The step that an upgrade has reached, named as in the matrix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Step {
    /// The run has started and written its first event.
    Connect,
    /// All locks are taken.
    Lock,
    /// The preflight task has started.
    Preflight,
    /// The first binary is being sent.
    Upload,
    /// The first host has its binary and has hashed it; staging continues on the others.
    Checksum,
    /// The first backup has started.
    Backup,
    /// The guard has chosen the first member, depending on which one leads.
    Leader,
    /// The first member is being stopped.
    Stop,
    /// The first member is stopped, and its files are being swapped.
    Swap,
    /// The new program is being started.
    Start,
    /// The first member answers on its own host, and the run waits for it.
    Gate,
    /// The first member is done.
    Record,
    /// The last member is done, and the run waits for the cluster.
    Finalise,
}

impl Step {
    /// Returns the step's number in the matrix.
    pub(crate) fn number(self) -> usize {
        self as usize + 1
    }

    /// Returns whether the step is part of the transaction on the host.
    pub(crate) fn in_transaction(self) -> bool {
        (Self::Stop..=Self::Gate).contains(&self)
    }
}

/// How a fault is injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Inject {
    /// SIGKILL to the run.
    Kill,
    /// The kernel kills the run, because its control group has no memory left.
    OutOfMemory,
    /// SIGKILL to the run, and only half of its journal's last record is on the disk.
    TornJournal,
    /// SIGTERM to the run.
    Terminate,
    /// SIGINT to the run.
    Interrupt,
    /// SIGINT to the run, and a second one when the run has reported that it stops.
    InterruptTwice,
    /// SIGHUP to the run.
    HangUp,
    /// The disk that holds the runs has no free block.
    ControlDiskFull,
    /// SIGKILL to the run, and then a run from another machine.
    LockLeft,
    /// The first member's host loses power and gets it back.
    PowerCut,
    /// The first member's host reboots on command.
    Reboot,
    /// TCP between the first member's host and the bastion is answered with resets.
    Reset,
    /// Nothing gets through between the host and the bastion.
    Blackhole,
    /// Between the host and the bastion, one packet in ten is lost, and so is everything above 1 Mbit/s.
    Slow,
    /// Everything that the host sends is lost.
    HalfOpen,
    /// The bastion loses power and gets it back when the fault ends.
    BastionDies,
    /// sshd on the first member's host is stopped, and its sessions end.
    SshdRefuses,
    /// sudo no longer permits the user anything on the first member's host.
    SudoRefuses,
    /// The first member's data disk has no free block.
    DataDiskFull,
    /// The system disk of the first member's host has no free block.
    SystemDiskFull,
    /// The system disk of the first member's host has no free inode.
    NoInodes,
    /// The first member's data disk has 40 MiB left.
    DataDiskLow,
    /// The first member's host reports hardly any free memory.
    LittleMemory,
    /// No program can be executed from the programs' folder on the first member's host.
    NoExec,
    /// The system disk of the first member's host accepts no more writes.
    SystemReadOnly,
    /// The first member's data disk has a drive error, and accepts no more writes.
    DataReadOnly,
    /// One byte of the new program changes on the host during the upload.
    UploadSpoiled,
    /// One byte of the staged new program changes.
    StagedSpoiled,
    /// The first member's host has new host keys, and open connections to it break.
    HostKey,
    /// A new program that exits at once.
    Exits,
    /// A new program that exits again and again.
    CrashLoops,
    /// A new program that serves clients but never joins the cluster.
    NeverJoins,
    /// A new program that serves clients for three seconds and exits, again and again.
    ServesAndEnds,
    /// A new program that serves clients with another member's answers.
    AnswersForAnother,
    /// A new program for another kind of machine.
    OtherMachine,
    /// A new program that reports a version other than the requested one.
    Mislabelled,
    /// Another member answers the requests to the first one.
    AnotherAnswers,
    /// systemd starts the unit only once an hour.
    StartLimit,
    /// The next command that the run calls on the first member's host does not end.
    AskedHangs,
    /// The next command that the run calls on the first member's host prints more than can be kept.
    EndlessOutput,
    /// `sha256sum` on the first member's host also prints control codes for terminals and a password prompt.
    HostileWords,
    /// The unit does not stop when it should, until systemd kills it.
    StopIgnored,
    /// The unit is masked.
    Masked,
    /// The unit is changed to start etcd on another data directory.
    OtherData,
    /// A drop-in that makes the unit start etcd on another data directory is added, and systemd reads it.
    OtherDropIn,
    /// systemd gets a variable that makes the unit start etcd on another write-ahead log.
    OtherVariable,
    /// etcd's program is replaced by another one, which works as well.
    OtherProgram,
    /// The unit is restarted through systemd.
    Restarted,
    /// The first member is frozen.
    StandsStill,
    /// The first member is killed, once.
    MemberKilled,
    /// A fourth member is added to the cluster, but does not exist.
    MemberAdded,
    /// A member other than the current one is stopped.
    OtherDown,
    /// The leader is frozen, so that another one is elected.
    LeaderStands,
    /// An alarm is raised for lack of space.
    NoSpaceAlarm,
    /// An alarm is raised for damaged data.
    CorruptAlarm,
    /// All members except the current one are stopped.
    QuorumGone,
    /// Another member's host is scheduled to reboot in ten minutes, before the run has to be over.
    RebootScheduled,
    /// The clock of the first member's host is an hour ahead.
    ClockAhead,
    /// The first member's data directory becomes empty.
    EmptyData,
    /// A second run starts, from another machine.
    SecondRun,
}

impl Inject {
    /// Returns the test program that is rolled out in place of the new one, if there is one.
    pub(crate) fn program(self) -> Option<Behaviour> {
        match self {
            Self::Exits => Some(Behaviour::Exits),
            Self::CrashLoops => Some(Behaviour::CrashLoops),
            Self::NeverJoins => Some(Behaviour::NeverJoins),
            Self::AnswersForAnother => Some(Behaviour::AnswersForAnother),
            Self::ServesAndEnds => Some(Behaviour::ServesAndEnds),
            Self::OtherMachine => Some(Behaviour::OtherMachine),
            Self::Mislabelled => Some(Behaviour::Mislabelled),
            _ => None,
        }
    }
}

/// Faults of the matrix that no cell covers: the fault, and the file with its tests.
pub(crate) const ELSEWHERE: [(&str, &str, &str); 6] = [
    ("F12", "names fail or change; hosts of a lab have none", "src/hosts/transport/ssh/addresses.rs"),
    ("F24", "a host key that is not known", "tests/fault_scenarios/host_keys.rs"),
    ("F27", "a backup with a byte that is another one", "src/modules/etcd/restore/archive.rs"),
    ("F43", "a certificate that is over or ends soon", "tests/roll/secured.rs"),
    ("F52", "a way that leaves out a minor, leads down or is known to be bad", "src/modules/etcd_rules/hop.rs"),
    ("F55", "the end of a maintenance transaction", "tests/engine/until.rs"),
];

/// Steps of a fault that have no cell of their own: the fault, the steps, and why.
pub(crate) const NO_CELL: [(&str, &[Step], &str); 7] = [
    ("F17", &[Step::Preflight], "backups are made on the disk of the binaries, which is full in F18.S03"),
    ("F28", &[Step::Checksum, Step::Start], "the preflight refuses the program, so none is sent: F28.S03"),
    ("F29", &[Step::Start, Step::Gate], "the program is refused as it is staged, so none is started: F29.S05"),
    ("F30", &[Step::Preflight], "what is known of a program before its start is its options: `tests/roll/options.rs`"),
    ("F36", &[Step::Stop], "ours is being stopped by then: F37.S08"),
    (
        "F37",
        &[Step::Preflight, Step::Upload, Step::Checksum, Step::Backup, Step::Leader],
        "ours is not down yet: F36 at the same steps",
    ),
    ("F49", &[Step::Start, Step::Gate], "the unit is like that from before the run on: F49.S08"),
];

#[derive(Deserialize)]
struct Table {
    row: Vec<Row>,
}

fn rows() -> Vec<Row> {
    let read = |(name, text): (&str, &str)| {
        toml::from_str::<Table>(text)
            .unwrap_or_else(|error| panic!("tests/fault_matrix/cells/{name}.toml: {error}"))
            .row
    };
    TABLES.into_iter().flat_map(read).collect()
}

/// Returns all cells in the order of the table, grouped by pair, since each pair needs its own lab.
pub(crate) fn cells() -> Vec<Cell> {
    let mut cells: Vec<Cell> = rows().into_iter().flat_map(Row::cells).collect();
    cells.sort_by_key(|cell| cell.pair != Pair::first());
    cells
}

#[test]
fn the_table_of_cells_is_consistent() {
    for row in rows() {
        let number = row.id.strip_prefix('F').is_some_and(|number| number.len() == 2 && number.parse::<u8>().is_ok());
        assert!(number, "{} is no fault of the matrix", row.id);
        assert_eq!(row.letter.is_some(), row.extra.is_some(), "{}: a further circumstance has a letter", row.id);
        assert!(row.short.iter().all(|step| row.steps.contains(step)), "{}: short, and no step of it", row.id);
    }
    let cells = cells();
    let ids: BTreeSet<&str> = cells.iter().map(|cell| cell.id.as_str()).collect();
    assert_eq!(ids.len(), cells.len(), "an id is there twice");
    for cell in &cells {
        assert!(!cell.new.is_empty() && cell.new.iter().all(|new| *new <= 3), "{}", cell.id);
        // The upgrade to 3.6 has a round of restarts before the hop, with locks and binaries as elsewhere. The steps of the hop itself are recognised
        // by its version.
        let before = matches!(cell.step, Step::Preflight | Step::Upload | Step::Backup);
        let of_the_hop = before || cell.step >= Step::Leader;
        assert!(cell.pair == Pair::first() || of_the_hop, "{}", cell.id);
        // The test programs report the version of the first pair.
        let program = cell.inject.program().is_some();
        assert!(!program || cell.pair == Pair::first(), "{}", cell.id);
    }
    assert!(cells.iter().filter(|cell| cell.short).count() >= 4, "the short selection is too short to say anything");
    // Each of the 55 faults of the matrix has a cell, or a test of another kind.
    for number in 1..=55 {
        let id = format!("F{number:02}");
        let cell = cells.iter().any(|cell| cell.id.starts_with(&id));
        let elsewhere = ELSEWHERE.iter().find(|(fault, _, _)| *fault == id);
        assert!(cell != elsewhere.is_some(), "{id}: a cell, or a test elsewhere");
    }
    for (id, _, file) in ELSEWHERE {
        assert!(std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(file).is_file(), "{id}: {file} is gone");
    }
    // The promise holds whatever kills the control machine or the host, at each step of the transaction.
    for fault in ["F01", "F04", "F05", "F15"] {
        for step in ["S08", "S09", "S10", "S11"] {
            assert!(ids.contains(format!("{fault}.{step}").as_str()), "{fault}.{step} is missing");
        }
    }
}
