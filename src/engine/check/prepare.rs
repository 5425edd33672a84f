//! Runs all static checks, in order.

use crate::engine::run::options::Options;
use crate::engine::run::prepared::Run;
use crate::inventory::{Inventory, Problem};
use crate::playbook::Playbook;

use super::before_play::BeforePlay;
use super::guards::{guards_of, misplaced_guards};
use super::problems::{Findings, with_help};
use super::rule::Rule;
use super::sites::Sites;
use super::variable_files::{locked_files, read_vars_files};
use super::{beside, exempt, gathering, local_files, names, plays, routes, tasks, unreachable};

/// Checks everything, whatever else is wrong, so that all problems are reported at once.
pub(crate) fn checked(playbook: Playbook, inventory: Inventory, options: Options) -> Result<Run, Vec<Problem>> {
    let (guards, of_guards) = guards_of(&options, &inventory);
    let mut run = Run::unchecked(playbook, inventory, options, guards);
    let mut findings = Findings { problems: run.playbook.faults.clone(), ..Findings::default() };
    findings.problems.extend(of_guards);
    findings.append(tasks::without_hosts(&run));
    if let Err(problems) = find_hosts(&mut run) {
        // Without the hosts of the plays, the other checks would miss variables and facts.
        findings.problems.extend(problems);
        return Err(without_secrets(&run, findings.problems));
    }
    let locked = locked_files(&mut run);
    let of_files = read_vars_files(&mut run);
    let lacks_files = !locked.is_empty() || !of_files.problems.is_empty();
    findings.problems.extend(gathering::plan(&mut run));
    findings.problems.extend(locked);
    findings.append(of_files);
    findings.append(beside::problems(&run));
    let has_more = beside::has_more_variables(&run) || has_variables_for_nobody(&run);
    let warnings = check_tasks(&run, lacks_files || has_more, &mut findings);
    run.warnings.extend(warnings);
    findings.remove_repeated();
    if !findings.problems.is_empty() {
        return Err(without_secrets(&run, findings.problems));
    }
    run.doubts = without_secrets(&run, findings.doubts);
    run.cautions = without_secrets(&run, findings.cautions);
    if run.options.command == "plan" {
        let listed: Vec<String> = run.doubts.iter().chain(&run.cautions).map(with_help).collect();
        run.warnings.extend(listed);
    }
    Ok(run)
}

/// Finds the faults that show when tasks run, and returns other warnings. With `lacks_files`, there are variables that the checks do not know.
fn check_tasks(run: &Run, lacks_files: bool, findings: &mut Findings) -> Vec<String> {
    let plays: Vec<BeforePlay<'_>> =
        run.each_play().map(|(play, planned)| BeforePlay::of(run, play, planned)).collect();
    let defined = names::Defined::of(run, lacks_files);
    let rule = Rule { run, plays: &plays, sites: Sites::of(run, &plays), elsewhere: &defined.elsewhere };
    findings.append(tasks::problems(&rule));
    findings.append(names::problems(&rule, &defined));
    findings.weighed(routes::problems(&plays), || unreachable::weight(&rule));
    findings.append(local_files::problems(&rule));
    misplaced_guards(run).into_iter().chain(exempt::named(&rule)).collect()
}

/// Whether there are variables beside the playbook that were not read, because no play has a host.
fn has_variables_for_nobody(run: &Run) -> bool {
    let is_beside = |folder: &&str| run.options.playbook_dir().join(folder).is_dir();
    run.plays.iter().all(|play| play.hosts.is_empty()) && ["group_vars", "host_vars"].iter().any(is_beside)
}

/// Gives each play its hosts. The inventory need not list this machine, which then gets its variables here.
fn find_hosts(run: &mut Run) -> Result<(), Vec<Problem>> {
    let (plays, warnings) = plays::plan(run)?;
    for host in plays.iter().flat_map(|play| &play.hosts) {
        if !run.vars.contains_key(host) {
            run.vars.insert(host.clone(), run.inventory.host_vars(host));
        }
    }
    run.plays = plays;
    run.warnings.extend(warnings);
    Ok(())
}

fn without_secrets(run: &Run, problems: Vec<Problem>) -> Vec<Problem> {
    problems.into_iter().map(|problem| run.options.vault.without_secrets(problem)).collect()
}
