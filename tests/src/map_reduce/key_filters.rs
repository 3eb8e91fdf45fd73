//! Key filters: chains of functions that select keys of a bucket as inputs of a job.
//!
//! Each function gets the result of the previous function, and a key passes if the last function returns `true`.
//! Invariant: a chain that fails for one key ends the job.

use std::cmp::Ordering;

use percent_encoding::percent_decode;
use riak_runtime::Blob;
use riak_runtime::server::ErrorReply;
use strsim::generic_levenshtein;

use super::fault;
use crate::bucket::Bucket;
use crate::erlang::integer;
use crate::erlang::term::Term;
use crate::index::Regex;
use crate::refusal::Refusal;

/// The names that Riak knows.
const FILTER_NAMES: [&str; 24] = [
    "and",
    "between",
    "ends_with",
    "eq",
    "float_to_string",
    "greater_than",
    "greater_than_eq",
    "int_to_string",
    "less_than",
    "less_than_eq",
    "matches",
    "neq",
    "not",
    "or",
    "set_member",
    "similar_to",
    "sounds_like",
    "starts_with",
    "string_to_float",
    "string_to_int",
    "to_lower",
    "to_upper",
    "tokenize",
    "urldecode",
];

/// A function of one value, which returns `None` if it crashes.
type Filter = Box<dyn Fn(Term) -> Option<Term>>;

/// Returns the keys that pass all filters.
///
/// # Errors
///
/// If Riak does not know a filter, or a filter crashes. If a filter's arguments are invalid, the partition's process
/// crashes, and the job times out.
pub(super) fn apply(bucket: &Bucket, filters: &[Term], keys: Vec<Blob>) -> Result<Vec<Blob>, ErrorReply> {
    for filter in filters {
        let Some((name, _)) = parts(filter) else {
            return Err(fault::invalid_inputs(&format!(
                "{{function_clause,[{{riak_kv_mapred_filters,build_filter,[{filter}]}}]}}"
            )));
        };
        if !FILTER_NAMES.iter().any(|existing| *name == *existing) {
            let bad = Term::pair(Term::atom("bad_filter"), Term::Binary(name.clone()));
            return Err(fault::invalid_inputs(&Term::pair(Term::atom("error"), bad)));
        }
    }
    let chain = chain(filters).ok_or(Refusal::Timeout)?;
    let mut passed = Vec::new();
    for key in keys {
        let result = chain(Term::Binary(key.clone()))
            .ok_or_else(|| fault::key_filter_crash(&Term::pair(bucket.to_term(), Term::List(filters.to_vec()))))?;
        if result.is_atom("true") {
            passed.push(key);
        }
    }
    Ok(passed)
}

/// Splits a filter into its name and its arguments.
fn parts(filter: &Term) -> Option<(&Blob, &[Term])> {
    let Term::List(parts) = filter else { return None };
    let [Term::Binary(name), arguments @ ..] = &**parts else { return None };
    Some((name, arguments))
}

/// Returns the chain of these filters, or `None` if a filter has invalid arguments.
fn chain(filters: &[Term]) -> Option<Filter> {
    if filters.is_empty() {
        return Some(Box::new(|_| Some(Term::atom("true"))));
    }
    let filters = filters.iter().map(filter).collect::<Option<Vec<_>>>()?;
    Some(Box::new(move |value| filters.iter().try_fold(value, |value, filter| filter(value))))
}

fn boolean(value: bool) -> Term {
    Term::atom(if value { "true" } else { "false" })
}

/// Returns the boolean that a chain returns for a value, or `None` if it crashes or returns anything else.
fn decide(chain: &Filter, value: Term) -> Option<bool> {
    let result = chain(value)?;
    if result.is_atom("true") { Some(true) } else { result.is_atom("false").then_some(false) }
}

/// Returns a function that tests the text of its value.
fn text_filter(test: impl Fn(&[u8]) -> bool + 'static) -> Filter {
    Box::new(move |value| Some(boolean(test(&text(&value)?))))
}

/// Returns a function that tests its value.
fn value_filter(test: impl Fn(&Term) -> bool + 'static) -> Filter {
    Box::new(move |value| Some(boolean(test(&value))))
}

