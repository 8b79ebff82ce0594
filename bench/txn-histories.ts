/**
 * Histories of transactions for the benchmarks: 1–4 micro-operations, 10 keys in use at a time, at most 32 writes of
 * each, 20 clients, 0.2 % crashed, 1 % aborted.
 */
import { random } from '../src/base/random.ts';
import { type Level, storeEvents } from '../src/checkers/elle/store.case.ts';
import type { TxnKind } from '../src/history/columnar/txns.ts';
import { Lines } from './check-histories.ts';

/** The same shape, the same file. */
export function writeTxns(path: string, kind: TxnKind, level: Level, txns: number): void {
  const out = new Lines(path);
  out.line(JSON.stringify({ hermes: 1, model: kind }));
  const events = storeEvents(random(`bench/elle/${kind}/${level}`), {
    kind,
    level,
    txns,
    clients: 20,
    keys: 10,
    microsMax: 4,
    crashed: 0.2,
    aborted: 1,
    writesPerKey: 32,
  });
  for (const event of events) out.line(JSON.stringify(event));
  out.close();
}
