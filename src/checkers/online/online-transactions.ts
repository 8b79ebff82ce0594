/**
 * Checks transactions online by repeatedly running the full checker (`elle/`) on a sliding window.
 *
 * A serial order of a history also explains any subset of its transactions, once their reads omit the other
 * transactions' writes. An anomaly in the window is therefore an anomaly of the whole history. Anomalies between more
 * distant transactions are left to the final check.
 *
 * Each list is also checked for linearizability throughout the run, with its appends treated as indeterminate. That
 * detects a read with an element that was never appended or whose append aborted, a duplicate element, an order that
 * differs from an earlier read, or fewer elements than a completed read.
 */
import type { Value } from '../../base/operation.ts';
import { given } from '../../base/given.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import type { TxnKind } from '../../history/columnar/txns.ts';
import { checkTxnHistory } from '../elle/check-transactions.ts';
import type { MicroOp } from '../elle/txns.ts';
import type { FoundViolation, OnlineCheck, Deferral } from './online-check.ts';
import { NoveltyTracker } from './novelty-tracker.ts';
import { type Id, valueId } from '../calls.ts';
import { OnlineKeys } from './online-keys.ts';

/** The maximum number of transactions in a window, half of which are new. */
const WINDOW_SIZE = 512;
/**
 * The number of written values remembered per key to detect duplicates. Values that always increase are known to be
 * unique and do not depend on this limit.
 */
const MAX_REMEMBERED_VALUES = 256;

interface Txn {
  readonly invoke: HistoryEvent;
  end: HistoryEvent | undefined;
}

export class OnlineTransactions implements OnlineCheck {
  readonly #kind: TxnKind;
  readonly #open = new Map<number | string, Txn>();
  /** The open and the most recently completed transactions, in invocation order. */
  #recent = new Set<Txn>();
  readonly #lists = new OnlineKeys('append-list', null);
  readonly #written = new Map<Id, NoveltyTracker>();
  /** The number of transactions completed since the last check, and the number at which the next check is due. */
  #ended = 0;
  #due = 32;
  left: readonly Deferral[] = [{ what: 'elle', why: DISTANT_ANOMALIES }];
  #windowViolation: FoundViolation | undefined;
  #disabled = false;

  constructor(kind: TxnKind) {
    this.#kind = kind;
  }

  get waiting(): number {
    return this.#open.size + this.#ended;
  }

  get violation(): FoundViolation | undefined {
    return this.#lists.violation ?? this.#windowViolation;
  }

  take(event: HistoryEvent): void {
    if (this.violation !== undefined || this.#disabled) return;
    if (event.type === 'invoke') {
      this.#invoke(event);
      return;
    }
    const txn = this.#open.get(event.process);
    if (txn === undefined) return;
    this.#open.delete(event.process);
    txn.end = event;
    this.#trackLists(txn.invoke, event);
    if (++this.#ended >= this.#due) this.#checkWindow();
  }

  finish(): void {
    if (this.#disabled) return;
    this.#lists.finish();
    this.#checkWindow();
  }

  #invoke(invoke: HistoryEvent): void {
    const microOperations = microOps(invoke);
    for (const [f, key, value] of microOperations)
      if (f !== 'r' && !this.#writes(key, value)) {
        this.#disabled = true;
        this.left = [
          {
            what: 'elle',
            why: 'written values do not increase, so a duplicate cannot be ruled out',
          },
        ];
        return;
      }
    const txn = { invoke, end: undefined };
    this.#trackLists(invoke, invoke);
    this.#open.set(invoke.process, txn);
    this.#recent.add(txn);
  }

  #writes(key: Value, value: Value): boolean {
    const tracker = this.#written.getOrInsertComputed(
      valueId(key),
      () => new NoveltyTracker(MAX_REMEMBERED_VALUES),
    );
    return tracker.take(value);
  }

