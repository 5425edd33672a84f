//! The script on this machine, with its real shell.

use serde_json::json;

use crate::playbook::template::is_fact;
use crate::tests::Bench;

use super::*;

async fn facts(bench: &Bench, args: &str) -> Map<String, Value> {
    let outcome = bench.ok(&ROW, args).await;
    assert!(!outcome.changed);
    outcome.result["ansible_facts"].as_object().unwrap().clone()
}

fn read(path: &str) -> String {
    std::fs::read_to_string(path).unwrap().trim().to_owned()
}

#[tokio::test]
async fn setup_returns_the_facts_of_the_machine() {
    let bench = Bench::new().checking(true);
    bench.file("facts.d/site.fact", "{\"rack\": 7}");
    bench.file("facts.d/other.txt", "x");
    let facts = facts(&bench, "{fact_path: $D/facts.d}").await;
    let release = read("/proc/sys/kernel/osrelease");
    for (name, value) in [
        ("ansible_system", json!("Linux")),
        ("ansible_kernel", json!(release)),
        ("ansible_nodename", json!(read("/proc/sys/kernel/hostname"))),
        ("ansible_user_id", json!("root")),
        ("ansible_local", json!({"site": {"rack": 7}})),
        ("module_setup", json!(true)),
    ] {
        assert_eq!(facts[name], value, "{name}");
    }
    assert!(
        facts["ansible_memtotal_mb"].as_u64().unwrap() > 0 && facts["ansible_processor_nproc"].as_u64().unwrap() > 0
    );
    assert!(facts["ansible_env"]["PATH"].is_string() && facts["ansible_date_time"]["epoch"].is_string());
    let root = facts["ansible_mounts"].as_array().unwrap().iter().find(|mount| mount["mount"] == "/");
    assert!(root.is_none_or(|root| root["size_total"].as_u64().unwrap() > 0));
    // What a playbook may name without a complaint is what the module returns.
    let interfaces = facts["ansible_interfaces"].as_array().unwrap();
    let is_interface =
        |fact: &str| interfaces.iter().any(|name| name.as_str().unwrap().replace(['-', '.', ':'], "_") == fact);
    for fact in facts.keys().filter_map(|name| name.strip_prefix(PREFIX)) {
        assert!(is_fact(fact) || is_interface(fact), "{fact}");
    }
}

#[tokio::test]
async fn a_subset_and_a_filter_return_fewer_facts() {
    let bench = Bench::new();
    let minimal = facts(&bench, "{gather_subset: ['!all']}").await;
    assert!(minimal.contains_key("ansible_os_family") && !minimal.contains_key("ansible_memtotal_mb"));
    for filter in ["ansible_user_*", "user_*", "[ansible_user_id, 'user_[!i]*']"] {
        let found = facts(&bench, &format!("{{gather_subset: min, filter: {filter}}}")).await;
        assert!(found.contains_key("ansible_user_id") && found.contains_key("ansible_user_dir"), "{filter}");
        assert!(found.keys().all(|name| name.starts_with("ansible_user_")), "{filter}: {found:?}");
    }
    let failure = bench.fails(&ROW, "{gather_subset: [hardwear]}").await;
    assert!(failure.cause.to_string().contains("did you mean `hardware`"), "{}", failure.cause);
    assert_eq!(failure.msg, "Bad subset 'hardwear' given to Ansible.");
    let problems = bench.preflight(&ROW, "{gather_subset: [hardwear, '!any', '{{ x }}', network]}");
    assert_eq!(problems.len(), 1);
}

#[tokio::test]
async fn a_program_with_facts_prints_them_or_fails_alone() {
    let bench = Bench::new();
    let program = |name: &str, text: &str| crate::program::install("/dev/stdin", &bench.path(name), text);
    program("own/a b.fact", "#!/bin/sh\nprintf '[site]\\nrack = 7\\n'\n");
    program("own/broken.fact", "#!/bin/sh\nexit 3\n");
    program("own/slow.fact", "#!/bin/sh\nexec sleep 600\n");
    let facts = facts(&bench, "{gather_subset: [local], fact_path: $D/own, gather_timeout: 1}").await;
    let local = &facts["ansible_local"];
    assert_eq!(local["a b"], json!({"site": {"rack": "7"}}));
    assert!(local["broken"].as_str().unwrap().ends_with("broken.fact), rc: 3"), "{local}");
    assert!(local["slow"].as_str().unwrap().ends_with("did not finish in time"), "{local}");
}

#[tokio::test]
async fn an_old_busybox_limits_the_time_with_other_options() {
    // `-k 5` is what runs the question itself.
    for knows in ["'-k 5') ;; '-t '*) shift ;; *) exit 1 ;;", "'-k 1' | '-t '*) exit 1 ;;"] {
        let bench = Bench::new();
        let text = format!("#!/bin/sh\ncase \"$1 $2\" in {knows} esac\nexec /usr/bin/timeout \"$@\"\n");
        bench.program("timeout", &text);
        let program = format!("#!/bin/sh\necho ran >>{}\necho 7\nexit 1\n", bench.path("runs").display());
        crate::program::install("/dev/stdin", &bench.path("own/site.fact"), &program);
        let facts = facts(&bench, "{gather_subset: [local, mounts], fact_path: $D/own}").await;
        assert!(facts["ansible_local"]["site"].as_str().unwrap().ends_with("site.fact), rc: 1"), "{knows}");
        assert_eq!(read(bench.path("runs").to_str().unwrap()), "ran", "{knows}");
        let root = facts["ansible_mounts"].as_array().unwrap().iter().find(|mount| mount["mount"] == "/");
        assert!(root.is_none_or(|root| root["size_total"].as_u64().unwrap() > 0), "{knows}");
    }
}

#[tokio::test]
async fn a_command_that_hangs_only_costs_its_own_facts() {
    let bench = Bench::new();
    bench.program("getent", "#!/bin/sh\nexec sleep 600\n");
    bench.program("stat", "#!/bin/sh\nprintf '4096 4096 1 1 1 1 /'\nexec sleep 600\n");
    bench.program("ip", "#!/bin/sh\nexit 1\n");
    let facts = facts(&bench, "{gather_timeout: 1}").await;
    // The host's own file has root.
    assert!(facts["ansible_user_id"] == "root" && facts.contains_key("ansible_os_family"));
    assert!(facts["ansible_fqdn"].as_str().unwrap().starts_with(facts["ansible_hostname"].as_str().unwrap()));
    assert!(facts["ansible_mounts"].as_array().unwrap().iter().all(|mount| mount.get("size_total").is_none()));
    assert_eq!(facts["ansible_default_ipv4"], json!({}));
}
