//! The records of transactions on a host: what any run did there, for when the run's journal is not at hand.

use super::receipt::TransactionEnd;

/// How many of the newest transactions are read: a run over all minors of etcd has some 17 for each host.
pub(in crate::remote) const MOST: &str = "64";

/// `$1` is the folder of the transactions, `$2` how many to list. A folder's name starts with its run's ID, and IDs sort by time. The files at the
/// targets are only compared for the transactions of the newest run: each comparison reads a whole binary.
pub(in crate::remote) const LIST: &str = r#"
cd "$1" 2>/dev/null || exit 0
names=$(ls -1 | sort | tail -n "$2")
newest=$(printf '%s\n' "$names" | tail -n 1 | cut -d- -f1)
tab=$(printf '\t')
for name in $names; do
    [ -f "$name/plan" ] || continue
    unit=$(. "./$name/plan" && printf '%s' "$unit") || continue
    echo "transaction $name"
    echo "unit $unit"
    [ -f "$name/intent" ] && echo "began $(stat -c %Y "$name/intent")"
    # Asked first whether it is at work: one that ends in between has its result when that is looked for.
    said=$(systemctl show -p ActiveState -p Description "quorate-window-${unit%.service}.service") || exit 1
    case $(printf '%s\n' "$said" | tr '\n' ' ') in
    *activating*"/$name)"* | *=active*"/$name)"* | *"/$name)"*activating* | *"/$name)"*=active*) echo "runs yes" ;;
    esac
    if [ -f "$name/result" ]; then
        echo "ended $(stat -c %Y "$name/result")"
        sed -n 's/^outcome=/outcome /p; s/^detail=/detail /p' "$name/result"
    fi
    last=$(tail -n 1 "$name/log" 2>/dev/null) && echo "last ${last#* }"
    [ "${name%%-*}" = "$newest" ] || continue
    while IFS=$tab read -r target staged kept want before link; do
        if [ -L "$target" ]; then now="link:$(readlink "$target")" sum=$(sha256sum <"$target" | cut -d' ' -f1)
        elif [ -f "$target" ]; then sum=$(sha256sum <"$target" | cut -d' ' -f1) now=$sum
        else now=none sum=none; fi
        if [ "$sum" = "$want" ]; then echo "new $target"; elif [ "$now" = "$before" ]; then echo "old $target"; else echo "other $target"; fi
    done <"$name/files"
done
"#;

/// The state of a transaction, according to its records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeptState {
    /// Its folder was created, and nothing was started.
    NotBegun,
    /// The transaction is running.
    Running,
    /// The transaction ended this way.
    Ended(TransactionEnd),
    /// The transaction started, is not running, and left no receipt.
    Vanished,
}

/// What is now at a target of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stands {
    /// The new file.
    New,
    /// What was there before.
    Old,
    /// Neither.
    Other,
}

/// A host's records of one transaction, in the host's own words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeptTransaction {
    /// Its name: the run's ID, a dash, and more.
    pub name: String,
    /// The unit that it stopped.
    pub unit: String,
    /// When it started, in seconds since 1970 by the host's clock.
    pub began: Option<i64>,
    /// When it ended, in the same form.
    pub ended: Option<i64>,
    /// Its state.
    pub state: KeptState,
    /// The receipt's reason, or else the last line of its log.
    pub detail: String,
    /// Each file that it was to swap, and what is there now; only for the newest run on the host.
    pub files: Vec<(String, Stands)>,
}

impl KeptTransaction {
    /// The ID of the run that started it.
    #[must_use]
    pub fn run(&self) -> &str {
        self.name.split('-').next().unwrap_or_default()
    }

    fn named(name: &str) -> Self {
        let (name, unit, detail) = (name.to_owned(), String::new(), String::new());
        Self { name, unit, began: None, ended: None, state: KeptState::NotBegun, detail, files: Vec::new() }
    }

    fn take(&mut self, word: &str, rest: &str) -> Result<(), String> {
        let number = || rest.parse().map_err(|_| format!("expected seconds since 1970 after `{word}`, found `{rest}`"));
        let mut file = |stands| self.files.push((rest.to_owned(), stands));
        match word {
            "unit" => rest.clone_into(&mut self.unit),
            "began" => {
                self.began = Some(number()?);
                self.state = KeptState::Vanished;
            }
            "ended" => self.ended = Some(number()?),
            "runs" => self.state = KeptState::Running,
            "outcome" => self.state = KeptState::Ended(TransactionEnd::from_word(rest)?),
            "detail" => rest.clone_into(&mut self.detail),
            "last" if self.detail.is_empty() => rest.clone_into(&mut self.detail),
            "last" => {}
            "new" => file(Stands::New),
            "old" => file(Stands::Old),
            "other" => file(Stands::Other),
            _ => return Err(format!("unknown line `{word} {rest}`")),
        }
        Ok(())
    }
}

