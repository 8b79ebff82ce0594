/**
 * Measures `hermes check FILE` end to end, and compares it in the same run with Porcupine and with `ceiling.ts`, which
 * only parses the file into columns.
 *
 *     npm run build && node bench/command.ts [--operations 1000000] [--rounds 5] [--porcupine PATH]
 *     npm run build && node bench/command.ts --models all|NAME,… [--operations 1000000] [--rounds 5] [--to jsonl]
 *         [--checkout DIRECTORY]
 *     npm run build && node bench/command.ts --models all|NAME,… --timeouts 5 --operations 10000,100000 [--limit 10]
 *     npm run build && node bench/command.ts --large FILE --operations 5e7 [--keys 5000] [--at-once KEYS]
 *
 * The table shows the minimum CPU time in seconds over several interleaved rounds, because that is least sensitive to
 * other load, and the ratio of `hermes check` to each baseline. The last column is the wall time and its ratio to the
 * ceiling. PATH (or HERMES_PORCUPINE) is invoked as in `check.ts`. It runs once, and only on multi-key histories,
 * because it does not finish on one key with 30 clients.
 *
 * `--models` measures a valid and an invalid EDN history of each built-in model and property, including the report.
 * With `--to`, the history is first converted to that format of `hermes convert`. With `--checkout`, the
 * CPU time and the memory are compared with another built checkout of hermes instead of the ceiling.
 *
 * A NAME selects the rows whose names contain it, so `model` selects every model.
 *
 * With `--timeouts`, that percentage of the requests times out. Each history is checked once by the command and once by
 * the library, and the ratios compare the command with itself on a valid history without timeouts. The library's time
 * includes the explanation, but not the startup or the reading. A check is killed after `--limit` seconds.
 *
 * `--large` instead measures the time and memory for one EDN history with 30 clients. FILE is generated if it does not
 * exist (compressed if it ends in .gz) and kept, because generating it takes longer than checking it. `--at-once` limits
 * the number of active keys, as Jepsen tests do.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { TxnKind } from '../src/history/columnar/txns.ts';
import { writeHistory } from './check-histories.ts';
import { METER } from './meter.ts';
import { type Variant, writeModelHistory } from './model-histories.ts';
import { type BenchObject, OBJECTS } from './model-objects.ts';
import { verifyPorcupine } from './porcupine.ts';
import { writeTxns } from './txn-histories.ts';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

const { values: flags } = parseArgs({
  options: {
    operations: { type: 'string', default: '1000000' },
    models: { type: 'string' },
    timeouts: { type: 'string' },
    limit: { type: 'string', default: '600' },
    to: { type: 'string' },
    checkout: { type: 'string' },
    large: { type: 'string' },
    keys: { type: 'string', default: '5000' },
    'at-once': { type: 'string' },
    rounds: { type: 'string', default: '5' },
    porcupine: { type: 'string', default: process.env['HERMES_PORCUPINE'] ?? '' },
  },
});
const sizes = flags.operations.split(',').map(Number);
const [operations = 0] = sizes;
const porcupine = verifyPorcupine(flags.porcupine);

interface Row {
  readonly name: string;
  readonly file: string;
  readonly keys?: number;
  write(path: string): void;
}

function* rows(): Iterable<Row> {
  for (const notation of ['edn', 'jsonl'] as const)
    for (const keys of [1, 5000])
      yield {
        name: `${keys === 1 ? 'one key' : `${keys} keys`}, ${notation}`,
        file: `registers.${notation}`,
        keys,
        write: (path) =>
          writeHistory(path, {
            operations,
            clients: 30,
            values: 0,
            lostPermille: 0,
            keys,
            notation,
          }),
      };
  for (const kind of ['list-append', 'rw-register'] satisfies TxnKind[])
    yield {
      name: `${kind}, jsonl`,
      file: 'txns.jsonl',
      write: (path) => writeTxns(path, kind, 'serial', operations),
    };
}

/** Returns the CPU time of a program across all its threads, in seconds. Throws if the program fails. */
function measureCpu(program: string, args: readonly string[]): number {
  const script = 'TIMEFORMAT="%U %S"; time "$0" "$@" > /dev/null';
  const { status, stderr } = spawnSync('bash', ['-c', script, program, ...args], {
    encoding: 'utf8',
  });
  const times = stderr.trim().split('\n').at(-1)?.split(' ') ?? [];
  if (status !== 0)
    throw new Error(`${[program, ...args].join(' ')} exited with status ${status}: ${stderr}`);
  return times.reduce((sum, seconds) => sum + Number(seconds), 0);
}

