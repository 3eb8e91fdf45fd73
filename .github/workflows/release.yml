# For a tag such as v0.1.0, builds archives with riak-cli and riak-node, for people who have no Rust. A run that is
# started by hand only builds them, and publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: write

jobs:
  archive:
    strategy:
      fail-fast: false
      matrix:
        include:
          # A program needs a C library at least as new as the one that it was built with. That of this image is from
          # 2018, as in RHEL 8 and Debian 10.
          - { runner: ubuntu-24.04, container: "quay.io/pypa/manylinux_2_28_x86_64" }
          - { runner: ubuntu-24.04-arm, container: "quay.io/pypa/manylinux_2_28_aarch64" }
          - { runner: macos-15 }
          - { runner: macos-15-intel }
          - { runner: windows-2025 }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - if: matrix.container
        run: |
          curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs | sh -s -- -y --profile minimal
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - if: ${{ !matrix.container }}
        run: rustup toolchain install stable --profile minimal && rustup default stable
      - run: cargo install --locked --features cli cargo-about@0.9.3
      - run: .ci/archive "${VERSION#v}"
        env:
          VERSION: ${{ github.event_name == 'push' && github.ref_name || 'rehearsal' }}
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: target/archives/*

  release:
    if: github.event_name == 'push'
    needs: archive
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: sha256sum riak-tools-* >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes riak-tools-* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
