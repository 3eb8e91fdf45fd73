//! `riak-node --console`: commands that are typed while the nodes run.

use std::io::BufRead;
use std::{io, thread};

use riak_codegen::suggest::did_you_mean;
use riak_dynamic::quote::excerpt;
use tokio::sync::mpsc;

/// A command that changes the state of nodes. Nodes are numbered from 1, as in their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ConsoleCommand {
    Stop(usize),
    Start(usize),
    Freeze(usize),
    Thaw(usize),
    CutOff(Vec<usize>),
    Heal,
}

/// The commands, for messages and for `--help`.
const COMMANDS: [&str; 6] = ["stop", "start", "freeze", "thaw", "cut-off", "heal"];

/// Parses a command for a cluster of `nodes` nodes.
///
/// # Errors
///
/// If there is no such command or node. The error is a text for the user.
pub(crate) fn parse(line: &str, nodes: usize) -> Result<ConsoleCommand, String> {
    let mut words = line.split_whitespace();
    let command = words.next().unwrap_or_default();
    let numbers: Vec<usize> = words
        .map(|word| match word.parse() {
            Ok(number) if (1..=nodes).contains(&number) => Ok(number),
            _ => Err(format!("there is no node {word}: there are 1 to {nodes}")),
        })
        .collect::<Result<_, _>>()?;
    match (command, &numbers[..]) {
        ("stop", &[node]) => Ok(ConsoleCommand::Stop(node)),
        ("start", &[node]) => Ok(ConsoleCommand::Start(node)),
        ("freeze", &[node]) => Ok(ConsoleCommand::Freeze(node)),
        ("thaw", &[node]) => Ok(ConsoleCommand::Thaw(node)),
        ("cut-off", [_, ..]) => Ok(ConsoleCommand::CutOff(numbers)),
        ("heal", []) => Ok(ConsoleCommand::Heal),
        ("heal", _) => Err("heal is for all nodes: write it alone".to_owned()),
        (command, _) if COMMANDS.contains(&command) => Err(format!("name one node: {command} {nodes}")),
        _ => {
            let suggestion = did_you_mean(command, COMMANDS);
            Err(format!("there is no command {}{suggestion}; there are {}", excerpt(command), COMMANDS.join(", ")))
        }
    }
}

/// Returns the lines of standard input as they are typed.
pub(crate) fn lines() -> mpsc::UnboundedReceiver<String> {
    let (sender, receiver) = mpsc::unbounded_channel();
    // In a thread of its own, because reading cannot be interrupted when the program ends.
    thread::spawn(move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            if !line.trim().is_empty() && sender.send(line).is_err() {
                return;
            }
        }
    });
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_name_nodes_from_1() {
        assert_eq!(parse("stop 2", 3), Ok(ConsoleCommand::Stop(2)));
        assert_eq!(parse(" cut-off 1 3 ", 3), Ok(ConsoleCommand::CutOff(vec![1, 3])));
        assert_eq!(parse("heal", 1), Ok(ConsoleCommand::Heal));
        for (line, hint) in [
            ("stop 4", "1 to 3"),
            ("stop 0", "1 to 3"),
            ("stop", "stop 3"),
            ("stop 1 2", "one node"),
            ("heal 1", "write it alone"),
            ("stpo 1", "did you mean \"stop\"?"),
            ("quit", "there are stop, start"),
        ] {
            let error = parse(line, 3).unwrap_err();
            assert!(error.contains(hint), "{line}: {error}");
        }
    }
}
