//! Catches Ctrl-C, so that an import can finish its writes, and afterwards ends the process as a shell expects.

#[cfg(unix)]
pub(crate) use unix::{reraise_on_terminal, wait};

/// Waits until the user presses Ctrl-C.
#[cfg(not(unix))]
pub(crate) async fn wait() {
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending::<()>().await;
    }
}

#[cfg(unix)]
mod unix {
    use std::io::{self, IsTerminal};
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::{Arc, LazyLock};
    use std::{future, process};

    use signal_hook::consts::SIGINT;
    use tokio::signal::unix::{SignalKind, signal};

    /// Set in the signal handler, because an import can end before tokio reports the signal: in `export | import`,
    /// Ctrl-C also ends the input.
    static IS_CAUGHT: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

    /// Waits until the user presses Ctrl-C. From the first poll on, SIGINT no longer ends the process.
    pub(crate) async fn wait() {
        let Ok(mut signals) = signal(SignalKind::interrupt()) else { return future::pending().await };
        let _ = signal_hook::flag::register(SIGINT, Arc::clone(&IS_CAUGHT));
        signals.recv().await;
        // The signal may have arrived before the flag was registered.
        IS_CAUGHT.store(true, Ordering::SeqCst);
    }

    /// Re-raises a caught SIGINT, because bash leaves a loop or script only if that signal terminates its child.
    /// Call this after the last output, because the process then ends at once.
    ///
    /// Does nothing without a terminal, because programs that interrupt an import rely on its exit code.
    pub(crate) fn reraise_on_terminal() {
        let has_terminal = io::stdout().is_terminal() || io::stderr().is_terminal();
        // SIGINT cannot terminate process 1 of a container, and `emulate_default_handler` then falls back to `abort`.
        if IS_CAUGHT.load(Ordering::SeqCst) && has_terminal && process::id() != 1 {
            let _ = signal_hook::low_level::emulate_default_handler(SIGINT);
        }
    }
}
