//! Tests of arguments, nodes that cannot be reached, and exit codes.

use std::env::consts::EXE_SUFFIX;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::process::{Command, Stdio};
use std::{fs, thread};

use riak_testkit::{ReservedAddr, SecuredNode, Security};

use crate::{PROGRAM, command, node, riak, riak_with_input, run};

#[tokio::test(flavor = "multi_thread")]
async fn a_ping_checks_each_node() {
    let node = node().await;
    let pinged = riak(&node, &["ping"]);
    let text = pinged.text();
    assert!(text.starts_with(&node.addr().to_string()) && text.ends_with(" ms\n"), "{text}");
    let down = ReservedAddr::new().unwrap();
    let address = down.addr();
    let url = format!("riak://{},{address}", node.addr());
    let pinged = riak(&node, &["ping", "--url", &url]);
    assert_eq!((pinged.code, String::from_utf8_lossy(&pinged.stdout).lines().count()), (4, 1), "{}", pinged.stderr);
    assert!(pinged.stderr.contains("1 of 2 nodes do not respond"), "{}", pinged.stderr);
    let url = format!("riak://{address}");
    riak(&node, &["--url", &url, "ping"]).assert_fails(1, "no node responds");
    riak(&node, &["--url", &url, "get", "b", "k"]).assert_fails(1, &address.to_string());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ping_says_why_a_server_is_not_a_node() {
    let node = node().await;
    // Accepts connections, and never responds.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let http = http_server();
    let url = format!("riak://{},{},{http}", silent.local_addr().unwrap(), node.addr());
    let pinged = riak(&node, &["--url", &url, "ping"]);
    assert_eq!((pinged.code, String::from_utf8_lossy(&pinged.stdout).lines().count()), (4, 1), "{}", pinged.stderr);
    assert!(pinged.stderr.contains("no response came in time"), "{}", pinged.stderr);
    assert!(pinged.stderr.contains(&format!("{http}: ")), "{}", pinged.stderr);
    let text =
        "the server speaks HTTP: connect to the port of this protocol, which in Riak is the port of protocol buffers";
    assert!(pinged.stderr.contains(text), "{}", pinged.stderr);
    riak(&node, &["--url", &format!("riak://{http}"), "get", "users", "ada"]).assert_fails(1, text);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_port_gets_a_hint() {
    // Accepts connections, and never responds, like Riak's HTTP port.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap();
    let mut get = command(&node().await, &["--url", &format!("riak://{address}"), "get", "users", "ada"]);
    let mut child = get.stderr(Stdio::piped()).spawn().unwrap();
    let mut hint = String::new();
    BufReader::new(child.stderr.take().unwrap()).read_line(&mut hint).unwrap();
    assert!(hint.contains(&address.to_string()) && hint.contains("the port for protocol buffers is 8087"), "{hint}");
    assert_eq!(child.try_wait().unwrap(), None, "it goes on waiting");
    child.kill().unwrap();
    child.wait().unwrap();
}

/// Starts a server on a port that Riak uses for HTTP. Like Riak, it does not respond to other protocols.
fn http_server() -> SocketAddr {
    let mut ports = (10_018..=10_098).step_by(10);
    let listener = ports.find_map(|port| TcpListener::bind(("127.0.0.1", port)).ok()).expect("a port is free");
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for mut socket in listener.incoming().map(Result::unwrap) {
            thread::spawn(move || {
                let mut first_bytes = [0; 4];
                socket.read_exact(&mut first_bytes)?;
                if &first_bytes == b"GET " {
                    socket.write_all(b"HTTP/1.1 200 OK\r\n\r\nOK")?;
                }
                // Closing with unread input would reset the connection, and Windows would then discard the response.
                io::copy(&mut socket, &mut io::sink()).map(drop)
            });
        }
    });
    address
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_about_arguments_say_what_to_write() {
    let node = node().await;
    for (args, hint) in [
        (&["--url", "http://db:8098", "ping"][..], "riak://"),
        (&["--url", "riak://db?timout=5s", "ping"], "did you mean `timeout`?"),
        (&["--url", "riak://db?xyz=5s", "ping"], "riak-cli --help"),
        (&["get", "users"], "<KEY>"),
        (&["get", "", "k"], "it is empty"),
        (&["lst"], "ls"),
    ] {
        riak(&node, args).assert_fails(2, hint);
    }
    let usage = riak(&node, &["get", "users"]).stderr;
    assert!(usage.contains(&format!("Usage: riak-cli{EXE_SUFFIX} get")) && !usage.contains("--url"), "{usage}");
}

/// A part of the hint at a URL in the wrong place.
const URL_HINT: &str = "write `--url` before it";

#[tokio::test(flavor = "multi_thread")]
async fn a_url_with_a_password_is_refused_unless_it_is_the_value_of_url() {
    let node = node().await;
    for url in [
        "riak://ada:Hunter2@db",
        "RIAK://ada:Hunter%402@db-1,db-2:8087?tls=full",
        "riak://ada:Hunter=Hunter Hunter@Hunter?Hunter@db",
        "riak://ada@db?password=Hunter2&tls=full\r\n",
    ] {
        for args in [
            &["ping", url][..],
            &[url, "ping"],
            &["export", url],
            &["export", "users", url],
            &["get", "users", url],
            &["put", url, "k", "v"],
            &["put", "b", "k", url],
            &["put", "--", "b", "--url", url],
            &["call", "get", "--proto", url],
            &["--url", &node.url(), "ping", url],
        ] {
            let refused = riak(&node, args);
            refused.assert_fails(2, "an argument has a riak:// URL with a password");
            let text = refused.stderr;
            assert!(text.contains(URL_HINT) && !text.to_lowercase().contains("hunter"), "{args:?}: {text}");
        }
    }
    riak(&node, &["put", "b", "k", "v", "--index=u_bin=riak://ada:Hunter2@db"]).assert_fails(2, "with a password");
    assert!(node.store().is_empty());
    riak(&node, &["ping", "riak://db:8087"]).assert_fails(2, URL_HINT);
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_of_usage_quote_no_argument_that_may_have_a_password() {
    let node = node().await;
    for text in ["ada:Hunter2@db", "ada:Hunter=Hunter-Hunter@db"] {
        for args in [
            &["ping", text][..],
            &[text, "ping"],
            &["import", text],
            &["export", "users", text],
            &["get", "users", "ada", text],
            &["props", "users", text],
            &["put", "b", "k", "v", &format!("--index=age_int={text}")],
            &["call", text],
            &["call", "get", text],
            &["call", "get", &format!(r#"{{"r":"{text}"}}"#)],
            &["call", "get", "--proto", text],
            &["ls", "users", "--index", text],
            &["ls", "users", &format!("--index=age_int={text}")],
            &["completions", text],
        ] {
            let refused = riak(&node, args);
            assert!(refused.code == 2 && !refused.stderr.to_lowercase().contains("hunter"), "{args:?}: {refused:?}");
        }
    }
    riak(&node, &["put", "b", "user:ada@example.com", "v", "--index", "age=3"]).assert_fails(2, "age_int");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_value_of_url_gets_no_hint_and_does_not_change_the_error() {
    let node = node().await;
    let plain = riak(&node, &["export", "users", "file"]).stderr;
    for args in [&["--url", "riak://riak:riak@db"][..], &["--url=riak://ada:file@db"]] {
        assert_eq!(riak(&node, &[args, &["export", "users", "file"]].concat()).stderr, plain);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_and_values_can_still_have_each_form() {
    let (node, url) = (node().await, "riak://ada:secret@db");
    riak_with_input(&node, &["put", "users", "user:ada@example.com"], url.as_bytes()).text();
    assert_eq!(riak(&node, &["get", "users", "user:ada@example.com"]).text(), url);
    riak(&node, &["put", "links", "riak://ada@db:8087", r#"{"at":"riak://db:8087","by":"ada@example.com"}"#]).text();
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread")]
async fn a_url_that_is_not_utf8_shows_no_password() {
    use std::os::unix::ffi::OsStrExt;

    let mut ping = command(&node().await, &["ping"]);
    ping.arg(std::ffi::OsStr::from_bytes(b"riak://ada:s\xe9same@db"));
    run(ping, b"").assert_fails(2, "a riak:// URL with a password");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_environment_has_the_password_that_the_url_lacks() {
    let node = node().await;
    let certificate = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let security =
        Security::new(certificate.cert.pem(), certificate.signing_key.serialize_pem()).password("ada", "secret");
    let secured = SecuredNode::start(node.addr(), security).await.unwrap();
    let ca = tempfile::NamedTempFile::new().unwrap();
    fs::write(&ca, certificate.cert.pem()).unwrap();
    let url = |user: &str| format!("riak://{user}@{}?ca={}", secured.addr(), ca.path().display());
    let ping = |variable_url: &str, args: &[&str], password: &str| {
        let mut ping = command(&node, &[&["ping"], args].concat());
        ping.env("RIAK_URL", variable_url).env("RIAK_PASSWORD", password);
        run(ping, b"")
    };
    ping(&url("ada"), &[], "secret").text();
    for password in ["old", ""] {
        ping(&url("ada"), &["--url", &url("ada:secret")], password).text();
        ping(&url("ada:secret"), &[], password).text();
    }
    let refused = ping(&url("ada"), &[], "wrong");
    refused.assert_fails(1, "check the user, the password");
    assert!(!refused.stderr.contains("wrong"), "{}", refused.stderr);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_password_is_ignored_if_the_url_has_no_user() {
    let node = node().await;
    let mut ping = command(&node, &["ping"]);
    ping.env("RIAK_PASSWORD", "secret");
    assert_eq!(run(ping, b"").code, 0);
    let mut help = Command::new(PROGRAM);
    help.env("RIAK_URL", "riak://ada:secret@db").arg("--help");
    let help = run(help, b"");
    assert!(help.text().contains("\n  timeout (time or off)") && !help.text().contains("secret"), "{}", help.text());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_completion_script_has_the_commands() {
    let script = riak(&node().await, &["completions", "bash"]);
    assert!(script.text().contains("riak__cli,export)") && !script.text().contains("riak__subcmd__cli"));
}
