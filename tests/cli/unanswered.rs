//! Commands that ask hosts say which hosts did not answer, and conclude nothing about them.

use super::{Quorate, code, stderr, stdout};

/// Returns an inventory of two hosts that refuse connections, and the socket that keeps their port from being used by another program.
fn refusing() -> (String, tokio::net::TcpSocket) {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let port = socket.local_addr().unwrap().port();
    (format!("[etcd]\nn1\nn2\n[etcd:vars]\nansible_host=127.0.0.1\nansible_port={port}\n"), socket)
}

#[test]
fn hosts_that_cannot_be_reached_are_named_with_their_reason_once() {
    let (inventory, _socket) = refusing();
    let quorate = Quorate::new();
    quorate.file("hosts.ini", &inventory).file("config", "");
    for command in ["status", "status -e quorate_guards=galera", "etcd status", "lock show", "receipts"] {
        let line = format!("{command} -i hosts.ini -F config");
        let output = quorate.run(&line.split(' ').collect::<Vec<_>>());
        let text = stdout(&output) + &stderr(&output);
        assert_eq!(code(&output), 4, "{command}: {text}");
        assert!(text.contains("n1, n2 could not be asked: "), "{command}: {text}");
        assert_eq!(text.to_lowercase().matches("connection refused").count(), 1, "{command}: {text}");
        assert!(!text.contains("no guarded cluster") && !text.contains("no run has left"), "{command}: {text}");
        assert!(text.lines().all(|line| line.len() <= 100), "{command}: {text}");
    }
    let json = quorate.run(&["status", "-i", "hosts.ini", "-F", "config", "--json"]);
    assert_eq!((code(&json), stdout(&json).as_str()), (4, ""));
    assert!(stderr(&json).contains("\nn1, n2 could not be asked: "), "{}", stderr(&json));
}
