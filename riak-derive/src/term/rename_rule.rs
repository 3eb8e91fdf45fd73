//! [`RenameRule`]: the value of `rename_all`, which derives the terms of an enum from the names of its variants.
//!
//! Invariant: each rule gives the same names as `serde`'s rule of the same name, so that an index and a value agree. This
//! is why an acronym is not one word: `HTTPError` is `h_t_t_p_error`.

use syn::Ident;
use syn::ext::IdentExt;

use crate::attributes::Entry;

#[derive(Clone, Copy)]
pub(super) struct RenameRule {
    case: LetterCase,
    /// What is inserted before each capital letter but the first letter.
    separator: &'static str,
}

#[derive(Clone, Copy)]
enum LetterCase {
    Unchanged,
    FirstLower,
    Lower,
    Upper,
}

const RULES: [(&str, RenameRule); 8] = [
    ("lowercase", RenameRule { case: LetterCase::Lower, separator: "" }),
    ("UPPERCASE", RenameRule { case: LetterCase::Upper, separator: "" }),
    ("PascalCase", RenameRule::UNCHANGED),
    ("camelCase", RenameRule { case: LetterCase::FirstLower, separator: "" }),
    ("snake_case", RenameRule { case: LetterCase::Lower, separator: "_" }),
    ("SCREAMING_SNAKE_CASE", RenameRule { case: LetterCase::Upper, separator: "_" }),
    ("kebab-case", RenameRule { case: LetterCase::Lower, separator: "-" }),
    ("SCREAMING-KEBAB-CASE", RenameRule { case: LetterCase::Upper, separator: "-" }),
];

impl RenameRule {
    pub(super) const UNCHANGED: Self = Self { case: LetterCase::Unchanged, separator: "" };

    /// Returns the rule with this name, such as `snake_case`.
    pub(super) fn named(name: &str) -> Option<Self> {
        RULES.iter().find(|(known, _)| *known == name).map(|(_, rule)| *rule)
    }

    /// Parses the value of `rename_all`.
    pub(super) fn read(entry: &Entry) -> syn::Result<Self> {
        let name = entry.string("rename_all = \"snake_case\"")?;
        Self::named(&name.value()).ok_or_else(|| {
            let known = RULES.map(|(known, _)| known).join("`, `");
            syn::Error::new_spanned(&name, format!("unknown rule `{}`: write one of `{known}`", name.value()))
        })
    }

    /// Returns the name that this rule gives a variant.
    pub(super) fn apply(self, variant: &Ident) -> String {
        let mut name = String::new();
        for letter in variant.unraw().to_string().chars() {
            let is_first = name.is_empty();
            if letter.is_uppercase() && !is_first {
                name.push_str(self.separator);
            }
            name.push(match self.case {
                _ if letter == '_' && self.separator == "-" => '-',
                LetterCase::FirstLower if is_first => letter.to_ascii_lowercase(),
                LetterCase::Unchanged | LetterCase::FirstLower => letter,
                LetterCase::Lower => letter.to_ascii_lowercase(),
                LetterCase::Upper => letter.to_ascii_uppercase(),
            });
        }
        name
    }
}