pub(in crate::remote) fn read(text: &str) -> Result<Vec<KeptTransaction>, String> {
    let mut found: Vec<KeptTransaction> = Vec::new();
    for line in text.lines() {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        match (word, found.last_mut()) {
            ("transaction", _) => found.push(KeptTransaction::named(rest)),
            (_, Some(transaction)) => transaction.take(word, rest)?,
            (_, None) => return Err(format!("the line `{line}` comes before the first transaction")),
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listings_of_a_host_are_read_or_refused() {
        let text = "transaction 01A-n1-2-1-1\nunit etcd.service\nbegan 10\nended 20\noutcome done\ndetail process 7 serves\nlast done: x\n\
            transaction 01B-n1-2-2-0\nunit etcd.service\nbegan 30\nlast stopping etcd.service\nold /usr/local/bin/etcd\nnew /usr/local/bin/etcdctl\n\
            transaction 01B-n1-2-3-0\nunit etcd.service\nbegan 31\nruns yes\n";
        let found = read(text).unwrap();
        assert_eq!(found.iter().map(KeptTransaction::run).collect::<Vec<_>>(), ["01A", "01B", "01B"]);
        assert_eq!(found[0].state, KeptState::Ended(TransactionEnd::Done));
        assert_eq!(
            (found[0].began, found[0].ended, found[0].detail.as_str()),
            (Some(10), Some(20), "process 7 serves")
        );
        assert_eq!((found[1].state, found[1].detail.as_str()), (KeptState::Vanished, "stopping etcd.service"));
        let files = [("/usr/local/bin/etcd", Stands::Old), ("/usr/local/bin/etcdctl", Stands::New)];
        assert_eq!(found[1].files, files.map(|(path, stands)| (path.to_owned(), stands)));
        assert_eq!(found[2].state, KeptState::Running);
        assert_eq!(read("").unwrap(), []);
        for bad in [
            "unit etcd\n",
            "transaction 01A\noutcome fine\n",
            "transaction 01A\nbegan soon\n",
            "transaction 01A\nsmall talk\n",
        ] {
            assert!(read(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_link_is_compared_by_target_and_text_and_each_transaction_by_itself() {
        let home = tempfile::TempDir::new().unwrap();
        let at = |name: &str| home.path().join(name);
        let sum = |text: &str| crate::remote::sink::hex(&<sha2::Sha256 as sha2::Digest>::digest(text));
        std::fs::create_dir_all(at("bin")).unwrap();
        for (name, text) in [("old", "old"), ("new", "new")] {
            std::fs::write(at(&format!("bin/{name}")), text).unwrap();
        }
        std::os::unix::fs::symlink("../bin/old", at("bin/etcd")).unwrap();
        let bin = at("bin").display().to_string();
        let transactions = at("transactions");
        // The transaction to the new program, which a second transaction of that name has undone.
        for (name, files) in [
            ("01A-n1-2-1-1", format!("{bin}/etcd\t{bin}/new\t{bin}/kept\t{}\tlink:../bin/old\n", sum("new"))),
            (
                "01A-n1-2-1-1-2",
                format!("{bin}/etcd\t{bin}/old\t{bin}/new\t{}\tlink:{bin}/new\t../bin/old\n", sum("old")),
            ),
        ] {
            std::fs::create_dir_all(transactions.join(name)).unwrap();
            std::fs::write(transactions.join(name).join("plan"), "unit=etcd.service\n").unwrap();
            std::fs::write(transactions.join(name).join("files"), files).unwrap();
        }
        let listed = |systemctl: &str| {
            let text = format!("systemctl() {{ {systemctl}; }}\n{LIST}");
            std::process::Command::new("sh").args(["-c", &text, "sh"]).arg(&transactions).arg(MOST).output().unwrap()
        };
        let out = listed("echo ActiveState=inactive");
        let found = read(&String::from_utf8_lossy(&out.stdout)).unwrap();
        let told: Vec<_> = found
            .iter()
            .map(|transaction| (transaction.run(), transaction.name.as_str(), transaction.files[0].1))
            .collect();
        assert_eq!(told, [("01A", "01A-n1-2-1-1", Stands::Old), ("01A", "01A-n1-2-1-1-2", Stands::New)]);
        // Without its unit's state, it is unknown whether a transaction is running.
        assert!(!listed("return 1").status.success());
    }

    #[test]
    fn the_script_is_plain_sh() {
        let checked = std::process::Command::new("sh").args(["-n", "-c", LIST]).status().unwrap();
        assert!(checked.success());
    }
}
