//! Runs all static checks, in order.

use crate::engine::run::options::Options;
use crate::engine::run::prepared::Run;
use crate::inventory::{Inventory, Problem};
use crate::playbook::Playbook;

use super::guards::{guards_of, misplaced_guards};
use super::problems::Findings;
use super::variable_files::{locked_files, read_vars_files};
use super::{gathering, local_files, names, plays, routes, tasks};

/// Checks everything, whatever else is wrong, so that all problems are reported at once.
pub(crate) fn checked(playbook: Playbook, inventory: Inventory, options: Options) -> Result<Run, Vec<Problem>> {
    let (guards, of_guards) = guards_of(&options, &inventory);
    let mut run = Run::unchecked(playbook, inventory, options, guards);
    let mut findings = Findings { problems: run.playbook.faults.clone(), doubts: Vec::new() };
    findings.problems.extend(of_guards);
    findings.append(tasks::problems(&run));
    if let Err(problems) = find_hosts(&mut run) {
        // Without the hosts of the plays, the other checks would miss variables and facts.
        findings.problems.extend(problems);
        return Err(without_secrets(&run, findings.problems));
    }
    findings.problems.extend(gathering::plan(&mut run));
    check_variables(&mut run, &mut findings);
    let (of_routes, warning) = routes::problems(&run);
    findings.problems.extend(of_routes);
    run.warnings.extend(warning);
    run.warnings.extend(misplaced_guards(&run));
    findings.problems.extend(local_files::problems(&run));
    findings.remove_repeated();
    if !findings.problems.is_empty() {
        return Err(without_secrets(&run, findings.problems));
    }
    run.doubts = without_secrets(&run, findings.doubts);
    Ok(run)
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

/// Reads the files of variables, and checks the names that templates use.
fn check_variables(run: &mut Run, findings: &mut Findings) {
    let mut unread = locked_files(run);
    unread.extend(read_vars_files(run));
    let lacks_files = !unread.is_empty();
    findings.problems.extend(unread);
    findings.append(names::problems(run, lacks_files));
}

fn without_secrets(run: &Run, problems: Vec<Problem>) -> Vec<Problem> {
    problems.into_iter().map(|problem| run.options.vault.without_secrets(problem)).collect()
}
