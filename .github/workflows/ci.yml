# These workflows pass actionlint, but none has run on GitHub yet.
name: CI
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: '23 2 * * *'
  workflow_call:
permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix:
        # Part 0 is the ordinary CI. Each night and each release also run all tests in full.
        part: ${{ fromJSON((github.event_name == 'schedule' || github.ref_type == 'tag') && '[0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16]' || '[0]') }}
    # The tests need Debian's servers, network namespaces and a Docker engine of their own.
    container:
      image: node:26-bookworm
      # With cgroup v2, an engine cannot enable controllers in a private cgroup namespace whose root has processes.
      options: --privileged --init --cgroupns=host
      volumes: [/var/lib/docker]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run ${{ matrix.part > 0 && format('--part {0}/16', matrix.part) || '' }}
        env:
          CI_LOGS: /tmp/ci-logs
          CI_DOCKER_SOCKET: /run/hermes-docker.sock
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.part }}
          path: /tmp/ci-logs

  # The runners have cgroup v2, on which the job above skips these tests.
  kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      HERMES_TEST_CONTEXT: kind-kind
      TESTS: commands/kubernetes${{ github.event_name != 'schedule' && github.ref_type != 'tag' && '.cluster' || '' }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The tests build their images from this machine's programs.
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends etcd-server redis-server
      - run: kind create cluster --wait 5m
      - run: npm ci
      # The files share the cluster, and each expects to find only its own namespaces.
      - run: npx --no -- vitest run --no-file-parallelism "$TESTS"

  smoke:
    name: smoke test on ${{ matrix.os }} (not yet run)
    if: github.ref_type != 'tag'
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: node bin/run.js fuzz --runtime sim --seed 1
      - run: node bin/run.js fuzz --seed 1