/** Returns the CPU time of `ceiling.ts` in seconds. It excludes Node's startup time, which makes the baseline stricter. */
function measureCeiling(path: string): number {
  const { stdout } = spawnSync(process.execPath, [here('./ceiling.ts'), path], {
    encoding: 'utf8',
  });
  return Number(stdout.trim().split('\n').at(-1)) / 1000;
}

function measure(row: Row, path: string): string[] {
  row.write(path);
  const initial = row.keys === undefined ? [] : ['--init', '0'];
  const measureHermes = (): number =>
    measureCpu(process.execPath, [here('../bin/run.js'), 'check', '--no-report', ...initial, path]);
  let minCpu = Infinity;
  let minCeiling = Infinity;
  let elapsed = Infinity;
  for (let round = 0; round < Number(flags.rounds); round++) {
    const began = performance.now();
    minCpu = Math.min(minCpu, measureHermes());
    elapsed = Math.min(elapsed, (performance.now() - began) / 1000);
    minCeiling = Math.min(minCeiling, measureCeiling(path));
  }
  const runsPorcupine = porcupine !== '' && (row.keys ?? 1) > 1 && path.endsWith('.jsonl');
  const peer = runsPorcupine
    ? measureCpu(porcupine, ['-init', '0', '-limit', '600', path])
    : undefined;
  return [
    row.name,
    minCpu.toFixed(2),
    `${minCeiling.toFixed(2)}, × ${(minCpu / minCeiling).toFixed(1)}`,
    peer === undefined ? '–' : `${peer.toFixed(1)}, × ${(minCpu / peer).toFixed(2)}`,
    `${elapsed.toFixed(2)}, × ${(elapsed / minCeiling).toFixed(1)}`,
  ];
}

const print = (cells: readonly string[]): void =>
  console.log(cells.map((cell, i) => (i === 0 ? cell.padEnd(26) : cell.padStart(16))).join(''));

function measureLarge(path: string): string {
  const keys = Number(flags.keys);
  const keysAtOnce = Number(flags['at-once'] ?? flags.keys);
  const shape = { operations, clients: 30, values: 0, lostPermille: 0, keys, keysAtOnce };
  if (!existsSync(path)) writeHistory(path, { ...shape, notation: 'edn' });
  const began = performance.now();
  const { status, signal, output } = spawnSync(
    process.execPath,
    ['--import', METER, here('../bin/run.js'), 'check', '--init', '0', path],
    { stdio: ['ignore', 'inherit', 'inherit', 'pipe'], encoding: 'utf8' },
  );
  if (status !== 0) throw new Error(`hermes check exited with ${status ?? signal}`);
  const used = JSON.parse(output[3] as string) as NodeJS.ResourceUsage;
  return [
    `${(statSync(path).size / 1e9).toFixed(1)} GB in ${Math.round((performance.now() - began) / 1e3)} s`,
    `${Math.round((used.userCPUTime + used.systemCPUTime) / 1e6)} s of CPU`,
    `${Math.round(used.maxRSS / 1024)} MB of memory`,
  ].join(', ');
}

const LIMITED = {
  encoding: 'utf8',
  timeout: Number(flags.limit) * 1000,
  killSignal: 'SIGKILL',
} as const;

interface Usage {
  readonly status: number | null;
  readonly cpu: number;
  readonly megabytes: number;
}

function measureCheck(checkout: string, args: readonly string[]): Usage {
  const { status, output } = spawnSync(
    process.execPath,
    ['--import', METER, join(checkout, 'bin/run.js'), 'check', ...args],
    { stdio: ['ignore', 'ignore', 'ignore', 'pipe'], ...LIMITED },
  );
  const used = JSON.parse(output[3] || '{}') as NodeJS.ResourceUsage;
  const cpu = (used.userCPUTime + used.systemCPUTime) / 1e6;
  return { status, cpu, megabytes: used.maxRSS / 1024 };
}

