# Every pull request, and longer at night: clients work while nodes are killed and links are cut.
#
# Copy it to .github/workflows/hermes.yml. hermes is among the devDependencies (docs/guides/project.md says how), and
# hermes.config.ts names the system under test.
name: hermes
on:
  pull_request:
  schedule:
    - cron: '17 3 * * *'

jobs:
  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      RUNS: ${{ github.event_name == 'schedule' && 20 || 2 }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      # Ends with 1 when a client got a wrong answer, and with 2 when nobody can tell.
      - name: Run
        run: npx hermes fuzz --runs "$RUNS" --junit hermes.xml
      - name: Say why
        if: failure()
        run: |
          echo '```' >> "$GITHUB_STEP_SUMMARY"
          npx hermes check >> "$GITHUB_STEP_SUMMARY" || true
          echo '```' >> "$GITHUB_STEP_SUMMARY"
      - name: Keep the runs
        if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: histories
          path: |
            hermes.xml
            histories
            !histories/**/latest
