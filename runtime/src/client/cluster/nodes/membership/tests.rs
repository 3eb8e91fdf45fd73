//! Tests of the rules that read reports: which cluster wins, which standing a node gets, and who is asked for peers.

use super::Standing;
use super::ask_for_peers::should_ask_for_peers;
use super::election::elect;
use super::report::{Answer, Report, ReportedPeers};
use super::standing::new_standing;
use crate::Blob;
use crate::client::error::NotSent;

/// Parses a word for each node: `awaited`, `overdue`, `refused`, `old`, or the name of a cluster. `+` or `-` follows if
/// the node has peers or none, `?` if it does not say, `*` if it may not, `~` if it does not serve the request, and `^` if
/// it is starting. A node that is down has a `!` in front. `a/refused` has named the cluster `a` before it refused.
fn reports(nodes: &str) -> Vec<Report> {
    let report = |word: &str| {
        let answer = word.trim_matches(['!', '+', '-', '?', '~', '*', '^']);
        let (vote, answer) = answer.split_once('/').unwrap_or((answer, answer));
        let vote = (vote.len() == 1).then(|| vote.into());
        Report {
            answer: match answer {
                "awaited" => Answer::Awaited,
                "overdue" => Answer::Overdue,
                "refused" => Answer::Refused { vote },
                "old" => Answer::Unsupported { vote },
                _ => Answer::Named(answer.into()),
            },
            peers: match word.chars().last() {
                Some('+') => ReportedPeers::HasPeers,
                Some('-') => ReportedPeers::NoPeers,
                Some('?') => ReportedPeers::CannotTell,
                Some('*') => ReportedPeers::Hidden,
                Some('^') => ReportedPeers::Starting,
                Some('~') => ReportedPeers::RequestFailed,
                _ => ReportedPeers::NotAsked,
            },
            contact_error: word.starts_with('!').then(|| NotSent::Closed.into()),
            name: Some("one node".into()),
            ..Report::default()
        }
    };
    nodes.split(' ').map(report).collect()
}

#[test]
fn a_cluster_wins_as_soon_as_no_answer_can_change_that() {
    for (nodes, present, expected) in [
        ("a a awaited", None, Some("a")),
        ("b a+ a", Some("b"), Some("a")),
        ("b- !a !a", Some("a"), Some("a")),
        // Without a majority, the nodes are asked for their peers.
        ("a awaited", None, None),
        ("a+ awaited", None, Some("a")),
        ("b- a", None, None),
        ("b- a+", Some("b"), Some("a")),
        ("b+ a+", Some("a"), Some("a")),
        // A node that may be empty needs a majority of the list.
        ("b- a-", None, None),
        ("b- !awaited !awaited", None, None),
        ("b- overdue overdue", None, None),
        ("b~ !awaited !awaited", None, None),
        ("b* !awaited !awaited", None, None),
        ("!b !awaited !awaited", None, None),
        ("b- b- !awaited", None, Some("b")),
        ("b- b- a+ !awaited !awaited", None, Some("a")),
        ("a* b-", None, Some("a")),
        ("a+ !awaited !awaited", None, Some("a")),
        // A node that responds first does not win for that reason.
        ("b+ awaited awaited", None, None),
        ("b+ overdue overdue", None, Some("b")),
        ("b- awaited", None, None),
        ("b- refused", None, None),
        ("a~ refused~", None, Some("a")),
        ("b- !awaited", None, None),
        ("a+ refused refused", None, Some("a")),
        ("a- a- refused- refused-", None, None),
        // Members that are down or restart keep the calls from going elsewhere.
        ("b- !a", Some("a"), Some("a")),
        ("b+ !a", Some("a"), Some("a")),
        ("b- !a b", Some("a"), None),
        ("b !a b", Some("a"), None),
        ("b+ a/refused~", Some("a"), Some("a")),
        ("b+ a/refused a/refused", Some("a"), Some("a")),
    ] {
        let (reports, present) = (reports(nodes), present.map(Blob::from));
        assert_eq!(elect(&reports, present.as_ref()), expected.map(Blob::from).as_ref(), "{nodes}, {present:?}");
    }
}

