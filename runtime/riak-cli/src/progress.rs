//! [`Progress`]: the progress of an export or import, on one line of a terminal, with the number of failed objects.

use std::fmt;
use std::time::Duration;

use indicatif::{HumanCount, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};

use crate::failure::{Failure, print_message};

/// The number of consecutive failures after which a command stops. It is larger than the number of calls in flight,
/// which all fail when a cluster goes down.
const MAX_CONSECUTIVE_FAILURES: u32 = 100;

/// Whether a progress line is drawn.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Visibility {
    /// The line is drawn if standard error is a terminal.
    Shown,
    /// Nothing is drawn until [`Progress::show`] is called. Failures are still reported.
    Hidden,
}

pub(crate) struct Progress {
    bar: ProgressBar,
    failed: u64,
    failed_in_a_row: u32,
}

impl Progress {
    /// Starts to count. `label` says what is counted, such as "objects exported".
    pub(crate) fn new(label: &str, visibility: Visibility) -> Self {
        let bar = ProgressBar::hidden();
        let style = ProgressStyle::with_template(&format!("{{human_pos}} {label}, {{rate}}{{msg}}"));
        let rate = |state: &ProgressState, out: &mut dyn fmt::Write| {
            let _ = write!(out, "{:.0}/s", state.per_sec());
        };
        bar.set_style(style.expect("the template is valid").with_key("rate", rate));
        let progress = Self { bar, failed: 0, failed_in_a_row: 0 };
        if visibility == Visibility::Shown {
            progress.show();
        }
        progress
    }

    pub(crate) fn show(&self) {
        // Drawn only once a second, because `export | import` draws two progress lines in the same place.
        self.bar.set_draw_target(ProgressDrawTarget::stderr_with_hz(1));
        self.bar.enable_steady_tick(Duration::from_secs(1));
    }

    pub(crate) fn count_done(&mut self) {
        self.failed_in_a_row = 0;
        self.bar.inc(1);
    }

    /// Reports an object that failed.
    ///
    /// # Errors
    ///
    /// If [`MAX_CONSECUTIVE_FAILURES`] objects have failed in a row.
    pub(crate) fn report_failure(&mut self, error: &str) -> Result<(), Failure> {
        self.print_above(&format!("riak-cli: {error}"));
        self.failed += 1;
        self.failed_in_a_row += 1;
        self.bar.set_message(format!(", {} failed", HumanCount(self.failed)));
        if self.failed_in_a_row < MAX_CONSECUTIVE_FAILURES {
            return Ok(());
        }
        self.bar.finish_and_clear();
        Err(Failure::Partial(format!("stopped after {MAX_CONSECUTIVE_FAILURES} failures in a row")))
    }

    /// Prints a message above the progress line.
    pub(crate) fn print_above(&self, text: &str) {
        self.bar.suspend(|| print_message(text));
    }

    /// Removes the progress line, and returns how many objects succeeded, and how many failed.
    pub(crate) fn end(&self) -> (u64, u64) {
        self.bar.finish_and_clear();
        (self.bar.position(), self.failed)
    }
}