/** Returns the table cells for one history of a model: CPU time, its ratio to the baseline, and peak memory. */
function measureModel(path: string, args: readonly string[], expectedStatus: number): string[] {
  let cpu = Infinity;
  let baseline = Infinity;
  let megabytes = 0;
  let baselineMegabytes = 0;
  for (let round = 0; round < Number(flags.rounds); round++) {
    const own = measureCheck(here('..'), [...args, path]);
    if (own.status !== expectedStatus) return [`exit code ${own.status}`, ''];
    const other =
      flags.checkout === undefined ? undefined : measureCheck(flags.checkout, [...args, path]);
    cpu = Math.min(cpu, own.cpu);
    megabytes = Math.max(megabytes, own.megabytes);
    baseline = Math.min(baseline, other?.cpu ?? measureCeiling(path));
    baselineMegabytes = Math.max(baselineMegabytes, other?.megabytes ?? 0);
  }
  const growth = baselineMegabytes > 0 ? `, × ${(megabytes / baselineMegabytes).toFixed(2)}` : '';
  return [
    `${cpu.toFixed(2)}, × ${(cpu / baseline).toFixed(2)}`,
    `${Math.round(megabytes)} MB${growth}`,
  ];
}

/** Returns the path of a copy of the history in the format `to`, or its own path if there is none. */
function convert(path: string, to = flags.to): string {
  if (to === undefined) return path;
  const copy = `${path}.${to}`;
  execFileSync(process.execPath, [here('../bin/run.js'), 'convert', path, copy, '--to', to]);
  return copy;
}

function selectObjects(): [string, BenchObject][] {
  const names = flags.models?.split(',') ?? [];
  return [...OBJECTS].filter(([row]) => names.some((name) => name === 'all' || row.includes(name)));
}

function measureModels(directory: string): void {
  print(['model or property', 'valid', 'memory', 'invalid', 'memory']);
  const path = join(directory, 'model.edn');
  for (const [name, object] of selectObjects()) {
    const cells = (object.hasNoAnomalies === true ? [false] : [false, true]).flatMap((isFaulty) => {
      writeModelHistory(path, object, { operations, isFaulty });
      return measureModel(convert(path), object.flags, Number(isFaulty));
    });
    print([name, ...cells]);
  }
}

function measureLibrary(path: string, args: readonly string[]): Pick<Usage, 'status' | 'cpu'> {
  const script = [here('./check-by-library.ts'), convert(path, 'jsonl'), ...args];
  const { status, stdout } = spawnSync(process.execPath, script, LIMITED);
  return { status, cpu: Number(stdout) };
}

/** Returns the CPU times of the command and of the library, or else what went wrong. */
function measureVariant(
  path: string,
  object: BenchObject,
  variant: Variant,
  baseline: number,
): string[] {
  writeModelHistory(path, object, variant);
  const describe = ({ status, cpu }: Pick<Usage, 'status' | 'cpu'>, suffix = ''): string => {
    if (status === null) return `> ${flags.limit}`;
    return `${cpu.toFixed(2)}${status === Number(variant.isFaulty) ? suffix : `, exit ${status}`}`;
  };
  const command = measureCheck(here('..'), [...object.flags, path]);
  const ratio = `, × ${(command.cpu / baseline).toFixed(1)}`;
  return [describe(command, ratio), describe(measureLibrary(path, object.flags))];
}

function measureTimeouts(directory: string, timeouts: number): void {
  print([
    'model or property',
    'operations',
    'no timeouts',
    'valid',
    'library',
    'invalid',
    'library',
  ]);
  const path = join(directory, 'model.edn');
  for (const [name, object] of selectObjects())
    for (const size of sizes) {
      writeModelHistory(path, object, { operations: size, isFaulty: false });
      const { cpu } = measureCheck(here('..'), [...object.flags, path]);
      const cells = (object.hasNoAnomalies === true ? [false] : [false, true]).flatMap((isFaulty) =>
        measureVariant(path, object, { operations: size, isFaulty, timeouts }, cpu),
      );
      print([name, String(size), cpu.toFixed(2), ...cells]);
    }
}

const dir = mkdtempSync(join(tmpdir(), 'hermes-bench-'));
try {
  console.log(`${flags.operations} operations; ${cpus().length} cores, ${cpus()[0]?.model}`);
  if (flags.timeouts !== undefined) measureTimeouts(dir, Number(flags.timeouts));
  else if (flags.models !== undefined) measureModels(dir);
  else if (flags.large === undefined) {
    print(['history', 'hermes check', 'ceiling', 'Porcupine', 'elapsed']);
    for (const row of rows()) {
      const path = join(dir, row.file);
      print(measure(row, path));
      rmSync(path);
    }
  } else console.log(measureLarge(flags.large));
} finally {
  rmSync(dir, { recursive: true, force: true });
}
