use crate::tests::Bench;

use super::*;

/// A firewalld that keeps its settings in the files `kept` and `now`, one a line with its zone.
fn bench() -> Bench {
    let bench = Bench::new();
    let folder = bench.path("").display().to_string();
    let program = r#"#!/bin/sh
cd "$FOLDER" || exit 9
file=now zone=public
[ "${0##*/}" = firewall-cmd ] || file=kept
for word; do
    value=${word#*=}
    [ "${0##*/}" = firewall-cmd ] || case $word in
    --remove-service=*) exit 2 ;;
    --remove-service-from-zone=*) word=--remove-service=$value ;;
    esac
    case $word in
    --state) [ ! -e offline ] && echo running && exit; echo "not running"; exit 252 ;;
    --get-default-zone) echo public; exit ;;
    --permanent) file=kept ;;
    --zone=*) zone=$value ;;
    --timeout=*) echo "$value" >timeout ;;
    --get-zones) cat zones; exit ;;
    --new-zone=*) echo "$(cat zones) $value" >zones ;;
    --delete-zone=*) sed -i "s/ $value\$//" zones ;;
    --get-target) cat target; exit ;;
    --set-target=*) echo "$value" | tr -d % >target ;;
    --query-*) if grep -qxF -e "$zone ${word#--query-}" "$file"; then echo yes; exit; fi; echo no; exit 1 ;;
    --add-service=nosuch) echo "Error: INVALID_SERVICE: Zone 'public': 'nosuch' not among existing services" >&2; exit 101 ;;
    --add-*) echo "$zone ${word#--add-}" >>"$file" ;;
    --change-*) echo "$zone ${word#--change-}" >>"$file" ;;
    --remove-*) grep -vxF -e "$zone ${word#--remove-}" "$file" >new; mv new "$file" ;;
    *) exit 2 ;;
    esac
done
echo success
"#;
    for name in ["firewall-cmd", "firewall-offline-cmd"] {
        bench.program(name, &program.replace("$FOLDER", &folder));
    }
    for (name, text) in [("now", ""), ("kept", ""), ("zones", "public work\n"), ("target", "default\n")] {
        bench.file(name, text);
    }
    bench
}

#[tokio::test]
async fn settings_are_changed_on_disk_and_in_the_running_firewall() {
    let mut bench = bench();
    let done = bench.converges(&ROW, "{service: https, permanent: yes, state: enabled}").await;
    assert_eq!(done.result["msg"], "Permanent operation, Changed service https to enabled");
    assert_eq!((bench.read("kept").as_str(), bench.read("now").as_str()), ("public service=https\n", ""));
    let done = bench.converges(&ROW, "{service: https, permanent: yes, immediate: yes, state: enabled}").await;
    assert!(done.result["msg"].as_str().unwrap().starts_with("Permanent and Non-Permanent(immediate) operation"));
    assert_eq!(bench.read("now"), "public service=https\n");
    bench.converges(&ROW, "{service: https, permanent: yes, immediate: yes, state: disabled}").await;
    assert_eq!((bench.read("kept"), bench.read("now")), (String::new(), String::new()));
    bench.converges(&ROW, "{port: 161-162/udp, zone: work, state: enabled, timeout: 60}").await;
    assert_eq!((bench.read("now").as_str(), bench.read("timeout").as_str()), ("work port=161-162/udp\n", "60\n"));
}

#[tokio::test]
async fn all_kinds_of_settings_have_their_words() {
    for (task, line, msg) in [
        ("protocol: ospf", "public protocol=ospf", "Changed protocol ospf to enabled"),
        ("source: 192.0.2.0/24", "public source=192.0.2.0/24", "Added 192.0.2.0/24 to zone public"),
        ("interface: eth2, zone: work", "work interface=eth2", "Changed eth2 to zone work"),
        ("icmp_block: echo-request", "public icmp-block=echo-request", "Changed icmp-block echo-request to enabled"),
        ("icmp_block_inversion: yes", "public icmp-block-inversion", "Changed icmp-block-inversion True to enabled"),
        ("forward: yes", "public forward", "Added forward to zone public"),
        ("masquerade: yes", "public masquerade", "Added masquerade to zone public"),
        (
            "rich_rule: 'rule service name=\"ftp\" accept'",
            "public rich-rule=rule service name=\"ftp\" accept",
            "Changed rich_rule rule service name=\"ftp\" accept to enabled",
        ),
        (
            "port_forward: [{port: 80, proto: tcp, toport: 8080}]",
            "public forward-port=port=80:proto=tcp:toport=8080:toaddr=",
            "Changed port_forward port=80:proto=tcp:toport=8080:toaddr= to enabled",
        ),
    ] {
        let mut bench = bench();
        let done = bench.converges(&ROW, &format!("{{{task}, permanent: yes, state: enabled}}")).await;
        assert_eq!(done.result["msg"], format!("Permanent operation, {msg}"));
        assert_eq!(bench.read("kept"), format!("{line}\n"));
        bench.converges(&ROW, &format!("{{{task}, permanent: yes, state: disabled}}")).await;
        assert_eq!(bench.read("kept"), "");
    }
}

#[tokio::test]
async fn zones_and_targets_are_only_on_disk() {
    let mut bench = bench();
    bench.converges(&ROW, "{zone: own, permanent: yes, state: present}").await;
    assert_eq!(bench.read("zones"), "public work own\n");
    bench.converges(&ROW, "{zone: own, permanent: yes, state: absent}").await;
    bench.converges(&ROW, "{zone: work, target: '%%REJECT%%', permanent: yes, state: present}").await;
    assert_eq!(bench.read("target"), "REJECT\n");
    bench.fails(&ROW, "{zone: own, state: present}").await;
}

#[tokio::test]
async fn a_firewall_that_does_not_run_is_changed_on_disk_if_that_is_allowed() {
    let mut bench = bench();
    bench.file("offline", "");
    let failure = bench.fails(&ROW, "{service: http, state: enabled}").await;
    assert!(failure.msg.contains("is not running"), "{}", failure.msg);
    bench.fails(&ROW, "{service: http, state: enabled, permanent: yes, immediate: yes}").await;
    let yaml = "{service: http, state: enabled, permanent: yes, immediate: yes, offline: yes}";
    let done = bench.converges(&ROW, yaml).await;
    assert!(done.result["msg"].as_str().unwrap().ends_with("(offline operation: only on-disk configs were altered)"));
    assert_eq!(bench.read("kept"), "public service=http\n");
    bench.converges(&ROW, "{service: http, state: disabled, permanent: yes, offline: yes}").await;
    assert_eq!(bench.read("kept"), "");
}

#[tokio::test]
async fn tasks_without_sense_are_refused() {
    let bench = bench();
    for (task, why) in [
        ("port: 80, state: enabled", "missing protocol"),
        ("service: http, state: present", "zone level operations"),
        ("service: nosuch, state: enabled", "INVALID_SERVICE"),
        ("interface: eth0, state: enabled", "needs `zone`"),
        ("target: DROP, permanent: yes, state: present", "needs `zone`"),
        ("port_forward: [{port: 80, proto: tcp}], state: enabled", "toport must be specified"),
        ("service: http, offline: yes, state: enabled", "unless permanent"),
    ] {
        let failure = bench.fails(&ROW, &format!("{{{task}}}")).await;
        assert!(failure.msg.contains(why), "{task}: {}", failure.msg);
    }
}
