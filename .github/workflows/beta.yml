# Runs the two commands of the README with the next release of Rust, to find its errors and warnings before users do. A
# failure does not block a release.
name: Beta

on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install beta --profile minimal && rustup default beta
      - run: cargo run --example quickstart --config 'build.warnings="deny"'
      - if: ${{ !cancelled() }}
        run: cargo test --workspace --no-fail-fast --config 'build.warnings="deny"'
