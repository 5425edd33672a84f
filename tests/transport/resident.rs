//! A command that stays on a connection, and is given one task after the other.

use std::sync::Arc;
use std::time::Duration;

use quorate::transport::{ExecError, ExitStatus, Marks, Output, Resident, Session, Turn, Unanswered};

use super::fixture::{Home, LONG, command, text};
use super::server::{Host, Setup};

const CAPS: [usize; 2] = [1000, 1000];

fn marks(name: &str) -> Marks {
    Marks { begin: format!("{name}-begin\n"), end: format!("{name}-end ") }
}

async fn say(resident: &mut Resident, mark: &str, words: &str) -> Result<Output, Unanswered> {
    resident.ask(format!("{mark} {words}\n").as_bytes(), &marks(mark), CAPS, LONG).await
}

/// Returns the right to have a resident command: another command has run before.
fn turn(session: &Arc<dyn Session>) -> Turn {
    let residents = session.residents().unwrap();
    assert!(residents.turn("root").is_none(), "nothing has run yet");
    residents.allow_start("root");
    match residents.turn("root") {
        Some((turn, None)) => turn,
        _ => panic!("one may be begun"),
    }
}

#[tokio::test]
async fn answers_several_commands_over_one_channel() {
    let (host, session) = Home::new().session().await;
    let mut resident = Resident::begin(Arc::clone(&session), "stay".to_owned(), None);
    for number in 0..100 {
        let output = say(&mut resident, &format!("m{number}"), &format!("words {number}")).await.unwrap();
        let expected = format!("m{number}-begin\nwords {number}");
        assert_eq!((text(&output.stdout), text(&output.stderr)), (expected.as_str(), expected.as_str()));
        assert_eq!(output.status, ExitStatus::Code(7));
    }
    assert_eq!(host.commands(), ["stay"]);
}

#[tokio::test]
async fn output_over_the_limit_is_counted() {
    let (_host, session) = Home::new().session().await;
    let mut resident = Resident::begin(session, "stay".to_owned(), None);
    let words = "w".repeat(5000);
    let output = say(&mut resident, "m", &words).await.unwrap();
    assert_eq!((output.stdout.len(), output.stdout_dropped), (1000, 5000 + "m-begin\n".len() as u64 - 1000));
}

#[tokio::test]
async fn a_dead_resident_command_is_not_reused() {
    let (host, session) = Home::new().session().await;
    let turn = turn(&session);
    let mut resident = Resident::begin(Arc::clone(&session), "stay".to_owned(), None);
    assert!(matches!(say(&mut resident, "m", "die").await, Err(Unanswered::NotBegun)));
    turn.give_back(resident);
    let residents = session.residents().unwrap();
    assert!(matches!(residents.turn("root"), Some((_, None))));
    assert_eq!(host.commands().len(), 1);
}

#[tokio::test]
async fn a_silent_command_is_given_up_after_its_time_limit() {
    let (_host, session) = Home::new().session().await;
    let mut resident = Resident::begin(session, "hang".to_owned(), None);
    let answer = resident.ask(b"m words\n", &marks("m"), CAPS, Duration::from_millis(200)).await;
    assert!(matches!(answer, Err(Unanswered::Lost(ExecError::Deadline { .. }))));
}

#[tokio::test]
async fn a_lost_connection_leaves_the_outcome_unknown() {
    let (_host, session) = Home::new().session().await;
    let mut resident = Resident::begin(Arc::clone(&session), "hang".to_owned(), None);
    let closing = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        session.close().await;
    };
    let marks = marks("m");
    let (answer, ()) = tokio::join!(resident.ask(b"m words\n", &marks, CAPS, LONG), closing);
    assert!(matches!(answer, Err(Unanswered::Lost(ExecError::Lost { started: true, .. }))));
}

#[tokio::test]
async fn each_user_has_one_resident_command_and_others_do_not_wait() {
    let (_host, session) = Home::new().session().await;
    let turn = turn(&session);
    let residents = session.residents().unwrap();
    assert!(residents.turn("root").is_none());
    residents.allow_start("root");
    assert!(residents.turn("root").is_none());
    turn.give_back(Resident::begin(Arc::clone(&session), "stay".to_owned(), None));
    let Some((turn, Some(_))) = residents.turn("root") else { panic!("it waits") };
    turn.never_again();
    residents.allow_start("root");
    assert!(residents.turn("root").is_none());
}

#[tokio::test]
async fn a_caller_may_wait_briefly_for_a_busy_resident_command() {
    let (_host, session) = Home::new().session().await;
    let turn = turn(&session);
    let residents = session.residents().unwrap();
    let giving = async {
        tokio::task::yield_now().await;
        turn.give_back(Resident::begin(Arc::clone(&session), "stay".to_owned(), None));
    };
    let (turn, ()) = tokio::join!(residents.turn_soon("root"), giving);
    assert!(matches!(turn, Some((_, Some(_)))), "it was given back in time");
    assert!(residents.turn_soon("root").await.is_none(), "it stays at work");
    drop(turn);
    assert!(matches!(residents.turn_soon("root").await, Some((_, None))), "another may be begun");
}

#[tokio::test]
async fn a_new_user_replaces_an_idle_resident_command_only() {
    let (_host, session) = Home::new().session().await;
    let residents = session.residents().unwrap();
    let begin = |user: &str| {
        residents.allow_start(user);
        match residents.turn(user) {
            Some((_, Some(_))) => panic!("{user} has one"),
            turn => turn.map(|(turn, _)| turn),
        }
    };
    let stay = || Resident::begin(Arc::clone(&session), "stay".to_owned(), None);
    let (root, etcd) = (begin("root").unwrap(), begin("etcd").unwrap());
    assert!(begin("postgres").is_none(), "two are at work");
    root.give_back(stay());
    let postgres = begin("postgres").unwrap();
    assert!(begin("root").is_none(), "its place is taken");
    etcd.give_back(stay());
    postgres.give_back(stay());
    // A waiting command does not block itself.
    assert!(matches!(residents.turn("etcd"), Some((_, Some(_)))));
}

#[tokio::test]
async fn releases_its_session_if_the_host_allows_only_one() {
    let home = Home::new();
    let host = Host::start(Setup { sessions: 1, ..Setup::new(home.access()) }).await;
    home.trust(&[&host]);
    let session = home.connect(&home.target(&host)).await.unwrap();
    let turn = turn(&session);
    let mut resident = Resident::begin(Arc::clone(&session), "stay".to_owned(), None);
    say(&mut resident, "m", "words").await.unwrap();
    turn.give_back(resident);
    let output = session.exec(command("both")).await.unwrap();
    assert_eq!(output.status, ExitStatus::Code(3));
    let residents = session.residents().unwrap();
    residents.allow_start("root");
    assert!(residents.turn("root").is_none(), "the host gives too few sessions for one");
}