/// Returns the function of a filter, or `None` if its arguments are invalid.
fn filter(filter: &Term) -> Option<Filter> {
    let (name, arguments) = parts(filter)?;
    let first = || arguments.first().cloned();
    let compared =
        |accepts: fn(Ordering) -> bool| first().map(|than| value_filter(move |value| accepts(value.order(&than))));
    let function: Filter = match name.as_slice() {
        b"int_to_string" => Box::new(|value| match value {
            Term::Integer(integer) => Some(Term::Binary(integer.to_string().into())),
            _ => None,
        }),
        b"string_to_int" => Box::new(|value| integer::parse(&text(&value)?).map(Term::Integer)),
        b"float_to_string" => Box::new(|value| match value {
            Term::Float(_) => text(&value).map(|text| Term::Binary(text.into())),
            _ => None,
        }),
        b"string_to_float" => Box::new(|value| {
            let text = String::from_utf8(text(&value)?).ok()?;
            // Erlang parses a float only if it has a decimal point.
            let number: f64 = text.contains('.').then(|| text.parse().ok())??;
            number.is_finite().then_some(Term::Float(number))
        }),
        b"to_upper" => Box::new(|value| Some(Term::string(&text(&value)?.to_ascii_uppercase()))),
        b"to_lower" => Box::new(|value| Some(Term::string(&text(&value)?.to_ascii_lowercase()))),
        b"tokenize" => {
            let [separators, number, ..] = arguments else { return None };
            let (separators, number) = (text(separators)?, number.to_string());
            Box::new(move |value| {
                let text = text(&value)?;
                let mut tokens = text.split(|byte| separators.contains(byte)).filter(|token| !token.is_empty());
                tokens.nth(number.parse::<usize>().ok()?.checked_sub(1)?).map(Term::binary)
            })
        }
        b"urldecode" => Box::new(|value| Some(Term::string(&url_decoded(&text(&value)?)))),
        b"greater_than" => compared(Ordering::is_gt)?,
        b"greater_than_eq" => compared(Ordering::is_ge)?,
        b"less_than" => compared(Ordering::is_lt)?,
        b"less_than_eq" => compared(Ordering::is_le)?,
        b"between" => {
            let [low, high, rest @ ..] = arguments else { return None };
            let (low, high) = (low.clone(), high.clone());
            let inclusive = !matches!(rest, [inclusive] if inclusive.is_atom("false"));
            value_filter(move |value| {
                let (above, below) = (value.order(&low), value.order(&high));
                if inclusive { above.is_ge() && below.is_le() } else { above.is_gt() && below.is_lt() }
            })
        }
        b"matches" => {
            let regex = Regex::new(&text(&first()?)?.into()).ok()?;
            text_filter(move |text| regex.is_match(text))
        }
        b"eq" => first().map(|other| value_filter(move |value| *value == other))?,
        b"neq" => first().map(|other| value_filter(move |value| *value != other))?,
        b"set_member" => {
            let members = arguments.iter().map(text).collect::<Option<Vec<_>>>()?;
            text_filter(move |text| members.iter().any(|member| *member == text))
        }
        b"similar_to" => {
            let [other, most, ..] = arguments else { return None };
            let (other, most) = (text(other)?, most.clone());
            text_filter(move |text| {
                let distance = i64::try_from(generic_levenshtein(&text.to_vec(), &other)).unwrap_or(i64::MAX);
                Term::integer(distance).order(&most).is_le()
            })
        }
        b"starts_with" => {
            let start = text(&first()?)?;
            text_filter(move |text| text.starts_with(&start))
        }
        b"ends_with" => {
            let end = text(&first()?)?;
            text_filter(move |text| text.ends_with(&end))
        }
        b"and" => combine_chains(arguments, false)?,
        b"or" => combine_chains(arguments, true)?,
        b"not" => {
            let Term::List(filters) = arguments.first()? else { return None };
            let chain = chain(filters)?;
            Box::new(move |value| Some(boolean(!decide(&chain, value)?)))
        }
        // Riak knows the name `sounds_like`, but has no function for it.
        _ => return None,
    };
    Some(function)
}

/// Returns a function that calls the chains in turn until one returns `decisive`.
fn combine_chains(chains: &[Term], decisive: bool) -> Option<Filter> {
    let chains = chains.iter().map(|filters| match filters {
        Term::List(filters) => chain(filters),
        _ => None,
    });
    let chains = chains.collect::<Option<Vec<_>>>()?;
    Some(Box::new(move |value| {
        for chain in &chains {
            if decide(chain, value.clone())? == decisive {
                return Some(boolean(decisive));
            }
        }
        Some(boolean(!decisive))
    }))
}

