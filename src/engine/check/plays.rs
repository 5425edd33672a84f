//! Finds the hosts of each play.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::engine::run::nodes::{as_text, texts_of};
use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::HostScope;
use crate::engine::run::store::Store;
use crate::inventory::{Limit, PatternError, Place, Problem, Source, UnknownNames, Warning};
use crate::playbook::{HostOrder, Play};

use super::before_play::BeforePlay;
use super::problems::with_help;
use super::variable_files::files_without_hosts;

/// Finds the hosts of each play.
pub(super) fn plan(run: &Run) -> Result<(Vec<Planned>, Vec<String>), Vec<Problem>> {
    let mut problems = Vec::new();
    let mut found = Vec::new();
    let mut plays = Vec::new();
    let limit = match &run.options.limit {
        Some(text) => match Limit::from_text(text, run.inventory(), &mut found) {
            Ok(limit) => limit,
            Err(error) => {
                let source = Source::new("<--limit>", text.as_str());
                return Err(vec![wrong_pattern(&Place::new(&source, 0, text.len()), &error)]);
            }
        },
        None => None,
    };
    for play in &run.playbook.plays {
        match plan_play(run, play, limit.as_ref(), &Store::default(), &mut found) {
            Ok(planned) => plays.push(planned),
            Err(_) if has_late_hosts(run, play) && !run.options.strict => plays.push(Planned {
                name: as_text(&play.name.as_ref().unwrap_or(&play.hosts).to_json()),
                skipped: Some("its hosts are known only when it starts".to_owned()),
                folder: folder_of(run, play),
                ..Planned::default()
            }),
            Err(problem) => problems.push(problem),
        }
    }
    if problems.is_empty() { Ok((plays, found.into_iter().map(warning_text).collect())) } else { Err(problems) }
}

/// Finds the hosts of a play again when it starts, with all that tasks have added and set.
pub(crate) fn hosts_again(run: &Run, play: &Play, store: &Store) -> Result<Planned, Problem> {
    let mut found = Vec::new();
    let limit = match Limit::from_text(run.options.limit.as_deref().unwrap_or_default(), run.inventory(), &mut found) {
        Ok(limit) => limit,
        Err(PatternError::NothingLeft { .. }) => Some(Limit::default()),
        Err(error) => return Err(Problem::new(&play.hosts.place, format!("--limit: {error}"))),
    };
    plan_play(run, play, limit.as_ref(), store, &mut found)
}

pub(crate) fn is_first(run: &Run, play: &Play) -> bool {
    run.playbook.plays.first().is_some_and(|first| std::ptr::eq(first, play))
}

/// Whether the tasks of earlier plays may change what the template in `hosts` gives. The hosts of a rolling play must be known before the run.
pub(crate) fn has_late_hosts(run: &Run, play: &Play) -> bool {
    let mut texts = Vec::new();
    texts_of(&play.hosts, &mut texts);
    if texts.is_empty() || play.rolling.is_some() || is_first(run, play) {
        return false;
    }
    let written = play.hosts.to_json().to_string();
    let used = play.directives.vars.iter().filter(|entry| written.contains(&entry.key));
    used.for_each(|entry| texts_of(&entry.value, &mut texts));
    texts.iter().any(|(text, _)| ["hostvars", "groups", "lookup", "query"].iter().any(|name| text.contains(name)))
}