#[test]
fn the_first_node_gets_its_standing() {
    use Standing::{Inside, Outside, Unconfirmed};
    let present = Outside;
    for (nodes, chosen, expected) in [
        ("a a", Some("a"), Some(Inside)),
        ("b a a", Some("a"), Some(Outside)),
        ("!a a", Some("a"), Some(Unconfirmed)),
        ("a awaited", None, Some(Unconfirmed)),
        ("awaited a", Some("a"), None),
        ("b/refused+ a+", Some("a"), Some(Outside)),
        ("a/refused a a", Some("a"), Some(Unconfirmed)),
        ("a/refused+ a/refused+", Some("a"), Some(Inside)),
        ("a/refused+ a a", Some("a"), Some(Inside)),
        ("a/refused~ a/refused~", Some("a"), Some(Unconfirmed)),
        ("a/refused- a/refused~ !a", Some("a"), Some(Unconfirmed)),
        ("a/refused- a/refused- a/refused+", Some("a"), Some(Outside)),
        ("a/refused- a/refused- !awaited", Some("a"), Some(Inside)),
        ("a/refused? a/refused~ a/refused", Some("a"), Some(Unconfirmed)),
        ("a/refused? a/refused? a", Some("a"), Some(Unconfirmed)),
        ("a/refused? a/refused? !a", Some("a"), Some(Inside)),
        ("refused a/refused+ a/refused+", Some("a"), Some(Unconfirmed)),
        ("refused- a/refused+ a/refused+", Some("a"), Some(Outside)),
        ("refused+ a/refused+ a/refused+", Some("a"), Some(Inside)),
        ("refused+ a/refused~ a/refused~", Some("a"), Some(Unconfirmed)),
        ("old+ a a", Some("a"), Some(Inside)),
        ("old- a a", Some("a"), Some(Unconfirmed)),
        ("refused- a+", Some("a"), Some(Unconfirmed)),
        ("refused- refused- refused- a+", Some("a"), Some(Unconfirmed)),
        ("refused+ refused+ !a+", Some("a"), Some(Inside)),
        ("refused+ b-", None, Some(Inside)),
        ("refused+ awaited", None, Some(Inside)),
        ("refused refused a", None, Some(Unconfirmed)),
        ("refused awaited", None, Some(Unconfirmed)),
        // Without ids, peers decide.
        ("refused refused awaited", None, Some(Unconfirmed)),
        ("refused+ refused awaited", None, Some(Inside)),
        ("refused+ !awaited overdue", None, Some(Inside)),
        ("refused- !awaited overdue", None, Some(Unconfirmed)),
        ("refused~ !awaited overdue", None, Some(Unconfirmed)),
        ("old* !awaited !awaited", None, Some(Unconfirmed)),
        ("old* old+ !awaited", None, Some(Inside)),
        ("old- old+ old+", None, Some(Outside)),
        ("old- !old+ !old+", None, Some(Unconfirmed)),
        ("refused- refused~ refused~", None, Some(Unconfirmed)),
        ("refused- refused- !awaited", None, Some(Inside)),
        ("refused~ refused+ refused+", None, Some(Unconfirmed)),
        ("refused~ refused~ !awaited", None, Some(Inside)),
        ("refused^ refused^ !awaited", None, Some(Unconfirmed)),
        ("refused~ refused^ refused^", None, Some(Unconfirmed)),
        ("refused^", None, Some(Inside)),
    ] {
        let (reports, chosen) = (reports(nodes), chosen.map(Blob::from));
        assert_eq!(
            new_standing(present, &reports[0], &reports, chosen.as_ref()),
            expected.unwrap_or(present),
            "{nodes}"
        );
    }
}

#[test]
fn no_decision_waits_for_peers_that_are_not_asked_for() {
    let answers = ["a", "b", "refused", "a/refused", "b/refused", "old", "a/old"];
    let mut others = vec!["awaited".to_owned(), "!awaited".to_owned(), "overdue".to_owned()];
    for answer in answers {
        for peers in ["", "+", "-", "?", "~", "*", "^"] {
            others.extend([format!("{answer}{peers}"), format!("!{answer}{peers}")]);
        }
    }
    for first in answers {
        for second in &others {
            check_that_first_node_is_asked_if_needed(&format!("{first} {second}"));
            for third in &others {
                check_that_first_node_is_asked_if_needed(&format!("{first} {second} {third}"));
            }
        }
    }
}

/// Checks that the first node is asked for its peers if they would end the election, or confirm the node.
fn check_that_first_node_is_asked_if_needed(nodes: &str) {
    let before = reports(nodes);
    let mut after = before.clone();
    after[0].peers = ReportedPeers::HasPeers;
    for incumbent in [None, Some(&Blob::from("a"))] {
        let chosen = elect(&before, incumbent).or(incumbent);
        let standing = |reports: &[Report]| new_standing(Standing::Unconfirmed, &reports[0], reports, chosen);
        let ends_election = elect(&before, incumbent).is_none() && elect(&after, incumbent).is_some();
        let confirms_node = standing(&before) == Standing::Unconfirmed && standing(&after) == Standing::Inside;
        if ends_election || confirms_node {
            assert!(should_ask_for_peers(standing(&before), &before[0], &before), "{nodes}, {incumbent:?}");
        }
    }
}
