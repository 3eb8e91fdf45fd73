# Runs the steps of `.ci/run` in parallel, except for `real_riak`, which needs an installed release of Riak. Also runs
# the checks that need another operating system or another toolchain.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A newer commit of the same branch makes the run of an older one pointless.
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  step:
    name: ${{ matrix.steps }}
    strategy:
      fail-fast: false
      matrix:
        steps:
          - tests
          - address_sanitizer fuzz_targets
          - windows_clone
          - pressure
          - conformance other_clients openssl_recipe
          - archive other_systems
          - benchmarks
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal --component clippy,rustfmt && rustup default stable
      - if: contains(matrix.steps, 'other_clients')
        uses: actions/setup-node@v6
        with:
          node-version: 26
      - if: contains(matrix.steps, 'archive')
        run: cargo install --locked --features cli cargo-about@0.9.3
      - run: .ci/run --no-skips ${{ matrix.steps }}

  pinned:
    name: ${{ matrix.steps }}
    strategy:
      fail-fast: false
      matrix:
        steps:
          - lints documentation formatting dependency_rules one_connection
          - generated_code
          - long_tests packages
          - missing_features interleavings
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      # Pinned, because these steps fail on warnings or read the messages of the compiler, cargo or the test harness,
      # which each release of Rust may change. It is also the `rust-version` of all crates, so these steps check that.
      RUSTUP_TOOLCHAIN: "1.100.1"
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - run: .ci/run --no-skips ${{ matrix.steps }}

  other-systems:
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      # Git for Windows creates no symbolic links by default, but GitHub's image enables them.
      - if: runner.os == 'Windows'
        run: git config --global core.symlinks false
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - run: cargo run --example quickstart
      - run: cargo test --workspace --no-fail-fast

  minimal-versions:
    name: lowest versions of dependencies
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - run: .ci/minimal-versions

  compatibility:
    name: compatibility with the last release
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # also gets the tag to compare with
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - run: cargo install --locked cargo-semver-checks
      - run: .ci/run --no-skips compatibility

  nightly:
    name: Miri, and documentation as on docs.rs
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install nightly --profile minimal --component miri,rust-src
      - run: cargo +nightly doc --workspace --no-deps --all-features
        env:
          RUSTDOCFLAGS: --cfg docsrs
      - run: .ci/run --no-skips miri

  fuzzing:
    name: fuzz ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target:
          - agreement
          - data_file
          - decode_command
          - decoding
          - descriptors
          - frames
          - json
          - peer
          - plugin_request
          - schema_text
          - stored_values
          - text_format
          - varints
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install nightly --profile minimal
      - run: cargo install --locked cargo-fuzz
      - run: tests/fuzz/run ${{ matrix.target }} -max_len=4096 -len_control=0 -timeout=10 -max_total_time=120
