//! Compiles misuses of the derives, and compares the errors. As in rustc's own tests, comments in the cases list the
//! errors of the line above them. `ERROR` and `NOTE` are followed by a text of this project. A code such as `E0277`
//! stands for an error with the compiler's own text, which another release may change.

use ui_test::custom_flags::edition::Edition;
use ui_test::custom_flags::rustfix::RustfixMode;
use ui_test::dependencies::DependencyBuilder;
use ui_test::diagnostics::Level;
use ui_test::spanned::Spanned;
use ui_test::{Config, ignore_output_conflict, run_tests};

fn main() -> ui_test::Result<()> {
    let mut config = Config::rustc("cases");
    config.out_dir = concat!(env!("CARGO_TARGET_TMPDIR"), "/misuse").into();
    config.output_conflict_handling = ignore_output_conflict;
    let defaults = config.comment_defaults.base();
    // Every error needs a comment; the compiler's notes need none.
    defaults.require_annotations_for_level = Spanned::dummy(Level::Error).into();
    defaults.set_custom("dependencies", DependencyBuilder::default());
    defaults.set_custom("edition", Edition("2024".to_owned()));
    defaults.set_custom("rustfix", RustfixMode::Disabled);
    run_tests(config)
}
