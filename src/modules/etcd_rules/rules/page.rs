//! The rules as a page of documentation, `docs/etcd-upgrade.md`.

use std::fmt::Write as _;

use semver::Version;

use super::{Gone, Hop, Minor, Rules, WayBack};

const HEAD: &str = "# What quorate knows about etcd's releases\n\n\
    Generated from `src/modules/etcd_rules/rules/rules.toml`; a test compares the two. A file of the same form (`-e etcd_rules=FILE`) can add or replace\n\
    rows; if two rows have the same key, the newer one applies.\n";

impl Rules {
    /// Returns the page, in Markdown.
    #[must_use]
    pub fn page(&self) -> String {
        let mut page = HEAD.to_owned();
        page.push_str("\n## Hops\n\netcd is upgraded one minor at a time. Before a hop, quorate does the steps in the column \"first\", while all members run the old minor.\n\n");
        page.push_str("| hop | rollback of one member | first |\n| --- | --- | --- |\n");
        for hop in &self.hops {
            let first: Vec<&str> = hop.first.iter().map(|first| first.word()).collect();
            let _ = writeln!(page, "| {} | {} | {} |", steps(hop), way_back(hop), first.join(", "));
        }
        page.push_str("\nReasons and sources:\n\n");
        for hop in &self.hops {
            let why = hop.why.as_ref().map(|why| format!("{why}. ")).unwrap_or_default();
            let _ = writeln!(page, "- {}: {why}{} ({})", steps(hop), hop.source, hop.date);
            if let (Some(auth), Some(source)) = (&hop.auth, &hop.auth_source) {
                let how = if hop.without_auth {
                    "Not with auth on"
                } else {
                    "With auth on, this needs `etcd_accept_auth_hop`"
                };
                let _ = writeln!(page, "  - {how}: {auth} ({source})");
            }
        }
        page.push_str("\n## Minimum patches\n\nA cluster must run at least this patch before quorate upgrades it to the next minor.\n\n| minor | minimum | why | source | date |\n| --- | --- | --- | --- | --- |\n");
        for floor in &self.floors {
            let within = if floor.within { " (also before another patch of the minor)" } else { "" };
            let _ = writeln!(
                page,
                "| {} | {}{within} | {} | {} | {} |",
                dotted(floor.minor),
                floor.least,
                floor.why,
                floor.source,
                floor.date
            );
        }
        page.push_str("\n## Patches that need preparation\n\nBefore it installs one of these patches or a later one, quorate does the step in the column \"first\".\n\n| from | first | why | source | date |\n| --- | --- | --- | --- | --- |\n");
        for patch in &self.patches {
            let first: Vec<&str> = patch.first.iter().map(|first| first.word()).collect();
            let (at, first) = (&patch.at, first.join(", "));
            let _ = writeln!(page, "| {at} | {first} | {} | {} | {} |", patch.why, patch.source, patch.date);
        }
        page.push_str("\n## Releases to avoid\n\n| versions | why | source | date |\n| --- | --- | --- | --- |\n");
        for avoid in &self.avoid {
            let auth = if avoid.with_auth { " (only with authentication)" } else { "" };
            let _ = writeln!(page, "| {}{auth} | {} | {} | {} |", avoid.versions, avoid.why, avoid.source, avoid.date);
        }
        page.push_str("\n## Known faults\n\nquorate warns about an upgrade to a release with one of these faults.\n\n| fault | fixed in | source | date |\n| --- | --- | --- | --- |\n");
        for row in &self.mended {
            let _ = writeln!(page, "| {} | {} | {} | {} |", row.fault, listed(&row.by), row.source, row.date);
        }
        for row in &self.ended {
            let (minor, last) = (dotted(row.minor), &row.last);
            let _ = writeln!(
                page,
                "\n{minor} gets no more patches; its last one is {last} ({}, {}).",
                row.source, row.date
            );
        }
        page.push_str("\n## Options that are gone\n\netcd exits at start-up if one of these is on its command line. quorate removes or replaces the option in the file that sets it. The file is\nswapped together with the program, so a rollback restores both.\n\n- If only the operator can decide what replaces an option, quorate refuses the hop. With `-e etcd_rewrite_options=false`, it refuses the hop\n  for any of these options.\n- Some releases know both the old and the new name of an option, and exit if both are set. If the two values are the same, quorate removes\n  the old name.\n- If the option is inside a variable (`ExecStart=… $DAEMON_ARGS`, `${OPTION}`), quorate edits the line that gives the variable its value.\n- quorate does not edit a unit from a package. It overrides the unit's command or variables in the drop-in `zz-quorate-options.conf` in /etc,\n  which stays after the upgrade.\n\n| option | gone in | replacement | source | date |\n| --- | --- | --- | --- | --- |\n");
        for gone in &self.options {
            let _ = writeln!(
                page,
                "| `{}` | {} | {} | {} | {} |",
                gone.name,
                dotted(gone.gone),
                in_its_place(gone),
                gone.source,
                gone.date
            );
        }
        page.push_str("\n## Options that are stricter\n\nThe hop to that release removes the option, unless one of the options in the third column is set.\n\n| option | from | stays with | why | source | date |\n| --- | --- | --- | --- | --- | --- |\n");
        for row in &self.stricter {
            let unless: Vec<String> = row.unless.iter().map(|name| format!("`{name}`")).collect();
            let (from, unless) = (dotted(row.since), unless.join(", "));
            let _ =
                writeln!(page, "| `{}` | {from} | {unless} | {} | {} | {} |", row.name, row.why, row.source, row.date);
        }
        page.push_str("\n## Downgrades\n\n`quorate run etcd-downgrade` uses etcd's own downgrade, and also goes to a lower patch of the same minor. etcd supports the steps marked\n\"by hand\", but quorate does not do them.\n\n| step | notes | source | date |\n| --- | --- | --- | --- |\n");
        for down in &self.downs {
            let least = down.least.as_ref().map(|least| format!("from {least} on: ")).unwrap_or_default();
            let why = format!("{least}{}", down.why.as_deref().unwrap_or_default());
            let (from, to) = (dotted(down.from), dotted(down.to));
            let _ = writeln!(page, "| {from} to {to} | {why} | {} | {} |", down.source, down.date);
        }
        for row in &self.by_hand {
            let (from, to) = (dotted(row.from), dotted(row.to));
            let _ = writeln!(page, "| {from} to {to} | by hand: {} | {} | {} |", row.how, row.source, row.date);
        }
        page.push_str("\n## New options\n\nThese are in addition to the new names above. Earlier releases exit at start-up if one of them is on the command line.\n\n| option | new in | source | date |\n| --- | --- | --- | --- |\n");
        for new in &self.new {
            let patches = if new.patches.is_empty() { String::new() } else { format!("{}, ", listed(&new.patches)) };
            let _ =
                writeln!(page, "| `{}` | {patches}{} | {} | {} |", new.name, dotted(new.since), new.source, new.date);
        }
        page.push_str("\n## Values that are gone\n\n| option | value | gone in | replacement | why | source | date |\n| --- | --- | --- | --- | --- | --- | --- |\n");
        for value in &self.values {
            let _ = writeln!(
                page,
                "| `{}` | `{}` | {} | `{}` | {} | {} | {} |",
                value.name,
                value.value,
                dotted(value.gone),
                value.becomes,
                value.why,
                value.source,
                value.date
            );
        }
        page
    }
}

