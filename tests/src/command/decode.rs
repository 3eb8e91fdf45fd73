//! `riak-node decode`: decodes frames from hex dumps, source code, and packet captures.

use std::fmt::Write as _;
use std::io::{IsTerminal, Read};
use std::path::PathBuf;
use std::process::ExitCode;
use std::{fs, io};

use riak_dynamic::arguments::SchemaArgs;
use riak_dynamic::json::{self, Binary};
use riak_dynamic::{Message, Protocol, quote};
use riak_runtime::Frame;
use serde_json::json;

use crate::display::write_full;
use crate::packet::{self, Packet, Stream};
use crate::pasted::{self, Pasted};
use crate::{print, print_message, text};

/// Decode frames of Riak's protocol
#[derive(clap::Args)]
#[command(after_help = "\
The bytes are hexadecimal digits with or without anything between them, a hex dump, an array in C, or what
Erlang, Go, Java, Node.js, Python and Ruby print of bytes; a file may also be a packet capture:
  riak-node decode 00 00 00 0c 00 0a 07 74 69 6d 65 6f 75 74 10 00")]
pub(crate) struct DecodeArgs {
    /// The bytes; without any, they are read from standard input
    #[arg(value_name = "HEX", allow_negative_numbers = true)]
    digits: Vec<String>,
    /// Read them from this file, which may also hold the bytes themselves
    #[arg(long, value_name = "FILE", conflicts_with = "digits")]
    file: Option<PathBuf>,
    /// The bytes are this message, without the length and the code of a frame
    #[arg(long, value_name = "NAME")]
    message: Option<String>,
    /// Print a JSON object for each frame
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    schema: SchemaArgs,
}

pub(crate) fn run(args: &DecodeArgs) -> Result<ExitCode, String> {
    let protocol = args.schema.protocol_for_logs()?;
    let streams = streams(args)?;
    let mut printer = Printer { protocol, json: args.json, text: String::new(), all_decoded: true };
    match &args.message {
        Some(name) => {
            let bytes: Vec<u8> = streams.iter().flat_map(|stream| &stream.bytes).copied().collect();
            let message = protocol.read(protocol.message(name)?, &bytes);
            printer.add_message(name, None, bytes.len(), &message);
        }
        None if streams.iter().all(|stream| stream.bytes.is_empty() && stream.fault.is_none()) => {
            return Err("there are no bytes to show".to_owned());
        }
        None => streams.iter().for_each(|stream| printer.add_frames(&stream.bytes)),
    }
    streams.iter().filter_map(|stream| stream.fault.as_ref()).for_each(|fault| printer.report(fault));
    print(&printer.text)?;
    Ok(if printer.all_decoded { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the bytes: a single stream, or one for each direction of a connection.
fn streams(args: &DecodeArgs) -> Result<Vec<Stream>, String> {
    let mut bytes = Vec::new();
    if !args.digits.is_empty() {
        bytes = args.digits.join(" ").into_bytes();
    } else if let Some(path) = &args.file {
        bytes = fs::read(path).map_err(|error| format!("{}: {error}", quote::argument(&path.to_string_lossy())))?;
    } else {
        if io::stdin().is_terminal() {
            print_message("paste the bytes, and end them with Ctrl-D");
        }
        io::stdin().read_to_end(&mut bytes).map_err(|error| format!("standard input: {error}"))?;
    }
    if let Some(packets) = packet::captured(&bytes) {
        return packet::streams(packets).ok_or_else(|| "the capture has no TCP packets that can be read".to_owned());
    }
    let pieces = match text::read(&bytes) {
        // The first byte of a frame is 0, which text does not contain.
        Some(text) if !text.contains('\0') => {
            let Pasted { pieces, note } = pasted::parse(&text)?;
            if let Some(note) = note {
                print_message(&format!("riak-node: {note}"));
            }
            pieces
        }
        _ => vec![bytes.clone()],
    };
    // The pasted bytes may also be captured packets.
    let streams = packet::streams(pieces.iter().map(|piece| Packet::from(&**piece)));
    Ok(streams.unwrap_or_else(|| pieces.into_iter().map(Stream::from).collect()))
}

/// The output of the command.
struct Printer {
    protocol: &'static Protocol,
    json: bool,
    text: String,
    /// Whether all bytes could be read.
    all_decoded: bool,
}

impl Printer {
    fn add_frames(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let Some((length, [code, rest @ ..])) = bytes.split_first_chunk::<4>() else {
                self.report(&format!("{} bytes are left, which are no frame: its length and code take 5", bytes.len()));
                break;
            };
            let length = u32::from_be_bytes(*length) as usize;
            if length == 0 {
                self.report("a frame of length 0, at which a node closes the connection");
                bytes = &bytes[4..];
                continue;
            }
            let body = &rest[..rest.len().min(length - 1)];
            if body.len() < length - 1 {
                self.report(&format!(
                    "the frame should have {length} bytes behind its length, and has {}; if this is only the body of \
                     a message, name it with --message",
                    rest.len() + 1
                ));
            }
            let name = self.protocol.name(*code).unwrap_or("unknown message");
            let frame = Frame { code: *code, body: body.into() };
            self.add_message(name, Some(*code), body.len(), &self.protocol.read_frame(&frame));
            bytes = &rest[body.len()..];
        }
    }

    fn add_message(&mut self, name: &str, code: Option<u8>, length: usize, message: &Message<'_>) {
        self.all_decoded &= message.is_valid();
        if self.json {
            let object = json!({ "code": code, "name": name, "body": json::object(message, Binary::Hex) });
            let _ = writeln!(self.text, "{object}");
            return;
        }
        let code = code.map_or_default(|code| format!("code {code}, "));
        let _ = writeln!(self.text, "{name} ({code}{length} bytes)");
        write_full(message, 1, &mut self.text);
    }

    fn report(&mut self, text: &str) {
        self.all_decoded = false;
        print_message(&format!("riak-node: {text}"));
    }
}
