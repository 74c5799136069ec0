# Runs each part of `.ci/run`, the same script that contributors run, as a job of its own.
# `npm run test:deploy` lints this file.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  # Each night the suites run in their full forms.
  schedule:
    - cron: '17 2 * * *'

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [test, long, extremes, replicas, etcd, upgrade, debian, platforms]
    runs-on: ubuntu-24.04
    # `.ci/run` ends earlier by itself, with its summary.
    timeout-minutes: 280
    env:
      CI_FULL: ${{ github.event_name == 'schedule' && 1 || 0 }}
      CI_MINUTE_S: ${{ github.event_name == 'schedule' && 180 || 60 }}
    # The suites install Debian's packages as root, and create mount and network namespaces.
    # Their overlay mounts need a /tmp that is not itself an overlay.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - name: Let git read a checkout that another user owns
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Install `ip`, with which a test drops packets
        if: matrix.part == 'long'
        run: apt-get update && apt-get install --yes iproute2
      - run: .ci/run ${{ matrix.part }}

  # The cases that run under Wine on Linux, on the real systems.
  systems:
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: npm run test:windows
