/**
 * Measures checker speed and compares it with Porcupine on the same histories in the same run.
 *
 *     node bench/check.ts [--sizes 10000,100000,1000000,10000000]
 *         [--rows unique,small,keys,list-append,rw-register] [--clients 5,10,30,100] [--lost 0,10,50]
 *         [--levels serial,rc] [--porcupine PATH] [--limit 20]
 *
 * The columns are: the wall time of the check alone on one core in a cold process; its CPU time, including JIT compiler
 * threads; the best warm time of three; the warm slowdown caused by indeterminate operations; the CPU time for reading;
 * peak memory; Porcupine's wall time and its ratio to our cold and warm times; and the load average. Transaction
 * rows also show the CPU time including verification and the self-check. `command.ts` times the whole command.
 *
 * Transactional histories have 1–4 micro-operations per transaction, 10 active keys, at most 32 writes per key, 20
 * clients, 0.2% crashes and 1% aborts. They come from a serial store (valid) and from a read-committed store.
 *
 * PATH (or HERMES_PORCUPINE) must accept `-init V -limit SECONDS FILE` and print one JSON line with `valid`, `checkMs`
 * (wall time) and `heapSysMB`. It runs only on multi-key histories and on histories of up to 100,000 operations,
 * because it needs 10 GB for a single key with 10 clients.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, unlinkSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { type Shape, writeHistory } from './check-histories.ts';
import { verifyPorcupine } from './porcupine.ts';
import { checkColumnar } from '../src/checkers/check-columnar.ts';
import { checkTxnColumns } from '../src/checkers/elle/check-transactions.ts';
import type { Level } from '../src/checkers/elle/store.case.ts';
import type { Verdict } from '../src/checkers/verdict.ts';
import { readColumnar } from '../src/history/read-columnar.ts';
import { isTxnKind } from '../src/history/columnar/txns.ts';
import { writeTxns } from './txn-histories.ts';

/** Above this number of operations on one key, Porcupine needs gigabytes of memory. */
const PORCUPINE_MAX = 100_000;

const { values: flags } = parseArgs({
  options: {
    sizes: { type: 'string', default: '10000,100000,1000000' },
    rows: { type: 'string', default: 'unique,small,keys,list-append,rw-register' },
    clients: { type: 'string', default: '5,10,30,100' },
    lost: { type: 'string', default: '0,10,50' },
    porcupine: { type: 'string', default: process.env['HERMES_PORCUPINE'] ?? '' },
    limit: { type: 'string', default: '20' },
    levels: { type: 'string', default: 'serial,rc' },
    // Each row is measured in a fresh process, which is started with this flag.
    measure: { type: 'string' },
  },
});

const porcupine = verifyPorcupine(flags.porcupine);
const rows = flags.rows.split(',');
const numbers = (text: string): number[] => text.split(',').map(Number);

function* shapes(): Iterable<Shape> {
  for (const operations of numbers(flags.sizes))
    for (const row of rows.filter((name) => !isTxnKind(name))) {
      const many = row === 'keys';
      for (const values of many ? [0, 5] : [row === 'small' ? 5 : 0])
        for (const clients of many ? [30] : numbers(flags.clients)) {
          // With few distinct values, more than 30 busy clients is unrealistic, and no other checker can handle it.
          if (values > 0 && clients > 30) continue;
          for (const lostPermille of numbers(flags.lost))
            yield {
              operations,
              clients,
              values,
              lostPermille,
              keys: many ? Math.ceil(operations / 200) : 1,
            };
        }
    }
}

interface Peer {
  readonly valid: boolean | 'unknown';
  readonly checkMs: number;
  readonly heapSysMB: number;
}

