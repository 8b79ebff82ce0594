// Runs the steps of the GitHub workflows in docs/ in the current directory. Steps that are meant for failures run too,
// because they must not fail themselves.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

function runSteps(file, job, more) {
  const recipe = parse(readFileSync(new URL(`../docs/${file}`, import.meta.url), 'utf8'));
  const env = { ...process.env, ...more };
  for (const { run } of recipe.jobs[job].steps.filter((step) => step.run !== undefined)) {
    console.log(`$ ${run.trim()}`);
    const { status } = spawnSync('bash', ['-e', '-c', run], { env, stdio: 'inherit' });
    if (status !== 0) process.exit(1);
  }
}

runSteps('github-actions.yml', 'fuzz', { RUNS: '2', GITHUB_STEP_SUMMARY: 'summary.md' });
if (!readFileSync('summary.md', 'utf8').includes('valid'))
  throw new Error('the step summary has no verdict');

for (const shard of [1, 2])
  runSteps('github-shards.yml', 'shard', { SEEDS: '1..4', SHARD: `${shard}/2` });
runSteps('github-shards.yml', 'verdict', {});
