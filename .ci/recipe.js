// Runs the steps of the GitHub workflows in docs/ in the current directory. Steps that are meant for failures run too,
// because they must not fail themselves.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

function runSteps(file, job, more) {
  const recipe = parse(readFileSync(new URL(`../docs/${file}`, import.meta.url), 'utf8'));
  // The steps for GitHub's own runners change the settings of the machine.
  const steps = recipe.jobs[job].steps.filter((step) => !step.if?.includes('github-hosted'));
  for (const { run } of steps) if (run !== undefined) runStep(run, more);
}

function runStep(script, more) {
  console.log(`$ ${script.trim()}`);
  const options = { env: { ...process.env, ...more }, stdio: 'inherit' };
  if (spawnSync('bash', ['-eo', 'pipefail', '-c', script], options).status !== 0) process.exit(1);
}

runSteps('github-actions.yml', 'fuzz', { RUNS: '1', GITHUB_STEP_SUMMARY: 'summary.md' });
if (!readFileSync('summary.md', 'utf8').includes('valid'))
  throw new Error('the step summary has no verdict');

for (const shard of [1, 2])
  runSteps('github-shards.yml', 'shard', { SEEDS: '1..4', SHARD: `${shard}/2` });
runSteps('github-shards.yml', 'verdict', {});

// The action's hunt runs on the installed package, which needs no build.
const action = parse(readFileSync(new URL('../action.yml', import.meta.url), 'utf8'));
runStep(action.runs.steps.find(({ id }) => id === 'hunt').run, {
  GITHUB_ACTION_PATH: 'node_modules/hermes',
  GITHUB_STEP_SUMMARY: 'hunt summary.md',
  FLAGS: "--runtime sim --workload 'register' --jobs 1 --unknown-ok",
  BUDGET: '3s',
  STORE: 'hunt results',
});
if (!/\d+ runs?/.test(readFileSync('hunt summary.md', 'utf8')))
  throw new Error('the step summary has no result of the hunt');
