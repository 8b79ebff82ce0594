# Tests the system under faults for every pull request, and with more runs every night.
#
# Copy this file to .github/workflows/hermes.yml. It assumes that hermes is a devDependency (see
# docs/guides/project.md) and that hermes.config.ts names the target, which is etcd here.
name: hermes
on:
  pull_request:
  schedule:
    - cron: '17 3 * * *'

jobs:
  fuzz:
    runs-on: ubuntu-latest
    # A run of etcd takes about a minute. The limit allows three for each, which a busy runner may need.
    timeout-minutes: 40
    env:
      RUNS: ${{ github.event_name == 'schedule' && 10 || 2 }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Replace the package with that of your database. hermes doctor says which one a target needs.
      - name: Install the database
        if: runner.environment == 'github-hosted'
        run: sudo -n apt-get update && sudo -n apt-get install --yes etcd-server
      # Ubuntu 24.04 denies unprivileged users the namespaces that partitions need. A self-hosted machine outlives the job,
      # so it keeps that protection, and hermes reports any fault that it cannot inject there.
      - name: Allow user namespaces
        if: runner.environment == 'github-hosted' && runner.os == 'Linux'
        run: sudo -n sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 || echo '::warning::hermes may be unable to inject partitions'
      # This step exits with 1 if a run is invalid, and with 2 if its verdict is unknown.
      - name: Run
        run: npx --no -- hermes fuzz --runs "$RUNS" --junit hermes.xml
      - name: Explain the failure
        if: failure()
        run: |
          echo '```' >> "$GITHUB_STEP_SUMMARY"
          npx --no -- hermes check >> "$GITHUB_STEP_SUMMARY" || true
          echo '```' >> "$GITHUB_STEP_SUMMARY"
      - name: Upload the runs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: histories
          path: |
            hermes.xml
            histories
            !histories/**/latest
