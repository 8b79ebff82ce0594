/**
 * Measures how often each published anomaly reproduces on the locally installed databases. `hermes findings` quotes
 * these numbers.
 *
 *     node bench/findings.ts [NAME …] [--tries 10] [--record]
 *
 * Each finding runs with seeds 1, 2, …, and the first seed includes the control run. The exit code is 1 if a finding
 * reproduces in fewer than 80% of the runs or its control run is not valid. `--record` saves the first reproducing
 * history, truncated after the anomaly, in `histories/findings/`.
 */
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { checkHistory } from '../src/checkers/check.ts';
import { parseHistory } from '../src/history/read.ts';
import type { Finding } from '../src/search/findings/finding.ts';
import { getFinding, FINDINGS, isReproduced } from '../src/kv/bugs/findings.ts';
import type { Results } from '../src/runner/run/results/results.ts';

interface FindingRun {
  readonly seen: Results;
  readonly held: Results | null;
}

interface CountOptions {
  readonly tries: number;
  readonly record: boolean;
}

/** Prints the reproduction rates. Returns true if all are high enough and all control runs were valid. */
export async function countFindings(
  names: readonly string[],
  { tries, record }: CountOptions,
): Promise<boolean> {
  const findings = names.length === 0 ? FINDINGS : names.map(getFinding);
  const dir = await mkdtemp(join(tmpdir(), 'hermes-findings-'));
  let passed = true;
  try {
    for (const finding of findings) {
      const { name } = finding;
      const startedAt = Date.now();
      const runs: FindingRun[] = [];
      for (let seed = 1; seed <= tries; seed++) {
        // A cluster that fails to start says nothing about the finding, so its seed gets one more attempt.
        const run = (): Promise<FindingRun> => runFinding(name, seed, dir);
        runs.push(await run().catch(run));
      }
      const hits = runs.filter((run) => isReproduced(finding, run.seen));
      const controlVerdict = String(runs[0]?.held?.valid);
      const seconds = Math.round((Date.now() - startedAt) / 1000 / (tries + 1));
      console.log(
        `${name.padEnd(26)}${hits.length} of ${tries}   ${seconds} s each   control run valid: ${controlVerdict}`,
      );
      if (record && hits[0] !== undefined) await saveHistory(finding, hits[0].seen);
      passed &&= hits.length >= 0.8 * tries && controlVerdict === 'true';
    }
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
  return passed;
}

function runFinding(name: string, seed: number, dir: string): Promise<FindingRun> {
  const line = `bin/dev.js findings ${name} --seed ${seed} --json --store ${join(dir, 'runs')}`;
  const argv = [...line.split(' '), ...(seed === 1 ? [] : ['--no-control'])];
  const cwd = new URL('..', import.meta.url);
  const env = { ...process.env, HERMES_STATE: join(dir, 'state') };
  return new Promise((resolve, reject) => {
    execFile(process.execPath, argv, { cwd, env, maxBuffer: 1e9 }, (_, stdout, stderr) => {
      const output = JSON.parse(stdout || '{}') as Partial<FindingRun>;
      if (output.seen === undefined) reject(new Error(stderr));
      else resolve(output as FindingRun);
    });
  });
}

/**
 * Saves a prefix of the history that extends past the first anomaly and is long enough for the checker to detect it.
 */
async function saveHistory(finding: Finding, { anomalies, files }: Results): Promise<void> {
  const text = await readFile(files['history'] as string, 'utf8');
  const [header, ...lines] = text.trimEnd().split('\n');
  const matchingAnomalies = anomalies.filter((each) =>
    isReproduced(finding, { valid: false, anomalies: [each] }),
  );
  const last = Math.min(...matchingAnomalies.map(({ operations }) => Math.max(...operations)));
  const upTo = (end: number): string => [header, ...lines.slice(0, end), ''].join('\n');
  const reproduces = (end: number): boolean =>
    isReproduced(finding, checkHistory(parseHistory(upTo(end)).history));
  let end = last + 50;
  while (end < lines.length && !reproduces(end)) end *= 2;
  const file = new URL(`../histories/findings/${finding.name}.jsonl.gz`, import.meta.url);
  await writeFile(file, gzipSync(upTo(end), { level: 9 }));
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      tries: { type: 'string', default: '10' },
      record: { type: 'boolean', default: false },
    },
  });
  const options = { tries: Number(values.tries), record: values.record };
  if (!(await countFindings(positionals, options))) process.exitCode = 1;
}
