//! `#[riak(rename_all = "…")]` gives the variants of an enum the same names as `serde` does.

use riak_client::RiakTerm;
use serde::Serialize;

macro_rules! check_rules {
    ($($rule:tt)*) => {$({
        #[derive(Debug, PartialEq, Serialize, RiakTerm)]
        #[serde(rename_all = $rule)]
        #[riak(rename_all = $rule)]
        #[expect(non_camel_case_types, reason = "rules also apply to unusual names")]
        enum Status {
            Open,
            InTransit,
            HTTPError,
            Level2Support,
            with_underscore,
            GroßeÄnderung,
            #[serde(rename = "Payed")]
            #[riak(rename = "Payed")]
            Paid,
        }

        use Status::{GroßeÄnderung, HTTPError, InTransit, Level2Support, Open, Paid, with_underscore};
        for status in [Open, InTransit, HTTPError, Level2Support, with_underscore, GroßeÄnderung, Paid] {
            let term = status.to_term();
            assert_eq!(serde_json::to_value(&status).unwrap(), term.to_str().unwrap(), "{}", $rule);
            assert_eq!(Status::from_term(&term).unwrap(), status);
        }
    })*};
}

#[test]
fn terms_have_the_names_that_serde_writes() {
    check_rules! {
        "lowercase" "UPPERCASE" "PascalCase" "camelCase" "snake_case" "SCREAMING_SNAKE_CASE" "kebab-case"
        "SCREAMING-KEBAB-CASE"
    }
}
