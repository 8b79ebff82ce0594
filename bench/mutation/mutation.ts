/**
 * Runs mutation tests with Stryker on one core, and prints the score of each part and the mutants that survived.
 *
 *     npm run mutation -- [PART…] [--sample 0..100]
 *
 * `parts.ts` lists the parts. A hash of its position and text gives each mutant a percentile, and `--sample` selects a
 * range of them. Disjoint ranges are therefore disjoint samples of the same sources. The first run installs Stryker
 * into `node_modules/.cache`. Stryker mutates a copy of the sources.
 */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { PARTS, type Part } from './parts.ts';
import type { Position } from './sampler.ts';

interface TestedMutant {
  readonly status: string;
  readonly replacement: string;
  readonly location: { readonly start: Position; readonly end: Position };
}

type Report = Record<string, { readonly source: string; readonly mutants: TestedMutant[] }>;

const VERSION = '10.3.0';
const ROOT = join(import.meta.dirname, '../..');
const INSTALLATION = join(ROOT, `node_modules/.cache/stryker-${VERSION}`);
const STRYKER = join(INSTALLATION, 'node_modules/@stryker-mutator');

function install(): void {
  const flags = ['--prefix', INSTALLATION, '--ignore-scripts'];
  execFileSync('npm', ['install', ...flags, `@stryker-mutator/core@${VERSION}`], {
    stdio: 'inherit',
  });
}

/** Returns the verifiers in a file as ranges of lines. The formatter aligns the closing brace of each with its name. */
function locateVerifiers(file: string): string[] {
  const text = readFileSync(join(ROOT, file), 'utf8');
  const findLine = (offset: number): number => text.slice(0, offset).split('\n').length;
  return Array.from(
    text.matchAll(/^(?:(?:export )?function verify.*?^\}$|  verify\(.*?^  \},$)/gms),
    ({ 0: body, index }) => `${file}:${findLine(index)}-${findLine(index + body.length)}`,
  );
}

function runStryker(
  { sources, verifiersIn = [], tests }: Part,
  sample: string,
  cwd: string,
): Report {
  const find = (patterns: readonly string[]): string[] =>
    globSync(patterns, { cwd, exclude: ['**/*.{test,case}.ts'] });
  const options = {
    mutate: [...find(sources), ...find(verifiersIn).flatMap(locateVerifiers)],
    plugins: ['runner.ts', 'sampler.ts'].map((file) => join(import.meta.dirname, file)),
    testRunner: 'in-process',
    checkers: ['sampler'],
    inPlace: true,
    disableTypeChecks: false,
    concurrency: 1,
    // A timeout counts as a detection, so a busy machine must not cause one.
    timeoutMS: 120_000,
    dryRunTimeoutMinutes: 30,
    reporters: ['json', 'progress-append-only'],
    jsonReporter: { fileName: 'report.json' },
  };
  writeFileSync(join(cwd, 'stryker.config.json'), JSON.stringify(options));
  execFileSync(process.execPath, [join(STRYKER, 'core/bin/stryker.js'), 'run'], {
    cwd,
    stdio: ['ignore', process.stderr, process.stderr],
    // The tests run as few random cases as they do in CI.
    env: {
      ...process.env,
      HERMES_MUTANTS: sample,
      HERMES_THOROUGH: '0',
      HERMES_MUTATION_TESTS: JSON.stringify(tests),
    },
  });
  return (JSON.parse(readFileSync(join(cwd, 'report.json'), 'utf8')) as { files: Report }).files;
}

function printReport(name: string, report: Report): void {
  const all = Object.entries(report).flatMap(([file, { source, mutants }]) =>
    mutants.map((mutant) => ({ ...mutant, file, source })),
  );
  const select = (...statuses: string[]) => all.filter(({ status }) => statuses.includes(status));
  const survivors = select('Survived', 'NoCoverage');
  for (const { file, source, location, replacement } of survivors) {
    const { start, end } = location;
    const line = source.split('\n')[start.line - 1] ?? '';
    const original = line.slice(
      start.column - 1,
      end.line > start.line ? undefined : end.column - 1,
    );
    console.log(`${file}:${start.line}  ${original}  →  ${replacement.replaceAll(/\s+/g, ' ')}`);
  }
  const caught = select('Killed', 'Timeout').length;
  console.log(
    `${name}: caught ${caught} of ${caught + survivors.length} (${select('Timeout').length} by a timeout), sampled from ${all.length} mutants`,
  );
}

const { values, positionals } = parseArgs({
  options: { sample: { type: 'string', default: '0..100' } },
  allowPositionals: true,
});
const names = positionals.length > 0 ? positionals : Object.keys(PARTS);
if (!/^\d+\.\.\d+$/.test(values.sample))
  throw new Error(`Invalid --sample "${values.sample}": expected a range such as 0..25.`);
if (!names.every((name) => name in PARTS))
  throw new Error(`Unknown part: expected any of ${Object.keys(PARTS).join(', ')}.`);
if (!existsSync(STRYKER)) install();
for (const name of names) {
  const copy = mkdtempSync(join(tmpdir(), 'hermes-mutation-'));
  try {
    for (const path of ['package.json', 'src', 'scripts', 'targets', 'workloads'])
      cpSync(join(ROOT, path), join(copy, path), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
    printReport(name, runStryker(PARTS[name] as Part, values.sample, copy));
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}