/// Converts a value to the text that most functions work on.
fn text(value: &Term) -> Option<Vec<u8>> {
    match value {
        Term::Binary(bytes) => Some(bytes.to_vec()),
        Term::List(_) => value.as_string(),
        Term::Float(number) => {
            let text = format!("{number:.20e}");
            let (digits, exponent) = text.split_once('e')?;
            let exponent: i32 = exponent.parse().ok()?;
            let sign = if exponent < 0 { '-' } else { '+' };
            Some(format!("{digits}e{sign}{:02}", exponent.unsigned_abs()).into())
        }
        _ => Some(value.to_string().into()),
    }
}

/// Decodes the first value of a query string.
fn url_decoded(text: &[u8]) -> Vec<u8> {
    let value = text.iter().take_while(|byte| !matches!(byte, b'&' | b';'));
    let with_spaces: Vec<u8> = value.map(|&byte| if byte == b'+' { b' ' } else { byte }).collect();
    percent_decode(&with_spaces).collect()
}

#[cfg(test)]
mod tests {
    use super::apply;
    use crate::bucket::Bucket;
    use crate::erlang::json;
    use crate::erlang::term::Term;

    fn bucket() -> Bucket {
        Bucket::named(None, &"b".into())
    }

    fn passing(filters: &str, keys: &[&str]) -> Vec<String> {
        let Some(Term::List(filters)) = json::decode(filters.as_bytes()) else { panic!("{filters}") };
        let passed = apply(&bucket(), &filters, keys.iter().copied().map(Into::into).collect()).unwrap();
        passed.iter().map(|key| key.to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn each_filter_gets_the_result_of_the_previous_filter() {
        let keys = ["basho-20101215", "google-20110103", "yahoo-20090613"];
        for (filters, expected) in [
            (r#"[["tokenize","-",2],["ends_with","0613"]]"#, &keys[2..]),
            (r#"[["tokenize","-",2],["string_to_int"],["greater_than",20100000]]"#, &keys[..2]),
            (r#"[["tokenize","-",2],["string_to_int"],["between",20101215,20110103,false]]"#, &[]),
            (r#"[["tokenize","-",2],["string_to_int"],["int_to_string"],["eq","20090613"]]"#, &keys[2..]),
            (r#"[["to_upper"],["starts_with","GOO"]]"#, &keys[1..2]),
            (r#"[["matches","o-2.*3$"]]"#, &keys[2..]),
            (r#"[["tokenize","-",1],["set_member","basho","google"]]"#, &keys[..2]),
            (r#"[["tokenize","-",1],["similar_to","gogle",1]]"#, &keys[1..2]),
            (r#"[["and",[["tokenize","-",1],["neq","basho"]],[["ends_with","3"]]]]"#, &keys[1..]),
            (r#"[["or",[["starts_with","b"]],[["starts_with","y"]]]]"#, &[keys[0], keys[2]]),
            (r#"[["not",[["starts_with","b"]]]]"#, &keys[1..]),
            // The last result is no boolean.
            (r#"[["tokenize","-",1]]"#, &[]),
            // `to_upper` returns a list, which is never equal to a binary.
            (r#"[["to_upper"],["eq","GOOGLE-20110103"]]"#, &[]),
        ] {
            assert_eq!(passing(filters, &keys), expected, "{filters}");
        }
        assert_eq!(passing(r#"[["urldecode"],["starts_with","a b/"]]"#, &["a+b%2Fc", "a%2"]), ["a+b%2Fc"]);
        let floats = r#"[["string_to_float"],["float_to_string"],["eq","1.50000000000000000000e+00"]]"#;
        assert_eq!(passing(floats, &["1.5", "2.5"]), ["1.5"]);
    }

    #[test]
    fn unknown_and_failing_filters_are_errors() {
        let error = |filters: &str| {
            let Some(Term::List(filters)) = json::decode(filters.as_bytes()) else { panic!("{filters}") };
            apply(&bucket(), &filters, vec!["key".into()]).unwrap_err().to_string()
        };
        assert!(error(r#"[["nope"]]"#).contains("Error sending inputs: {error,{bad_filter,<<"));
        for hanging in [r#"[["tokenize"]]"#, r#"[["between","a"]]"#, r#"[["sounds_like","x"]]"#] {
            assert_eq!(error(hanging), "timeout", "{hanging}");
        }
        for crashing in [
            r#"[["string_to_int"]]"#,
            r#"[["tokenize","-",2]]"#,
            r#"[["tokenize","-","x"]]"#,
            r#"[["not",[["to_upper"]]]]"#,
        ] {
            let text = error(crashing).replace('\\', "");
            assert!(text.contains(r#"{"phase":"listkeys","error":"function_clause","input":"{<<"b">>,[["#), "{text}");
        }
    }
}
