use super::*;

/// `openssl ca -selfsign -startdate 20260101000000Z -enddate 20260401000000Z` of `/O=lab/CN=etcd1`.
const NAMED: &str = "-----BEGIN CERTIFICATE-----
MIHjMIGWAgEBMAUGAytlcDAeMQwwCgYDVQQKDANsYWIxDjAMBgNVBAMMBWV0Y2Qx
MB4XDTI2MDEwMTAwMDAwMFoXDTI2MDQwMTAwMDAwMFowHjEMMAoGA1UECgwDbGFi
MQ4wDAYDVQQDDAVldGNkMTAqMAUGAytlcAMhAG6ubgzQxpJzLZA0UReQ65BM6IjW
qY105ZImgOo4kGUUMAUGAytlcANBAEy/0oUBs0wApR/dQHX0UjZ7cCNSmZWs++pB
9yMtFWj8Tsrj2Uxg2SGPh0PhOPkoL99ihyHSZ3jCNnz5CgBdYQ8=
-----END CERTIFICATE-----
";
/// Like [`NAMED`], for `/O=clients`.
const NAMELESS: &str = "-----BEGIN CERTIFICATE-----
MIHKMH4CAQEwBQYDK2VwMBIxEDAOBgNVBAoMB2NsaWVudHMwHhcNMjYwMTAxMDAw
MDAwWhcNMjYwNDAxMDAwMDAwWjASMRAwDgYDVQQKDAdjbGllbnRzMCowBQYDK2Vw
AyEA6vfliXoilK2/mhQbLnM5qhKHGwT4hQMiepyPeSmiXFcwBQYDK2VwA0EAAwPy
7CSNk/WApaMylOaVp1bWa2Ho3HrNMmN7XOYMMOaPcikmPtTK+5bZxcNUwz/DY146
5aI++vEbhwTVA4M8Dg==
-----END CERTIFICATE-----
";

/// `openssl req -x509 -newkey ed25519 -nodes -subj /CN=etcd1 -addext subjectAltName=IP:10.0.0.1`.
const ALSO_BY_ADDRESS: &str = "-----BEGIN CERTIFICATE-----
MIIBRzCB+qADAgECAhQarC5sgb1weZAhgk9y1xr1KYitKDAFBgMrZXAwEDEOMAwG
A1UEAwwFZXRjZDEwIBcNMjYxMTI4MTk1OTMxWhgPMjEwOTAxMTcxOTU5MzFaMBAx
DjAMBgNVBAMMBWV0Y2QxMCowBQYDK2VwAyEAp7hhn+rPx/gN5iA3n4J5t4kWE0QL
ZrT9yx2aThSWrXajZDBiMB0GA1UdDgQWBBTvMSCrvRtvpea4A11Omcj9NRJkvzAf
BgNVHSMEGDAWgBTvMSCrvRtvpea4A11Omcj9NRJkvzAPBgNVHRMBAf8EBTADAQH/
MA8GA1UdEQQIMAaHBAoAAAEwBQYDK2VwA0EAVE6fW533/3iGOSvMe2OunYlOy+6C
FIEwKF7TeelqEM9dr4t/BjvJffQhkux2XbyvnjdUdqDLe9LhYhTWAP6xAw==
-----END CERTIFICATE-----
";

/// Signed by `CN=ca`: `subjectAltName=IP:10.0.0.1,IP:fd00::1,DNS:etcd1`, `extendedKeyUsage=serverAuth`.
const FOR_SERVERS: &str = "-----BEGIN CERTIFICATE-----
MIIBtDCCAVugAwIBAgIUcXk5hQhtiOhgVXFFoNTCXuO18bAwCgYIKoZIzj0EAwIw
DTELMAkGA1UEAwwCY2EwIBcNMjYxMjIxMDkzMzMxWhgPMjEwOTAyMDkwOTMzMzFa
MBAxDjAMBgNVBAMMBWV0Y2QxMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEgyW0
Ul2Z8Zbwo7vu1C/4XnMdqQKNh7pirhhsOMMs2uH0UkH8zUiWCmEc2XZCIKriS8dQ
KHSD69Ds414t1t6yHqOBkzCBkDAdBgNVHQ4EFgQUfj6td8j7pKnxYjzhdVbQAsz4
E1cwHwYDVR0jBBgwFoAUe3uugpSC9iOZ9j6A3UD0MIm6RnQwDwYDVR0TAQH/BAUw
AwEB/zAoBgNVHREEITAfhwQKAAABhxD9AAAAAAAAAAAAAAAAAAABggVldGNkMTAT
BgNVHSUEDDAKBggrBgEFBQcDATAKBggqhkjOPQQDAgNHADBEAiBCbSqFuvg/OjPa
64EiMlrq+R1jZZjl/Ms8Wj7SZPDzOgIgcscxlmEosHIO45GSPRUh3YoSukOelDMV
Tj+SNFoqvUo=
-----END CERTIFICATE-----
";

