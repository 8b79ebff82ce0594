/**
 * Implements a single client, which is bound to one node, has at most one operation in flight and never resends one.
 *
 * It invokes operations only while its session is connected and it is not backing off after a rejection. After an
 * indeterminate result it retires its process id and continues with that id plus the number of clients.
 */
import type { NodeName, Op, Outcome, Value } from '../../base/operation.ts';
import { backsOff, NOT_CONNECTED } from '../../base/outcomes.ts';
import type { Random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Session, System } from '../../cluster/system.ts';

/** The part of a pacer that a worker uses. */
export interface WorkerPacer {
  /** Whether a worker may send its next request right after a rejection. By default, it backs off. */
  readonly skipsBackoff?: boolean;
  /** Receives an outcome once its worker is free again. */
  onOutcome?(worker: Worker, invocation: HistoryEvent, outcome: Outcome): void;
}

/** The interface of the client pool that a worker uses. */
export interface WorkerPool {
  readonly system: Pick<System, 'nowNs' | 'at'>;
  /** The number of clients, which is also the increment between a worker's process ids. */
  readonly count: number;
  /** Whether ordinary operations are suspended. The pool wakes the workers afterwards. */
  readonly suspended: boolean;
  readonly pacer: WorkerPacer;
  /** Returns the worker's next operation, if any remain. */
  next(worker: Worker): Op | 'wait' | 'done';
  /** Returns the operation to invoke in place of the chosen one. */
  redirect(op: Op): Op;
  invoked(worker: Worker, op: Op): HistoryEvent;
  completed(invocation: HistoryEvent, outcome: Outcome): void;
  /** Called when a worker has finished. */
  ended(): void;
}

const MS = 1e6;
const INITIAL_BACKOFF_NS = 50 * MS;
const MAX_BACKOFF_NS = 500 * MS;
const WAIT_NS = 10 * MS;
/** If a session never reports that it has reconnected, the worker resumes using it after this delay. */
const RECONNECT_FALLBACK_NS = 2000 * MS;

/** The errors that imply a reconnect, for sessions that do not report reconnects themselves. */
const SESSION_LOST_ERRORS: ReadonlySet<string> = new Set([
  'timeout',
  'connection lost',
  NOT_CONNECTED.error,
]);

export class Worker {
  /** The client's position in the pool, which unlike its process never changes. */
  readonly thread: number;
  readonly node: NodeName;
  readonly random: Random;
  /** The last value that this client observed, by key. */
  readonly seen = new Map<number, Value>();
  process: number;
  /** The number of operations that the worker may issue now. */
  due = 0;
  busy = false;
  readonly #pool: WorkerPool;
  readonly #session: Session;
  #up = false;
  #connectCount = 0;
  #sleeping = false;
  #backOffNs = 0;
  #ended = false;

  constructor(pool: WorkerPool, index: number, node: NodeName, session: Session, random: Random) {
    this.#pool = pool;
    this.thread = index;
    this.process = index;
    this.node = node;
    this.random = random;
    this.#session = session;
    session.onUp(() => this.#onConnected());
  }

  /** Whether the worker is ready to invoke an operation. */
  get idle(): boolean {
    return !this.#ended && this.#up && !this.busy && !this.#sleeping;
  }

  get hasConnected(): boolean {
    return this.#connectCount > 0;
  }

  /** Whether the worker has finished. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Invokes the next operation if the worker is idle and one is due. */
  wake(): void {
    if (!this.idle || this.due <= 0 || this.#pool.suspended) return;
    const op = this.#pool.next(this);
    if (op === 'done') {
      this.#ended = true;
      this.#pool.ended();
      return;
    }
    if (op === 'wait') {
      this.#sleep(WAIT_NS);
      return;
    }
    this.submit(op);
  }

  /** Makes more operations due. */
  grant(operations: number): void {
    this.due += operations;
    this.wake();
  }

  close(): void {
    this.#ended = true;
    this.#session.close();
  }

  /** Invokes an operation on an idle worker. If none was due, the worker skips a later one to keep the run's pace. */
  submit(chosen: Op): void {
    const op = this.#pool.redirect(chosen);
    this.due -= 1;
    this.busy = true;
    const connectCount = this.#connectCount;
    const invocation = this.#pool.invoked(this, op);
    this.#session.submit(op, (outcome, reconnects) => {
      this.#pool.completed(invocation, outcome);
      this.busy = false;
      this.#recordObservation(op, outcome);
      if (outcome.type === 'info') this.process += this.#pool.count;
      const isDisconnected =
        reconnects ??
        (outcome.type !== 'ok' && !backsOff(outcome) && SESSION_LOST_ERRORS.has(outcome.error));
      if (isDisconnected && this.#connectCount === connectCount) this.#onDisconnected();
      if (!this.#pool.pacer.skipsBackoff && backsOff(outcome)) this.#backOff();
      else this.#backOffNs = 0;
      this.#pool.pacer.onOutcome?.(this, invocation, outcome);
      this.wake();
    });
  }

  #recordObservation(op: Op, outcome: Outcome): void {
    const value = observedValue(op, outcome);
    if (value !== undefined) this.seen.set(op.key, value);
  }

  #onConnected(): void {
    this.#up = true;
    this.#connectCount += 1;
    this.wake();
  }

  #onDisconnected(): void {
    this.#up = false;
    const connectCount = this.#connectCount;
    const { system } = this.#pool;
    system.at(system.nowNs() + RECONNECT_FALLBACK_NS, () => {
      if (this.#connectCount === connectCount) this.#onConnected();
    });
  }

  #backOff(): void {
    this.#backOffNs = Math.min(MAX_BACKOFF_NS, Math.max(INITIAL_BACKOFF_NS, this.#backOffNs * 2));
    this.#sleep(this.#backOffNs);
  }

  #sleep(ns: number): void {
    this.#sleeping = true;
    const { system } = this.#pool;
    system.at(system.nowNs() + ns, () => {
      this.#sleeping = false;
      this.wake();
    });
  }
}

/** Returns the key's value as revealed by an outcome, if it reveals one. */
export function observedValue(op: Op, outcome: Outcome): Value | undefined {
  if (outcome.type === 'fail') return outcome.observed;
  if (outcome.type === 'info') return undefined;
  switch (op.f) {
    case 'read':
      return outcome.value;
    case 'write':
    case 'getset':
      return op.value;
    case 'cas':
      return Array.isArray(op.value) ? (op.value[1] as Value) : undefined;
    case 'add':
      return outcome.result;
    case 'delete':
      return null;
    default:
      return undefined;
  }
}
