/**
 * Performs the final reads of a run: after all faults are healed, new processes read every key on every node. A failed
 * read is retried until the timeout expires. The timeout is extended while responses arrive, so that a slow node or a
 * large number of keys does not exhaust it.
 */
import type { NodeName, Op, Outcome, Value } from '../../base/operation.ts';
import { NOT_CONNECTED } from '../../base/outcomes.ts';
import type { History } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Session, System } from '../../cluster/system.ts';
import { FIRST_LARGE_VALUE_ID } from './send.ts';

export interface FinalReadsOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'session'>;
  readonly recorder: Pick<Recorder, 'invoke' | 'complete'>;
  /** The nodes that are expected to respond. */
  readonly nodes: readonly NodeName[];
  /** The operations to run on every node, which by default are reads of all keys. */
  readonly ops: readonly Op[];
  /** Returns whether an operation that completed with this value must be repeated. */
  readonly hasMore?: ((value: Value) => boolean) | undefined;
  /** The number of repetitions after which a node gives up, because a queue may redeliver an element forever. */
  readonly maxRepeats?: number;
  /** The number of sessions on each node that may share the operations, if those are independent. The default is 1. */
  readonly sessionsPerNode?: number;
  /** The first unused process id. */
  readonly firstProcess: number;
  readonly timeoutNs: number;
  /** If set, one node must serve each operation, and the others may refuse it. */
  readonly leaderOnly?: boolean | undefined;
}

/** A final operation that did not succeed before the timeout. */
export interface FailedRead {
  readonly node: NodeName;
  readonly key: number;
  readonly error: string;
}

/** The operations of one session on each node. */
interface Share extends FinalReadsOptions {
  /** The number of sessions of all shares. Each adds it to its process id after an indeterminate outcome. */
  readonly processes: number;
}

/** The progress that all nodes have made on a share. */
interface Served {
  /** The number of operations that some node has completed. */
  count: number;
  /** The time of the latest response. */
  lastNs: number;
}

const RETRY_DELAY_NS = 50e6;
const WAIT_FOR_SESSION_NS = 100e6;
/** Fewer operations do not make up for the login of another session. */
const MIN_OPS_PER_SESSION = 20;

/**
 * Runs the operations on all nodes concurrently, and sequentially in each session. Calls `done` with the operations that
 * did not succeed.
 */
export function runFinalReads(
  options: FinalReadsOptions,
  done: (failedReads: readonly FailedRead[]) => void,
): void {
  const { system, nodes, ops, firstProcess, sessionsPerNode = 1 } = options;
  const shares = Math.min(sessionsPerNode, Math.floor(ops.length / MIN_OPS_PER_SESSION)) || 1;
  const processes = shares * nodes.length;
  const failedReads: FailedRead[] = [];
  let running = processes;
  if (running === 0) return done([]);
  const onDone = (failures: readonly FailedRead[]): void => {
    failedReads.push(...failures);
    running -= 1;
    if (running === 0) done(failedReads);
  };
  for (let i = 0; i < shares; i++) {
    const share = { ...options, processes, ops: ops.filter((_, index) => index % shares === i) };
    const served: Served = { count: 0, lastNs: system.nowNs() };
    for (const [n, node] of nodes.entries())
      new NodeReads(share, node, firstProcess + i * nodes.length + n, served, onDone).start();
  }
}

/** The writers of large values have a range of their own, which is left out. */
export function findLastProcess({ events }: History): number {
  const processes = events.values().map(({ process }) => Number(process));
  return processes.reduce((last, id) => (id > last && id < FIRST_LARGE_VALUE_ID ? id : last), 0);
}

class NodeReads {
  readonly #options: Share;
  readonly #node: NodeName;
  readonly #session: Session;
  readonly #served: Served;
  readonly #done: (failedReads: readonly FailedRead[]) => void;
  readonly #failedReads: FailedRead[] = [];
  #process: number;
  #deadlineNs: number;
  #index = 0;
  #repeats = 0;
  #up = false;
  #waiting = false;

  constructor(
    options: Share,
    node: NodeName,
    process: number,
    served: Served,
    done: (failedReads: readonly FailedRead[]) => void,
  ) {
    this.#options = options;
    this.#node = node;
    this.#process = process;
    this.#served = served;
    this.#done = done;
    this.#deadlineNs = options.system.nowNs() + options.timeoutNs;
    this.#session = options.system.session(node);
  }

  start(): void {
    this.#session.onUp(() => {
      this.#up = true;
      if (this.#waiting) this.#step('not connected');
    });
    this.#step('not connected');
  }

  /** Runs the next operation or retries the current one. `error` is the reason for the last failure. */
  #step(error: string): void {
    const { system, ops, maxRepeats = Infinity } = this.#options;
    this.#waiting = false;
    if (system.nowNs() > this.#deadlineNs || this.#repeats > maxRepeats) {
      this.#failedReads.push(
        ...ops.slice(this.#index).map(({ key }) => ({ node: this.#node, key, error })),
      );
      return this.#end();
    }
    const op = ops[this.#index];
    if (op === undefined) return this.#end();
    if (!this.#up) return this.#retryAfter(WAIT_FOR_SESSION_NS, error);
    const invocation = this.#options.recorder.invoke(this.#process, op, this.#node);
    this.#session.submit(op, (outcome, reconnects) => {
      this.#options.recorder.complete(invocation, outcome);
      const isRefusal =
        outcome.type === 'fail' && reconnects !== true && outcome.error !== NOT_CONNECTED.error;
      if (this.#options.leaderOnly === true && isRefusal && outcome.observed === undefined)
        this.#handleRefusal(outcome.error);
      else this.#handleOutcome(outcome);
    });
  }

  #handleOutcome(outcome: Outcome): void {
    if (outcome.type === 'info') this.#process += this.#options.processes;
    if (outcome.type === 'ok' || (outcome.type === 'fail' && outcome.observed !== undefined)) {
      const { system, timeoutNs, hasMore } = this.#options;
      const repeats = outcome.type === 'ok' && hasMore?.(outcome.value) === true;
      if (repeats) this.#repeats += 1;
      else this.#index += 1;
      this.#served.count = Math.max(this.#served.count, this.#index);
      this.#served.lastNs = system.nowNs();
      if (this.#deadlineNs - system.nowNs() < timeoutNs / 2)
        this.#deadlineNs = system.nowNs() + timeoutNs;
      return this.#step(repeats ? 'the read did not reach the end' : '');
    }
    this.#retryAfter(RETRY_DELAY_NS, outcome.error);
  }

  /** A follower continues once another node has served the operation, and waits for as long as that node makes progress. */
  #handleRefusal(error: string): void {
    const { system, timeoutNs } = this.#options;
    const isServed = this.#index < this.#served.count;
    const progressNs = isServed ? system.nowNs() : this.#served.lastNs;
    this.#deadlineNs = Math.max(this.#deadlineNs, progressNs + timeoutNs);
    if (!isServed) return this.#retryAfter(RETRY_DELAY_NS, error);
    this.#index += 1;
    this.#step(error);
  }

  #retryAfter(ns: number, error: string): void {
    this.#waiting = true;
    const { system } = this.#options;
    system.at(system.nowNs() + ns, () => {
      if (this.#waiting) this.#step(error);
    });
  }

  #end(): void {
    this.#session.close();
    this.#done(this.#failedReads);
  }
}
