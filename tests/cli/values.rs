//! Values in files and templates: equal keys, and what templates say besides their result.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;

use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

use super::{Quorate, code, stderr, stdout};

const RUN: [&str; 4] = ["run", "p.yml", "-i", "inv.yml"];

/// Returns a folder with a play of these tasks for the local host h1.
fn with(tasks: &str) -> Quorate {
    let quorate = Quorate::new();
    quorate.file("inv.yml", "web:\n  hosts:\n    h1: {ansible_connection: local}\n");
    quorate
        .file("p.yml", &format!("- hosts: web\n  gather_facts: false\n  tasks:\n  {}\n", tasks.replace('\n', "\n  ")));
    quorate
}

#[test]
fn the_last_of_two_equal_keys_counts_with_a_warning_unless_a_setting_says_otherwise() {
    let quorate = with("- debug: {msg: first, msg: 'got {{ x }}'}");
    quorate.file("inv.yml", "web:\n  hosts:\n    h1: {x: 1}\n    h1: {x: 2}\n");
    let output = quorate.run(&RUN);
    assert!(code(&output) == 0 && stdout(&output).contains("got 2"), "{}", stdout(&output));
    for warning in
        ["inv.yml:4:5: the key `h1` is given twice; the value in line 3 is ignored", "p.yml:4:25: the key `msg`"]
    {
        assert_eq!(stderr(&output).matches(warning).count(), 1, "{}", stderr(&output));
    }
    let set_to = |value: &str| quorate.command(&RUN).env("ANSIBLE_DUPLICATE_YAML_DICT_KEY", value).output().unwrap();
    assert!(code(&set_to("ignore")) == 0 && !stderr(&set_to("ignore")).contains("twice"));
    for refused in [set_to("error"), quorate.run(&[&RUN[..], &["--strict"]].concat())] {
        assert!(code(&refused) == 5 && stderr(&refused).contains("first given here"), "{}", stderr(&refused));
    }
}

#[test]
fn filters_hide_the_secrets_that_they_see_from_then_on() {
    let quorate = with(
        "- set_fact: {a: \"{{ first | register_secret }}\", b: \"{{ second | vault(third) }}\"}\n\
         - debug: {msg: 'seen {{ first }} {{ second }} {{ third }}'}",
    );
    quorate.file("group_vars/all.yml", "{first: mountain-1, second: mountain-2, third: mountain-3}");
    let said = stdout(&quorate.run(&[&RUN[..], &["-v"]].concat()));
    assert!(said.contains("seen $REDACTED$ $REDACTED$ $REDACTED$") && !said.contains("mountain"), "{said}");
}

#[test]
fn a_lookup_warns_if_it_is_asked_to_and_names_the_variable_that_it_lacks() {
    let quorate = with(
        "- debug: {msg: \"{{ lookup('file', 'gone', errors='warn') }}\"}\n\
         - {debug: {msg: \"{{ lookup('file', 'private', errors='warn') }}\"}, no_log: true}\n\
         - {debug: {msg: \"{{ lookup('template', 'a.j2') }}\"}, ignore_errors: true}",
    );
    quorate.file("a.j2", "{{ nowhere }}");
    let output = quorate.run(&RUN);
    let said = stdout(&output) + &stderr(&output);
    assert!(said.contains("[WARNING]: lookup `file`: could not find `gone`") && !said.contains("private"), "{said}");
    assert!(said.contains("a.j2:1:4: `nowhere` is not defined"), "{said}");
}