fn plan_play(
    run: &Run,
    play: &Play,
    limit: Option<&Limit>,
    store: &Store,
    found: &mut Vec<Warning>,
) -> Result<Planned, Problem> {
    let mut early = Planned { folder: folder_of(run, play), ..Planned::default() };
    let mut templates = Vec::new();
    [&play.hosts]
        .into_iter()
        .chain(&play.name)
        .chain(&play.order_template)
        .for_each(|node| texts_of(node, &mut templates));
    if !templates.is_empty() {
        early.files = files_without_hosts(run, play, &early, store);
    }
    let before = BeforePlay::of(run, play, &early);
    let scope = HostScope { store, ..before.scope("") };
    let pattern = match run.templates.value(&play.hosts, &scope)? {
        Value::Array(parts) => parts.iter().map(as_text).collect::<Vec<_>>().join(","),
        one @ (Value::String(_) | Value::Number(_)) => as_text(&one),
        other => return Err(Problem::new(&play.hosts.place, format!("`hosts` must be a pattern, not {other}"))),
    };
    let mut unmatched = Vec::new();
    let selected = run.inventory().select(&pattern, limit, UnknownNames::Warn, &mut unmatched);
    let selected = selected.map_err(|error| wrong_pattern(&play.hosts.place, &error))?;
    let mismatch = unmatched.first().map(|warning| Problem::new(&play.hosts.place, &warning.message));
    let unknown = if unmatched.is_empty() { None } else { unknown_name(run, &pattern, &play.hosts.place) };
    found.extend(match (&unknown, unmatched.as_slice()) {
        (Some(problem), [_]) => vec![Warning { message: with_help(problem), place: None }],
        _ => {
            unmatched.into_iter().map(|warning| Warning { place: Some(play.hosts.place.clone()), ..warning }).collect()
        }
    });
    let mut hosts: Vec<String> = selected.into_iter().map(ToOwned::to_owned).collect();
    order(&mut hosts, order_of(play, &scope)?);
    let name = play.name.as_ref().and_then(|node| run.templates.value(node, &scope).ok());
    let name = name.filter(|value| !value.is_null() && value != "").map(|value| as_text(&value));
    let skipped = hosts.is_empty().then(|| match limit {
        Some(_) => format!("no host of `{pattern}` is within --limit"),
        None => format!("`{pattern}` matches no host"),
    });
    let without_hosts = skipped.as_ref().map(|why| unknown.unwrap_or_else(|| Problem::new(&play.hosts.place, why)));
    let folder = early.folder.clone();
    Ok(Planned { name: name.unwrap_or(pattern), hosts, skipped, without_hosts, mismatch, folder, ..Planned::default() })
}

fn order_of(play: &Play, scope: &HostScope<'_>) -> Result<HostOrder, Problem> {
    let Some(node) = &play.order_template else { return Ok(play.order) };
    let value = scope.run.templates.value(node, scope)?;
    let named = HostOrder::NAMES.into_iter().find(|(name, _)| value == *name).map(|(_, order)| order);
    named.or(value.is_null().then_some(play.order)).ok_or_else(|| {
        let known = HostOrder::NAMES.map(|(name, _)| name).join(", ");
        Problem::new(&node.place, format!("unknown `order`: {value}")).help(format!("known values are {known}"))
    })
}

/// Returns the first name in a pattern that is neither a host nor a group.
fn unknown_name(run: &Run, pattern: &str, place: &Place) -> Option<Problem> {
    let error = run.inventory().select(pattern, None, UnknownNames::Refuse, &mut Vec::new()).err()?;
    Some(wrong_pattern(place, &error))
}

/// Returns what is wrong with the pattern at a place. The caret is under an unknown name, unless a template gives that name.
fn wrong_pattern(place: &Place, error: &PatternError) -> Problem {
    let PatternError::Unknown { name, nearest } = error else { return Problem::new(place, error.to_string()) };
    let message = PatternError::Unknown { name: name.clone(), nearest: None }.to_string();
    let help = match nearest {
        Some(nearest) => format!("did you mean `{nearest}`?"),
        None => "`quorate inventory --graph` shows the hosts and groups".to_owned(),
    };
    Problem::new(&place_of(name, place).unwrap_or_else(|| place.clone()), message).help(help)
}

/// Finds a name as a whole word within a place.
fn place_of(name: &str, within: &Place) -> Option<Place> {
    let text = within.source.text.get(within.start..within.end)?;
    let is_of_name = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '.');
    let (at, _) = text.match_indices(name).find(|(at, _)| {
        let (before, after) = (text.get(..*at).unwrap_or_default(), text.get(at + name.len()..).unwrap_or_default());
        !before.ends_with(is_of_name) && !after.starts_with(is_of_name)
    })?;
    Some(Place::new(&within.source, within.start + at, within.start + at + name.len()))
}

/// Returns the folder of the playbook that contains a play. One that comes with the program has none.
fn folder_of(run: &Run, play: &Play) -> PathBuf {
    let file = &play.place.source.name;
    match file.parent() {
        Some(parent) if *file != run.options.playbook && file.is_file() => Path::new(".").join(parent),
        _ => run.options.playbook_dir(),
    }
}

fn order(hosts: &mut [String], order: HostOrder) {
    match order {
        HostOrder::Inventory => {}
        HostOrder::ReverseInventory => hosts.reverse(),
        HostOrder::Sorted => hosts.sort_unstable(),
        HostOrder::ReverseSorted => hosts.sort_unstable_by(|a, b| b.cmp(a)),
        HostOrder::Shuffle => {
            use std::hash::{BuildHasher as _, RandomState};
            // A hash with a fresh random key puts the names in random order.
            let chance = RandomState::new();
            hosts.sort_by_cached_key(|host| chance.hash_one(host));
        }
    }
}

fn warning_text(warning: Warning) -> String {
    match warning.place {
        Some(place) => format!("{place}: {}", warning.message),
        None => warning.message,
    }
}