/// Names a hop by its minors.
fn steps(hop: &Hop) -> String {
    format!("{} to {}", dotted(hop.from), dotted(hop.to))
}

fn dotted((major, minor): Minor) -> String {
    format!("{major}.{minor}")
}

fn listed(versions: &[Version]) -> String {
    let versions: Vec<String> = versions.iter().map(ToString::to_string).collect();
    versions.join(", ")
}

fn way_back(hop: &Hop) -> String {
    let text = match hop.way_back {
        WayBack::Always => "at any time",
        WayBack::WhileMixed => "until the cluster version rises",
        WayBack::UntilFirstStart => "only if the new version has never opened the data",
        WayBack::Never => "none",
    };
    hop.back_from.as_ref().map_or_else(|| text.to_owned(), |least| format!("{text}; to {least} or later"))
}

fn in_its_place(gone: &Gone) -> String {
    let new = match (&gone.becomes, &gone.gate, &gone.where_true) {
        (Some(new), _, _) => format!("`{new}`"),
        (None, Some(gate), _) => format!("`feature-gates={gate}=true`, or `false`"),
        (None, None, Some(said)) => format!("`{said}` if it is true"),
        (None, None, None) if gone.drop => "nothing".to_owned(),
        (None, None, None) => "the operator decides".to_owned(),
    };
    let new = gone.also.as_ref().map_or_else(|| new.clone(), |also| format!("{new} and `{also}`"));
    gone.why.as_ref().map_or_else(|| new.clone(), |why| format!("{new}; {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Facts about etcd's releases are kept once, with source and date, and the page for people is made from them.
    #[test]
    fn the_page_in_docs_is_made_from_the_rules() {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/etcd-upgrade.md");
        let page = Rules::built_in().page();
        if std::env::var_os("QUORATE_WRITE_DOCS").is_some() {
            std::fs::write(&path, &page).unwrap();
        }
        assert_eq!(std::fs::read_to_string(&path).unwrap(), page, "run this test with QUORATE_WRITE_DOCS=1");
    }
}
