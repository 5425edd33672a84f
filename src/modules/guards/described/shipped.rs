//! The descriptions that come with the program, as files of the form that users write.

use std::path::Path;

use crate::inventory::{Entry, Node, NodeValue, Source, from_yaml};
use crate::playbook::Shipped;

macro_rules! shipped {
    ($($name:literal)*) => {
        &[$(Shipped { name: $name, text: include_str!(concat!("../../../../guards/", $name, ".yml")) }),*]
    };
}

/// All of them, by name.
pub const SHIPPED: &[Shipped] = shipped!("galera" "kafka" "kubeadm" "patroni" "rabbitmq" "zookeeper");

/// Returns the keys of the description with that name.
pub(super) fn entries(name: &str) -> Option<Vec<Entry>> {
    let shipped = SHIPPED.iter().find(|shipped| shipped.name == name)?;
    let source = Source::new(Path::new("<quorate>/guards").join(format!("{name}.yml")), shipped.text);
    let keys = |node: Node| if let NodeValue::Mapping(entries) = node.value { Some(entries) } else { None };
    let guards = keys(from_yaml(&source).ok()?)?.pop()?.value;
    keys(keys(guards)?.into_iter().find(|entry| entry.key == name)?.value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_description_is_valid_and_names_the_guide_that_it_follows() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../guards");
        let mut files: Vec<String> = std::fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().path().file_stem().unwrap().to_str().unwrap().to_owned())
            .collect();
        files.sort();
        assert_eq!(SHIPPED.iter().map(|shipped| shipped.name).collect::<Vec<_>>(), files);
        for shipped in SHIPPED {
            let entries = entries(shipped.name).unwrap();
            super::super::keys::read(shipped.name, &entries[0].key_place, &entries).unwrap();
            assert!(shipped.summary().ends_with('.') && shipped.summary().len() <= 100, "{}", shipped.summary());
            assert!(shipped.text.contains("\n# Guide: https://"), "{}", shipped.name);
        }
    }
}
