/**
 * Generates small histories near the boundaries between isolation levels. Each transaction sees a random subset of the
 * earlier ones, which the history's mode closes under causality or truncates to a prefix.
 */
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { TxnKind } from '../../history/columnar/txns.ts';

interface Generated {
  readonly micros: [string, number, Value][];
  readonly visible: ReadonlySet<Generated>;
}

export function arbitraryHistory(r: Random, kind: TxnKind, count: number): HistoryEvent[] {
  const keys = 1 + r.below(3);
  const mode = r.below(5);
  const initializes = r.below(2) === 0;
  const txns: Generated[] = [];
  let values = 0;
  const chooseVisible = (): Set<Generated> => {
    if (mode >= 3)
      return new Set(txns.slice(0, Math.max(Number(initializes), txns.length - r.below(3))));
    const some = txns.filter((_, i) => (initializes && i === 0) || r.below(3) > 0);
    return new Set(mode === 2 ? some.flatMap((txn) => [txn, ...txn.visible]) : some);
  };
  const writes = ({ micros }: Generated, key: number): Value[] =>
    micros.filter(([f, k]) => f !== 'r' && k === key).map(([, , value]) => value);
  for (let t = 0; t < count; t++) {
    const txn: Generated = { micros: [], visible: chooseVisible() };
    const isFirst = initializes && t === 0;
    const readShare = [0, 2, 2, 4][r.below(4)] as number;
    for (let i = 0, length = isFirst ? keys : 1 + r.below(4); i < length; i++) {
      const key = isFirst ? i : r.below(keys);
      if (isFirst || r.below(4) >= readShare) {
        txn.micros.push([kind === 'list-append' ? 'append' : 'w', key, ++values]);
        continue;
      }
      const visible = mode === 0 ? chooseVisible() : txn.visible;
      const own = mode === 0 && r.below(8) === 0 ? [] : writes(txn, key);
      const last = txns.findLastIndex(
        (other) => visible.has(other) && writes(other, key).length > 0,
      );
      const list = [...txns.slice(0, last + 1).flatMap((other) => writes(other, key)), ...own];
      txn.micros.push(['r', key, kind === 'list-append' ? list : (list.at(-1) ?? null)]);
    }
    txns.push(txn);
  }
  return schedule(r, r.below(3) === 0 ? r.shuffle(txns) : txns);
}

/** Runs the transactions on a few clients, with random overlaps and some indeterminate outcomes. */
function schedule(r: Random, txns: readonly Generated[]): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const running: (Generated | undefined)[] = Array.from(
    { length: 1 + r.below(5) },
    () => undefined,
  );
  const emit = (process: number, type: HistoryEvent['type'], { micros }: Generated): void => {
    const value = micros.map(([f, key, v]): Value => [
      f,
      key,
      f === 'r' && type !== 'ok' ? null : v,
    ]);
    events.push({ index: events.length, process, type, f: 'txn', value, time: events.length });
  };
  for (let next = 0; events.length < 2 * txns.length;) {
    const process = r.below(running.length);
    const txn = running[process];
    running[process] = txn === undefined ? txns[next++] : undefined;
    if (txn !== undefined) emit(process, r.below(12) === 0 ? 'info' : 'ok', txn);
    else if (running[process] !== undefined) emit(process, 'invoke', running[process]);
  }
  return events;
}