function lastJson<T>(program: string, args: readonly string[], seconds: number): T | undefined {
  const { stdout } = spawnSync(program, args, {
    encoding: 'utf8',
    timeout: seconds * 1000,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const line = stdout.trim().split('\n').at(-1) ?? '';
  try {
    return JSON.parse(line) as T;
  } catch {
    return undefined;
  }
}

/** Returns Porcupine's time and memory, and the ratio of its time to each entry of `ownMs`. */
function measurePorcupine(
  path: string,
  { operations, keys }: Shape,
  ownMs: readonly number[],
): string[] {
  const none = ownMs.map(() => '–');
  if (porcupine === '' || (keys === 1 && operations > PORCUPINE_MAX)) return ['–', ...none];
  const limit = Number(flags.limit);
  const found = lastJson<Peer>(
    porcupine,
    ['-init', '0', '-limit', flags.limit, path],
    2 * limit + 60,
  );
  if (found === undefined) return ['failed', ...none];
  const ratios = (ms: number): string[] =>
    ownMs.map((mine) => (ms / mine).toFixed(ms / mine < 10 ? 1 : 0));
  if (found.valid === 'unknown')
    return [`> ${limit} s`, ...ratios(limit * 1000).map((ratio) => `> ${ratio}`)];
  const seconds = (found.checkMs / 1000).toFixed(2);
  return [`${seconds} s, ${found.heapSysMB} MB`, ...ratios(found.checkMs)];
}

const HEAD = [
  'history',
  'cold ms',
  'cpu ms',
  'warm ms',
  '× lost',
  'read ms',
  'MB',
  'proof ms',
  'porcupine (wall)',
  '÷ cold',
  '÷ warm',
  'load',
  'by',
];
const WIDTHS = [-46, 9, 8, 9, 8, 9, 7, 9, 19, 8, 8, 6, 0];
const print = (cells: readonly string[]): void =>
  console.log(
    cells
      .map((cell, i) => {
        const width = WIDTHS[i] as number;
        return width < 0 ? cell.padEnd(-width) : width === 0 ? `  ${cell}` : cell.padStart(width);
      })
      .join(''),
  );

function describeShape({ operations, clients, values, lostPermille, keys }: Shape): string {
  const domain = values === 0 ? 'unique' : `${values} values`;
  const many = keys > 1 ? `, ${keys} keys` : '';
  return `${operations / 1000}k, ${clients} clients, ${domain}, ${lostPermille / 10} % lost${many}`;
}

/** The warm times, in milliseconds, of the rows without indeterminate operations. */
const baselineMs = new Map<string, number>();

/** Returns the slowdown relative to the same row without indeterminate operations. */
function formatSlowdown(shape: Shape, warmMs: number): string {
  const twin = JSON.stringify({ ...shape, lostPermille: 0 });
  if (shape.lostPermille === 0) baselineMs.set(twin, warmMs);
  const without = baselineMs.get(twin);
  return shape.lostPermille === 0 || without === undefined ? '–' : (warmMs / without).toFixed(1);
}

async function timed<T>(work: () => T | Promise<T>) {
  const before = process.cpuUsage();
  const began = performance.now();
  const result = await work();
  const { user, system } = process.cpuUsage(before);
  return { cpuMs: (user + system) / 1000, wallMs: performance.now() - began, result };
}

async function measure(path: string) {
  const read = await timed(() => readColumnar(path));
  const history = read.result;
  if (history === undefined) throw new Error(`${path} is not supported by the columnar reader`);
  const { txns } = history;
  const check = (verdictOnly: boolean): Verdict | undefined =>
    txns === undefined
      ? checkColumnar(history, { verdictOnly })
      : checkTxnColumns(txns, { verdictOnly });
  const cold = await timed(() => check(true));
  let warmMs = Infinity;
  for (let i = 0; i < 3; i++) warmMs = Math.min(warmMs, (await timed(() => check(true))).wallMs);
  const proof = txns && (await timed(() => check(false)));
  return {
    coldMs: cold.wallMs,
    cpuMs: cold.cpuMs,
    warmMs,
    readMs: read.cpuMs,
    proofMs: proof?.cpuMs,
    memoryMb: process.resourceUsage().maxRSS / 1024,
    verdict: describeVerdict((proof ?? cold).result),
  };
}

function describeVerdict(verdict: Verdict | undefined): string {
  if (verdict === undefined) return 'failed';
  const { valid, checker, consistency } = verdict;
  if (valid === 'unknown') return `NOT DECIDED ${checker}`;
  if (consistency === undefined) return valid ? checker : `NOT VALID ${checker}`;
  if (verdict.valid === true) return verdict.serialOrder ? 'valid, proved' : 'valid, NOT PROVED';
  return Object.entries(consistency.found)
    .map((entry) => entry.join(' '))
    .join(', ');
}

/** Measures the history at `path` in a fresh process. `shape` is given for register histories. */
function printRow(name: string, path: string, shape?: Shape): void {
  const args = [fileURLToPath(import.meta.url), '--measure', path];
  const result = lastJson<Awaited<ReturnType<typeof measure>>>(process.execPath, args, 600);
  const ms = (x: number | undefined): string => (x === undefined ? '–' : x.toFixed(x < 10 ? 1 : 0));
  const { coldMs = Number.NaN, warmMs = Number.NaN } = result ?? {};
  print([
    name,
    ...[coldMs, result?.cpuMs, warmMs].map(ms),
    shape ? formatSlowdown(shape, warmMs) : '–',
    ...[result?.readMs, result?.memoryMb, result?.proofMs].map(ms),
    ...(shape ? measurePorcupine(path, shape, [coldMs, warmMs]) : ['–', '–', '–']),
    (loadavg()[0] as number).toFixed(1),
    result?.verdict ?? 'failed',
  ]);
  unlinkSync(path);
}

function printTable(path: string): void {
  print(HEAD);
  for (const shape of shapes()) {
    writeHistory(path, shape);
    printRow(describeShape(shape), path, shape);
  }
  for (const kind of rows.filter(isTxnKind))
    for (const level of flags.levels.split(',') as Level[])
      for (const count of numbers(flags.sizes)) {
        writeTxns(path, kind, level, count);
        printRow(`${count / 1000}k, ${kind}, ${level}`, path);
      }
}

if (flags.measure === undefined) {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-bench-'));
  try {
    printTable(join(dir, 'history.jsonl'));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
} else console.log(JSON.stringify(await measure(flags.measure)));
