/** Verifies by exhaustive search that a small set of transactions has no serial order. */
import type { Value } from '../../base/operation.ts';
import type { Anomaly } from '../verdict.ts';
import { type Book, type Micro, type Name, type Recorded, text } from './book.ts';

/** The maximum number of transactions for an exhaustive search. */
export const MOST = 16;

/**
 * Describes the problem, or returns undefined if no order exists. Reads of values that none of the transactions wrote
 * are ignored.
 */
export function verifyNoSerialOrder(book: Book, { operations }: Anomaly): string | undefined {
  const txns = operations.map((event) => book.at(event)).filter((txn) => txn !== undefined);
  if (txns.length !== operations.length || txns.some(({ end }) => end === 'fail'))
    return 'it refers to an event that is not a transaction or that failed';
  if (txns.length > MOST)
    return `${txns.length} transactions are too many for an exhaustive search`;
  const written = new Set(txns.flatMap(({ micros }) => micros.filter((m) => !m.read).map(slot)));
  const told = txns.map((txn) => ({
    ...txn,
    micros: txn.micros.filter((m) => !m.read || m.value === null || written.has(slot(m))),
  }));
  return canFollow(told, new Set(), new Map(), new Set()) ? 'they have a serial order' : undefined;
}

function slot({ key, value }: Micro): string {
  return text([key, value]);
}

/**
 * Returns whether the remaining transactions can be ordered after those in `placed`. `failed` memoizes dead-end states.
 */
function canFollow(
  txns: readonly Recorded[],
  placed: ReadonlySet<Recorded>,
  state: ReadonlyMap<Name, Value>,
  failed: Set<string>,
): boolean {
  const open = txns.filter((txn) => !placed.has(txn));
  if (open.every(({ end }) => end !== 'ok')) return true;
  const reached = text([open.map(({ invoked }) => invoked), [...state].map(text).toSorted()]);
  if (failed.has(reached)) return false;
  failed.add(reached);
  return open.some((txn) => {
    const early = open.every((other) => other.end !== 'ok' || other.completed > txn.invoked);
    const after = early ? played(txn, state) : undefined;
    return after !== undefined && canFollow(txns, new Set([...placed, txn]), after, failed);
  });
}

/** Returns the state after the transaction, or undefined if its reads do not match the current state. */
function played(
  { micros }: Recorded,
  state: ReadonlyMap<Name, Value>,
): ReadonlyMap<Name, Value> | undefined {
  const now = new Map(state);
  for (const { read, key, value } of micros) {
    if (!read) now.set(key, value);
    else if (text(now.get(key)) !== text(value)) return undefined;
  }
  return now;
}
