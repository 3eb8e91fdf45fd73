//! [`refusal_hint`]: possible reasons why Riak refuses credentials.
//!
//! Invariant: no hint contains a password.

use riak_runtime::client::Excerpt;

use super::Secret;
use crate::Blob;

/// Returns possible reasons why Riak refuses these credentials; `None` if no reason is known.
pub(super) fn refusal_hint(user: &str, password: &Secret) -> Option<Blob> {
    let mut hints = Vec::new();
    if user.chars().any(char::is_uppercase) {
        let stored_name = user.to_lowercase();
        let (stored_name, user) = (Excerpt(&stored_name), Excerpt(user));
        hints.push(format!("`riak admin` stores names in lower case: log in as `{stored_name}`, not as `{user}`"));
    }
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if is_number(user) || is_number(password.expose()) {
        hints.push("a file with a user or password of digits needs quotes around it, to keep leading zeros".to_owned());
    }
    (!hints.is_empty()).then(|| hints.join("; ").into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hints_do_not_contain_the_password() {
        let hint = |user, password: &str| refusal_hint(user, &password.into()).map(|hint| hint.to_string());
        assert_eq!(hint("alice", "secret"), None);
        assert!(hint("Alice", "secret").unwrap().contains("log in as `alice`"));
        let password_hint = hint("alice", "4930123").unwrap();
        assert!(password_hint.contains("needs quotes") && !password_hint.contains("4930123"));
    }
}
