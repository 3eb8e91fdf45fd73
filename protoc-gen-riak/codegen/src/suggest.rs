//! Finds the name that was probably meant by a misspelt name.

/// The length of the longest name that is compared, because a comparison takes quadratic time.
const MAX_CHARS: usize = 100;

/// Returns the candidate that is most similar to `written`, if at most a third of the characters, and at most three
/// characters, differ. Returns nothing for a name of one character, or of more than 100.
///
/// ```
/// use riak_codegen::suggest::nearest;
///
/// assert_eq!(nearest("defualt", ["default", "deprecated"]), Some("default"));
/// assert_eq!(nearest("flavour", ["default", "deprecated"]), None);
/// ```
pub fn nearest<'a>(written: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let written: Vec<char> = written.chars().collect();
    if !(2..=MAX_CHARS).contains(&written.len()) {
        return None;
    }
    let max_distance = (written.len() / 3).clamp(1, 3);
    candidates
        .into_iter()
        .filter(|candidate| candidate.chars().count() <= MAX_CHARS)
        .map(|candidate| (distance(&written, &candidate.chars().collect::<Vec<_>>()), candidate))
        .filter(|&(distance, _)| distance <= 2 * max_distance)
        .min()
        .map(|(_, candidate)| candidate)
}

/// Returns a suffix for an error message that suggests the candidate closest to `written`, such as
/// `; did you mean "x"?`. Returns an empty string if no candidate is close.
pub fn did_you_mean<'a>(written: &str, candidates: impl IntoIterator<Item = &'a str>) -> String {
    nearest(written, candidates).map_or_default(|name| format!("; did you mean \"{name}\"?"))
}

/// Returns twice the edit distance of two names: the number of characters to replace,
/// insert, delete or swap with their neighbor. A difference in case counts half.
fn distance(a: &[char], b: &[char]) -> usize {
    // The last two rows of the matrix of distances between prefixes. Each row is computed from the two rows before it.
    let mut second_last_row: Vec<usize> = Vec::new();
    let mut last_row: Vec<usize> = (0..=b.len()).map(|len| len * 2).collect();
    for (i, &x) in a.iter().enumerate() {
        let mut row = vec![(i + 1) * 2];
        for (j, &y) in b.iter().enumerate() {
            let replacement = match () {
                () if x == y => 0,
                () if x.eq_ignore_ascii_case(&y) => 1,
                () => 2,
            };
            let mut distance = (last_row[j] + replacement).min(last_row[j + 1] + 2).min(row[j] + 2);
            if i > 0 && j > 0 && x == b[j - 1] && a[i - 1] == y {
                distance = distance.min(second_last_row[j - 1] + 2);
            }
            row.push(distance);
        }
        second_last_row = std::mem::replace(&mut last_row, row);
    }
    last_row[b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn likely_typos_are_found() {
        let attributes = ["tag", "tags", "default", "sint64"];
        assert_eq!(nearest("tga", attributes), Some("tag"));
        assert_eq!(nearest("sint46", attributes), Some("sint64"));
        let messages = ["RpbGetReq", "RpbGetResp", "RpbPutReq", "Pair"];
        assert_eq!(nearest("RpbGetRep", messages), Some("RpbGetReq"));
        assert_eq!(nearest("RpbGteResp", messages), Some("RpbGetResp"));
    }

    #[test]
    fn a_difference_in_case_counts_as_half_an_edit() {
        assert_eq!(nearest("pair", ["Pair", "pear"]), Some("Pair"));
        assert_eq!(nearest("rpbputreq", ["RpbGetReq", "RpbPutReq"]), Some("RpbPutReq"));
    }

    #[test]
    fn only_close_names_are_suggested() {
        assert_eq!(nearest("Other", ["RpbGetReq", "Pair"]), None);
        assert_eq!(nearest("x", ["y"]), None);
        assert_eq!(nearest("", ["abc"]), None);
        assert_eq!(nearest(&"a".repeat(101), [&*"a".repeat(100)]), None);
    }

    #[test]
    fn a_suggestion_is_made_only_for_a_close_name() {
        let fields = ["vclock", "value", "vtag"];
        assert_eq!(did_you_mean("vclok", fields), "; did you mean \"vclock\"?");
        assert_eq!(did_you_mean("bucket", fields), "");
    }

    #[test]
    fn the_order_of_candidates_does_not_matter() {
        assert_eq!(nearest("abc", ["abd", "abe"]), nearest("abc", ["abe", "abd"]));
    }
}