/// Signed by `CN=ca` with `-sha1`: `subjectAltName=IP:10.0.0.1`, `extendedKeyUsage=serverAuth,clientAuth`.
const BY_SHA1: &str = "-----BEGIN CERTIFICATE-----
MIIBpDCCAUugAwIBAgIUMqOzGCm1SgPSq3KFeLnFcLD1BfUwCQYHKoZIzj0EATAN
MQswCQYDVQQDDAJjYTAgFw0yNjEyMjEwOTMzMzFaGA8yMTA5MDIwOTA5MzMzMVow
EDEOMAwGA1UEAwwFZXRjZDEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATZ9woY
kF1MfBTlbrDjdLPi8wQNgBqmt34Lh4qPGp29rGiuriJntx6LVdAKMPjQtcLAoezu
7PIbjQ76MxXHtnG5o4GEMIGBMB0GA1UdDgQWBBRuq9S5KldnDto8ETDJEHXL5e9i
fzAfBgNVHSMEGDAWgBR7e66ClIL2I5n2PoDdQPQwibpGdDAPBgNVHRMBAf8EBTAD
AQH/MA8GA1UdEQQIMAaHBAoAAAEwHQYDVR0lBBYwFAYIKwYBBQUHAwEGCCsGAQUF
BwMCMAkGByqGSM49BAEDSAAwRQIgNW4IdH4USqKp9UAxd5QowjAxM2/snOk7CSR6
eJQh+zkCIQCXiGNbzEta4BNkksZVVgP9YXHJ2M+km9V9v4ofXw6ZbA==
-----END CERTIFICATE-----
";

fn one(pem: &str) -> Certificate {
    certificates(pem.as_bytes()).unwrap().remove(0)
}

#[test]
fn names_and_times_are_read() {
    let found = one(NAMED);
    assert_eq!(found.common_name.as_deref(), Some("etcd1"));
    assert!(found.subject.contains("CN=etcd1"), "{}", found.subject);
    assert_eq!(found.begins.to_string(), "2026-01-01T00:00:00Z");
    assert_eq!(found.ends.to_string(), "2026-04-01T00:00:00Z");
    assert_eq!(one(NAMELESS).common_name, None);
    assert_eq!((found.alt_names, one(ALSO_BY_ADDRESS).alt_names), (false, true));
    assert_eq!(certificates(format!("{NAMED}{NAMELESS}").as_bytes()).unwrap().len(), 2);
}

#[test]
fn a_certificate_is_valid_between_its_two_dates() {
    let at = |moment: &str| one(NAMED).at(moment.parse().unwrap());
    assert_eq!(at("2025-12-31T23:59:59Z"), Term::NotYet);
    assert_eq!(at("2026-01-01T00:00:00Z"), Term::Holds);
    assert_eq!(at("2026-03-01T23:59:59Z"), Term::Holds);
    assert_eq!(at("2026-03-02T00:00:01Z"), Term::EndsSoon(29));
    assert_eq!(at("2026-04-01T00:00:00Z"), Term::EndsSoon(0));
    assert_eq!(at("2026-04-01T00:00:01Z"), Term::Over);
}

#[test]
fn an_invalid_certificate_is_reported() {
    assert_eq!(certificates(b""), Err(CertificateFault::None));
    assert_eq!(
        certificates(b"-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"),
        Err(CertificateFault::None)
    );
    let broken = NAMED.replacen("MIH", "AAA", 1);
    assert!(matches!(certificates(broken.as_bytes()), Err(CertificateFault::Broken(_))));
}

#[test]
fn peer_certificates_are_read() {
    let (servers, sha1) = (one(FOR_SERVERS), one(BY_SHA1));
    assert_eq!(servers.names, ["etcd1"]);
    assert_eq!(servers.addresses, ["10.0.0.1".parse::<IpAddr>().unwrap(), "fd00::1".parse().unwrap()]);
    assert_eq!((servers.for_clients, servers.sha1), (false, false));
    assert_eq!((sha1.for_clients, sha1.sha1), (true, true));
    // Without extendedKeyUsage a certificate is valid for every use.
    assert!(one(NAMED).for_clients && one(ALSO_BY_ADDRESS).for_clients);
}

#[test]
fn a_star_stands_for_one_label() {
    assert!(covers("a.example.org", "A.example.org") && covers("*.example.org", "a.example.org"));
    assert!(!covers("*.example.org", "a.b.example.org") && !covers("*.example.org", "example.org"));
}
