/**
 * How long `hermes check FILE` takes, as a whole and beside two others in the same run: `ceiling.ts`, which only turns
 * the file into columns, and Porcupine.
 *
 *     npm run build && node bench/command.ts [--operations 1000000] [--rounds 5] [--porcupine PATH]
 *
 * Seconds of CPU, the fewest of several rounds in turn, since they change least with what else a machine does; and how
 * many times those of the others `hermes check` takes. Last, how long one waits for it, and how many times the ceiling
 * that is. PATH (or HERMES_PORCUPINE) is called as in `check.ts`, once, and only about many keys: on one key of 30
 * clients it comes to no end.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { TxnKind } from '../src/history/columnar/txns.ts';
import { writeHistory } from './check-histories.ts';
import { workingPorcupine } from './porcupine.ts';
import { writeTxns } from './txn-histories.ts';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

const { values: flags } = parseArgs({
  options: {
    operations: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '5' },
    porcupine: { type: 'string', default: process.env['HERMES_PORCUPINE'] ?? '' },
  },
});
const operations = Number(flags.operations);
const porcupine = workingPorcupine(flags.porcupine);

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

/** Seconds of CPU that a program took with all its threads. Throws if it did not end well. */
function cpuOf(program: string, args: readonly string[]): number {
  const script = 'TIMEFORMAT="%U %S"; time "$0" "$@" > /dev/null';
  const { status, stderr } = spawnSync('bash', ['-c', script, program, ...args], {
    encoding: 'utf8',
  });
  const times = stderr.trim().split('\n').at(-1)?.split(' ') ?? [];
  if (status !== 0)
    throw new Error(`${[program, ...args].join(' ')} ended with ${status}: ${stderr}`);
  return times.reduce((sum, seconds) => sum + Number(seconds), 0);
}

function measure(row: Row, path: string): string[] {
  row.write(path);
  const initial = row.keys === undefined ? [] : ['--init', '0'];
  const own = (): number =>
    cpuOf(process.execPath, [here('../bin/run.js'), 'check', '--no-page', ...initial, path]);
  // Without the start of Node: the less it takes, the harder it is to come near.
  const ceiling = (): number => {
    const { stdout } = spawnSync(process.execPath, [here('./ceiling.ts'), path], {
      encoding: 'utf8',
    });
    return Number(stdout.trim().split('\n').at(-1)) / 1000;
  };
  let [least, plain, elapsed] = [Infinity, Infinity, Infinity];
  for (let round = 0; round < Number(flags.rounds); round++) {
    const began = performance.now();
    least = Math.min(least, own());
    elapsed = Math.min(elapsed, (performance.now() - began) / 1000);
    plain = Math.min(plain, ceiling());
  }
  const asked = porcupine !== '' && (row.keys ?? 1) > 1 && path.endsWith('.jsonl');
  const peer = asked ? cpuOf(porcupine, ['-init', '0', '-limit', '600', path]) : undefined;
  return [
    row.name,
    least.toFixed(2),
    `${plain.toFixed(2)}, × ${(least / plain).toFixed(1)}`,
    peer === undefined ? '–' : `${peer.toFixed(1)}, × ${(least / peer).toFixed(2)}`,
    `${elapsed.toFixed(2)}, × ${(elapsed / plain).toFixed(1)}`,
  ];
}

const print = (cells: readonly string[]): void =>
  console.log(cells.map((cell, i) => (i === 0 ? cell.padEnd(24) : cell.padStart(16))).join(''));

const dir = mkdtempSync(join(tmpdir(), 'hermes-bench-'));
try {
  console.log(`${operations} operations; ${cpus().length} cores, ${cpus()[0]?.model}`);
  print(['history', 'hermes check', 'ceiling', 'Porcupine', 'elapsed']);
  for (const row of rows()) {
    const path = join(dir, row.file);
    print(measure(row, path));
    rmSync(path);
  }
} finally {
  rmSync(dir, { recursive: true, force: true });
}
