# These workflows pass actionlint, but none has run on GitHub yet.
name: CI
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: '23 2 * * *'
permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests need Debian's servers, network namespaces and a Docker engine of their own.
    container:
      image: node:20-bookworm
      options: --privileged --init
      volumes: [/var/lib/docker]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run ${{ github.event_name == 'schedule' && '--nightly' || '' }}
        env:
          CI_LOGS: /tmp/ci-logs
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: logs
          path: /tmp/ci-logs

  smoke:
    name: smoke test on ${{ matrix.os }} (not yet run)
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: npm ci
      - run: node bin/run.js fuzz --runtime sim --seed 1
      - run: node bin/run.js fuzz --seed 1
