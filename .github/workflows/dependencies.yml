# Reports dependencies with known vulnerabilities. It runs each week, because new advisories appear even if this
# repository does not change.
name: Dependencies

on:
  schedule:
    - cron: "47 4 * * 1"
  push:
    branches: [main]
    paths: ["**/Cargo.lock"]
  pull_request:
    paths: ["**/Cargo.lock"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - run: cargo install --locked cargo-audit
      - run: cargo audit