/// The expected values are those of ansible-core 2.22.
#[test]
fn mappings_of_all_levels_are_merged_if_a_setting_says_so() {
    let quorate = with(
        "- include_vars: more.yml\n\
         - include_vars: most.yml\n\
         - set_fact: {conf: {set: !unsafe '{{ data }}'}}\n\
         - {debug: {msg: 'got {{ conf | to_json(sort_keys=true) }}'}, vars: {conf: {task: 1, deep: {list: [2]}}}}\n\
         roles: [r]\n\
         vars_files: [first.yml, second.yml]",
    );
    quorate.file("ansible.cfg", "[defaults]\nhash_behaviour = merge\n");
    quorate.file("group_vars/all.yml", "conf: {group: 1, deep: {group: 1, list: [1]}}");
    quorate.file("roles/r/defaults/main.yml", "conf: {default: 1, group: 0}");
    quorate.file("first.yml", "conf: {first: '{{ 1 + 1 }}'}").file("second.yml", "conf: {second: 1}");
    quorate.file("more.yml", "conf: {more: 1}").file("most.yml", "conf: {most: 1}");
    let mut command = quorate.command(&[&RUN[..], &["-e", "{conf: {extra: 1}}"]].concat());
    let said = stdout(&command.env("ANSIBLE_CONFIG", "ansible.cfg").output().unwrap()).replace(['"', '\\'], "");
    let expected = "got {deep: {group: 1, list: [2]}, default: 1, extra: 1, first: 2, group: 1, more: 1, most: 1, \
                    second: 1, set: {{ data }}, task: 1}";
    assert!(said.contains(expected), "{said}");
}

#[test]
fn cached_facts_are_there_in_the_next_run_until_the_cache_is_flushed() {
    let quorate = with(
        "- debug: {msg: \"got {{ kept | default('nothing') }}: {{ lookup('template', 'a.j2') }}\"}\n\
         - set_fact: {kept: a value, cacheable: true}",
    );
    let settings = "fact_caching = jsonfile\nfact_caching_connection = cache\nansible_managed = {file} of %Y";
    quorate.file("ansible.cfg", &format!("[defaults]\n{settings}\n")).file("a.j2", "{{ ansible_managed }}");
    for (options, expected) in [(&[][..], "nothing"), (&[], "a value"), (&["--flush-cache"], "nothing")] {
        let mut command = quorate.command(&[&RUN[..], options].concat());
        let said = stdout(&command.env("ANSIBLE_CONFIG", "ansible.cfg").output().unwrap());
        assert!(said.contains(&format!("got {expected}: a.j2 of 20")), "{said}");
    }
    // Only the names in the cache count as defined.
    for (name, code) in [("kept", 0), ("kpet", 5)] {
        quorate.file(
            "p.yml",
            &format!("- {{hosts: all, gather_facts: no, tasks: [debug: {{msg: '{{{{ {name} }}}}'}}]}}\n"),
        );
        let mut command = quorate.command(&[&RUN[..], &["--strict"]].concat());
        assert_eq!(command.env("ANSIBLE_CONFIG", "ansible.cfg").output().unwrap().status.code(), Some(code), "{name}");
    }
}

#[test]
fn an_unchecked_certificate_is_accepted_with_one_warning_for_each_place() {
    let quorate = Quorate::new();
    let playbook = "- hosts: localhost
  gather_facts: no
  tasks:
  - {uri: {url: '{{ address }}', validate_certs: no, use_proxy: no}, loop: [1, 2], no_log: yes}
  - assert: {that: \"lookup('url', address, validate_certs=false, use_proxy=false) == 'hello'\"}
    loop: [1, 2]
  - set_fact: {word: \"{{ lookup('url', address, validate_certs=false, use_proxy=false) }}\"}
    no_log: yes
  - assert: {that: \"lookup('url', address, use_proxy=false, errors='ignore') is none\"}
";
    quorate.file("pb.yml", playbook);
    let output = quorate.run(&["run", "pb.yml", "-e", &format!("address=https://127.0.0.1:{}/", serve())]);
    let printed = stdout(&output) + &stderr(&output);
    assert_eq!(code(&output), 0, "{printed}");
    assert_eq!(printed.matches("certificate is not checked").count(), 3, "{printed}");
}

/// Starts a server with a self-signed certificate; returns its port.
fn serve() -> u16 {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let builder = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let config = Arc::new(builder.with_single_cert(vec![made.cert.der().clone()], key).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    // A client that checks the certificate ends its connection early.
    thread::spawn(move || listener.incoming().flatten().for_each(|client| drop(answer(&config, client))));
    port
}

fn answer(config: &Arc<ServerConfig>, client: TcpStream) -> io::Result<()> {
    let mut stream = StreamOwned::new(ServerConnection::new(Arc::clone(config)).unwrap(), client);
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\n") {
        let mut byte = [0];
        stream.read_exact(&mut byte)?;
        request.extend(byte);
    }
    stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\nConnection: close\r\n\r\nhello")?;
    stream.conn.send_close_notify();
    stream.flush()
}