  /** Passes an event of a transaction to the check of the lists, as one event for each micro-operation. */
  #trackLists(invoke: HistoryEvent, event: HistoryEvent): void {
    if (this.#kind !== 'list-append') return;
    const results = microOps(event);
    const { index, time, process, node } = event;
    for (const [i, [f, key, argument]] of microOps(invoke).entries()) {
      if (typeof key !== 'number' && typeof key !== 'string') continue;
      const [resultF, resultKey, list = null] = results[i] ?? [];
      const isRead = f === 'r';
      const hasResult = isRead && resultF === 'r' && resultKey === key;
      const listEvent: HistoryEvent = {
        index,
        time,
        process,
        ...given({ node }),
        type: event.type === 'ok' && !hasResult ? 'info' : event.type,
        f: isRead ? 'read' : 'append',
        key,
        value: hasResult ? list : argument,
      };
      this.#lists.take(listEvent, `${process}/${i}`);
    }
  }

  /** Checks the window of recent transactions, and then keeps only the latest `WINDOW_SIZE / 2` completed ones. */
  #checkWindow(): void {
    this.#ended = 0;
    this.#due = Math.min(2 * this.#due, WINDOW_SIZE / 2);
    const recent = [...this.#recent];
    const events = projectWindow(recent, this.#kind);
    const history: History = { header: { hermes: 1 }, events, nemesis: [] };
    const verdict = checkTxnHistory(history, { kind: this.#kind, verdictOnly: true });
    if (verdict.valid === false) {
      const [anomaly] = verdict.anomalies;
      const last = recent.find(({ invoke }) => invoke.index === anomaly?.operations.at(-1));
      const culprit = last ?? (recent.at(-1) as Txn);
      this.#windowViolation ??= { key: anomaly?.key, invoke: culprit.invoke };
    }
    const completedTxns = recent.filter(({ end }) => end !== undefined);
    for (const txn of completedTxns.slice(0, Math.max(0, completedTxns.length - WINDOW_SIZE / 2)))
      this.#recent.delete(txn);
  }
}

const DISTANT_ANOMALIES = `anomalies between transactions that are more than ${WINDOW_SIZE / 2} apart`;

/** Returns the micro-operations of an event. A plain read or write is treated as a single micro-operation. */
function microOps({ f, key, value }: HistoryEvent): readonly MicroOp[] {
  if (f === 'txn') return (Array.isArray(value) ? value : []) as readonly MicroOp[];
  return [[MICRO_OP_NAMES[f] ?? f, key ?? 0, value]];
}

const MICRO_OP_NAMES: Readonly<Record<string, string>> = { read: 'r', write: 'w' };

/** Returns the events of these transactions in order, with other transactions' writes removed from their reads. */
function projectWindow(txns: readonly Txn[], kind: TxnKind): HistoryEvent[] {
  const written = new Map<Id, Set<Id>>();
  for (const { invoke } of txns)
    for (const [f, key, value] of microOps(invoke)) {
      if (f === 'r') continue;
      written.getOrInsertComputed(valueId(key), () => new Set<Id>()).add(valueId(value));
    }
  const isWrittenInWindow = (key: Value, value: Value): boolean =>
    written.get(valueId(key))?.has(valueId(value)) === true;
  const projectMicroOp = ([f, key, value]: MicroOp): readonly MicroOp[] => {
    if (f !== 'r' || value === null) return [[f, key, value]];
    if (kind === 'rw-register') return isWrittenInWindow(key, value) ? [[f, key, value]] : [];
    const list = Array.isArray(value) ? (value as readonly Value[]) : [];
    return [[f, key, list.filter((element) => isWrittenInWindow(key, element))]];
  };
  const events = txns.flatMap(({ invoke, end }) => {
    const microOperations = microOps(end?.type === 'ok' ? end : invoke).flatMap(projectMicroOp);
    const invocation = { ...invoke, f: 'txn', value: microOps(invoke) as Value };
    return end === undefined
      ? [invocation]
      : [invocation, { ...end, f: 'txn', value: microOperations as Value }];
  });
  return events.toSorted((a, b) => a.index - b.index);
}
