/**
 * Measures the speed of the transaction checker. The histories have 1–4 micro-operations per transaction, 10 active
 * keys, at most 32 writes per key, 20 clients, 0.2% crashes and 1% aborts. They come from a serial store (valid) and
 * from a read-committed store.
 *
 *     node bench/elle.ts [--sizes 10000,100000,1000000] [--kinds list-append,rw-register] [--levels serial,rc] [--keep DIR]
 *
 * The first columns are the CPU and wall time to reach the verdict, in a cold process and then as the best of three.
 * This covers all anomaly classes and, for registers, the search for a serial order. The remaining columns are the CPU
 * time including verification and the self-check, the CPU time to parse JSON Lines into columns, and peak memory.
 * `--keep` saves the histories in DIR.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { Level } from '../src/checkers/elle/store.case.ts';
import type { TxnKind } from '../src/history/columnar/txns.ts';
import { writeTxns } from './txn-histories.ts';

const ONE = fileURLToPath(new URL('./elle-one.ts', import.meta.url));

const { values: flags } = parseArgs({
  options: {
    sizes: { type: 'string', default: '10000,100000,1000000' },
    kinds: { type: 'string', default: 'list-append,rw-register' },
    levels: { type: 'string', default: 'serial,rc' },
    keep: { type: 'string' },
  },
});

interface One {
  readonly types: Readonly<Record<string, number>>;
  readonly readCpuMs: number;
  readonly coldCpuMs: number;
  readonly coldWallMs: number;
  readonly cpuMs: number;
  readonly wallMs: number;
  readonly wholeCpuMs: number;
  readonly valid: boolean | 'unknown';
  readonly proved: boolean;
  readonly maxRssMb: number;
}

function measure(path: string): One | undefined {
  const { stdout } = spawnSync(process.execPath, [ONE, path, '3'], {
    encoding: 'utf8',
    timeout: 300_000,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return stdout === '' ? undefined : (JSON.parse(stdout) as One);
}

const print = (...cells: readonly string[]): void =>
  console.log(cells.map((cell, i) => (i === 0 ? cell.padEnd(30) : cell.padStart(11))).join(''));

const dir = flags.keep ?? mkdtempSync(join(tmpdir(), 'hermes-bench-'));
mkdirSync(dir, { recursive: true });
try {
  print(
    'history',
    'cold CPU',
    'cold wall',
    'warm CPU',
    'warm wall',
    'with proof',
    'read CPU',
    'MB',
    '  verdict',
  );
  for (const kind of flags.kinds.split(',') as TxnKind[])
    for (const level of flags.levels.split(',') as Level[])
      for (const txns of flags.sizes.split(',').map(Number)) {
        const path = join(dir, `${kind}-${level}-${txns}.jsonl`);
        if (!existsSync(path)) writeTxns(path, kind, level, txns);
        const one = measure(path);
        if (flags.keep === undefined) rmSync(path);
        const ms = (x: number | undefined): string => x?.toFixed(0) ?? '?';
        const types = Object.entries(one?.types ?? { failed: 0 }).map(
          ([type, n]) => `${type} ${n}`,
        );
        print(
          `${kind} ${level} ${txns / 1000}k`,
          ...[
            one?.coldCpuMs,
            one?.coldWallMs,
            one?.cpuMs,
            one?.wallMs,
            one?.wholeCpuMs,
            one?.readCpuMs,
          ].map(ms),
          ms(one?.maxRssMb),
          `  ${one?.valid === false ? types.join(', ') : one?.valid === true ? (one.proved ? 'valid, proved' : 'valid, NOT PROVED') : 'NOT DECIDED'}`,
        );
      }
} finally {
  if (flags.keep === undefined) rmSync(dir, { recursive: true, force: true });
}
