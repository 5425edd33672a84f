//! `url`: what web servers answer, asked from this machine.

use std::env;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value as Json;
use ureq::tls::{Certificate, PemItem, RootCerts, TlsConfig, parse_pem};
use ureq::{Agent, Error};

use super::{Call, Trouble};

/// Where distributions keep the authorities that they trust (Debian and its relatives, Red Hat and its relatives, SUSE).
const AUTHORITIES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"];
/// Maximum size of an answer, which becomes a value in a template.
const LARGEST: u64 = 16 << 20;
/// Options of Ansible's lookup that quorate cannot follow.
const NOT_THERE: [&str; 3] = ["unix_socket", "use_gssapi", "use_netrc"];

/// `url`: the lines of each answer, or with `split_lines=false` each answer as one text. The first redirects are followed.
pub(super) fn url(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    if let Some(option) = NOT_THERE.iter().find(|option| call.flag(option, false)) {
        return Err(format!("`{option}` is not supported").into());
    }
    let seconds = call.text("timeout").map_or(Ok(10.0), |text| text.parse::<f64>());
    let seconds = seconds.ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let follows = !matches!(call.text("follow_redirects").as_deref(), Some("no" | "none" | "false" | "False"));
    let mut config = Agent::config_builder()
        .timeout_global(Some(seconds.ok_or("`timeout` must be a number of seconds")?))
        .max_redirects(if follows { 10 } else { 0 })
        .user_agent(call.text("http_agent").unwrap_or_else(|| "ansible-httpget".to_owned()));
    if !call.flag("use_proxy", true) {
        config = config.proxy(None);
    }
    let addresses = call.texts()?;
    if addresses.iter().any(|address| address.starts_with("https:")) {
        let tls = if call.flag("validate_certs", true) { tls(call.text("ca_path"))? } else { unchecked(call)? };
        config = config.tls_config(tls);
    }
    let (agent, mut found) = (Agent::new_with_config(config.build()), Vec::new());
    for address in addresses {
        let text = answer(call, &agent, address)?;
        if call.flag("split_lines", true) {
            found.extend(text.lines().map(Json::from));
        } else {
            found.push(Json::from(text));
        }
    }
    Ok(found)
}

fn answer(call: &Call<'_>, agent: &Agent, address: &str) -> Result<String, Trouble> {
    let failed = |why: String| Trouble::Said(format!("{address}: {why}"));
    let mut request = agent.get(address);
    if let Some(Json::Object(headers)) = call.options.get("headers") {
        for (name, value) in headers {
            request = request.header(name, super::text_of(value));
        }
    }
    if let Some(user) = call.text("username") {
        let login = format!("{user}:{}", call.text("password").unwrap_or_default());
        request = request.header("Authorization", format!("Basic {}", BASE64_STANDARD.encode(login)));
    }
    let answer = request.call().map_err(|error| match error {
        Error::StatusCode(code) => failed(format!("the server answers with status {code}")),
        error => failed(error.to_string()),
    });
    let read = answer?.body_mut().with_config().limit(LARGEST).read_to_vec();
    let bytes = read.map_err(|error| failed(error.to_string()))?;
    String::from_utf8(bytes).map_err(|_| failed("the answer is not text".to_owned()))
}

/// Returns the settings for TLS, with the authorities in a file or those of this machine.
fn tls(file: Option<String>) -> Result<TlsConfig, Trouble> {
    static OF_THIS_MACHINE: OnceLock<Result<RootCerts, String>> = OnceLock::new();
    let roots = match file {
        Some(file) => roots(PathBuf::from(file)),
        None => OF_THIS_MACHINE.get_or_init(|| roots(usual()?)).clone(),
    };
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    Ok(TlsConfig::builder().unversioned_rustls_crypto_provider(provider).root_certs(roots?).build())
}

/// Returns the settings for TLS that accept any certificate, and warns about them.
fn unchecked(call: &Call<'_>) -> Result<TlsConfig, Trouble> {
    call.around.caution(
        "lookup `url` with `validate_certs=false`: the server's certificate is not checked, so others can read and change this request",
    )?;
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    Ok(TlsConfig::builder().unversioned_rustls_crypto_provider(provider).disable_verification(true).build())
}

fn usual() -> Result<PathBuf, String> {
    let named = env::var_os("SSL_CERT_FILE").map(PathBuf::from);
    let mut files = named.into_iter().chain(AUTHORITIES.map(PathBuf::from));
    files.find(|file| file.is_file()).ok_or_else(|| "this machine has no list of trusted authorities".to_owned())
}

