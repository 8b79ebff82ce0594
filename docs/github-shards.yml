# Simulates 20,000 seeds every night, split across four machines. A final job merges the results.
#
# Copy this file to .github/workflows/hermes-night.yml. It assumes that hermes is a devDependency (see
# docs/guides/project.md).
name: hermes nightly
on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    env:
      SEEDS: 1..20000
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # The final job decides the verdict, so a shard fails only on an error (an exit code above 2).
      - name: Run
        run: npx --no -- hermes fuzz --runtime sim --seeds "$SEEDS" --shard "$SHARD" --json > "shard-${SHARD%/*}.json" || [ $? -le 2 ]
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: shard-*.json

  verdict:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          merge-multiple: true
      - name: Merge
        run: npx --no -- hermes merge shard-*.json --junit hermes.xml