fn roots(file: PathBuf) -> Result<RootCerts, String> {
    let bytes = std::fs::read(&file).map_err(|error| format!("{}: {error}", file.display()))?;
    let certificate = |item| match item {
        Ok(PemItem::Certificate(certificate)) => Some(certificate),
        _ => None,
    };
    let all: Vec<Certificate<'static>> = parse_pem(&bytes).filter_map(certificate).collect();
    if all.is_empty() {
        return Err(format!("{}: contains no certificate", file.display()));
    }
    Ok(RootCerts::Specific(Arc::new(all)))
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::net::TcpListener;
    use std::thread;

    use serde_json::{Map, json};

    use super::super::{About, Kind};
    use super::*;

    struct Nothing;

    impl super::super::Around for Nothing {
        fn folders(&self) -> Vec<PathBuf> {
            Vec::new()
        }

        fn is_check(&self) -> Result<bool, Trouble> {
            unreachable!()
        }

        fn variable(&self, _: &str) -> Result<Option<Json>, Trouble> {
            unreachable!()
        }

        fn module(&self) -> Result<Option<String>, Trouble> {
            unreachable!()
        }

        fn caution(&self, _: &str) -> Result<(), Trouble> {
            unreachable!()
        }

        fn names(&self) -> Result<Vec<String>, Trouble> {
            unreachable!()
        }

        fn hosts(&self, _: &str) -> Result<Vec<String>, Trouble> {
            unreachable!()
        }

        fn by_ansible(&self, _: Kind, _: &str, _: &Json, _: &[Json], _: &Map<String, Json>) -> Result<Json, Trouble> {
            unreachable!()
        }

        fn rendered(&self, _: About<'_>, _: &str, _: &Map<String, Json>) -> Result<Json, Trouble> {
            unreachable!()
        }

        fn decrypted(&self, _: &str) -> Result<String, Trouble> {
            unreachable!()
        }
    }

    /// Serves one request, and returns it together with what the lookup makes of the answer.
    fn asked(answer: &'static str, options: Json) -> (String, Result<Vec<Json>, String>) {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}/list", server.local_addr().unwrap());
        let serving = thread::spawn(move || {
            let (mut client, _) = server.accept().unwrap();
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                let mut byte = [0];
                client.read_exact(&mut byte).unwrap();
                request.extend(byte);
            }
            client.write_all(answer.as_bytes()).unwrap();
            String::from_utf8(request).unwrap()
        });
        let Json::Object(options) = options else { panic!("not a mapping") };
        let call = Call { terms: &[json!(address)], options: &options, around: &Nothing };
        let found = url(&call).map_err(|trouble| trouble.to_string());
        (serving.join().unwrap(), found)
    }

    const LINES: &str = "HTTP/1.1 200 OK\r\nContent-Length: 8\r\nConnection: close\r\n\r\none\ntwo\n";

    #[test]
    fn an_answer_is_split_into_lines_unless_it_is_wanted_whole() {
        let (request, found) = asked(LINES, json!({"use_proxy": false, "username": "me", "password": "p"}));
        assert_eq!(found.unwrap(), [json!("one"), json!("two")]);
        assert!(request.to_lowercase().contains("authorization: basic bwu6ca=="), "{request}");
        let (request, found) =
            asked(LINES, json!({"use_proxy": "no", "split_lines": "false", "headers": {"X-Of": "mine"}}));
        assert_eq!(found.unwrap(), [json!("one\ntwo\n")]);
        assert!(request.to_lowercase().contains("x-of: mine"), "{request}");
    }

    #[test]
    fn what_goes_wrong_is_named() {
        let missing = "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
        let (_, found) = asked(missing, json!({"use_proxy": false}));
        assert!(found.unwrap_err().contains("/list: the server answers with status 404"));
        let refused = |options: Json| {
            let Json::Object(options) = options else { panic!("not a mapping") };
            let call = Call { terms: &[json!("https://127.0.0.1:1/")], options: &options, around: &Nothing };
            url(&call).unwrap_err().to_string()
        };
        assert!(refused(json!({"ca_path": "/dev/null"})).contains("contains no certificate"));
        assert!(refused(json!({"timeout": "soon"})).contains("number of seconds"));
        let none = Map::new();
        let call = Call { terms: &[json!("no address")], options: &none, around: &Nothing };
        assert!(url(&call).is_err());
    }
}
