/**
 * Redirects a share of the updates to write-once keys. The load overwrites its other keys, which repairs a replica that
 * has lost an update before anything reads it. A write-once key keeps that evidence until the final phases.
 */
import type { Op, Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { KeyPool } from './key-pool.ts';
import { isReadName, listWrittenKeys } from './updates.ts';
import { writeTemplate } from './write-template.ts';

export interface WriteOnceOptions {
  readonly keys: Pick<KeyPool, 'takeFresh'>;
  /** The minimum time between two write-once updates. */
  readonly intervalNs: number;
  readonly nowNs: () => number;
  /** The operations of a plan that lists them, in which every key with a single update counts. */
  readonly operations?: readonly Op[] | undefined;
}

/** At most one in this many updates is redirected, so that a slow load still contends for its keys. */
const UPDATES_PER_KEY = 8;

export class WriteOnceKeys {
  readonly #options: WriteOnceOptions;
  /** The keys whose updates have not been acknowledged. */
  readonly #keys: Set<Value>;
  readonly #acknowledged: number[] = [];
  #updates = 0;
  #dueNs = 0;

  constructor(options: WriteOnceOptions) {
    this.#options = options;
    this.#keys = new Set(listWrittenOnce(options.operations ?? []));
  }

  /** The keys whose updates have succeeded, in the order of their completions. */
  get acknowledged(): readonly number[] {
    return this.#acknowledged;
  }

  /** Returns the operation to invoke, which is either `op` or the same update of a fresh key. */
  redirect(op: Op): Op {
    const { keys, intervalNs, nowNs } = this.#options;
    const template = writeTemplate(op);
    if (template === undefined) return op;
    this.#updates += 1;
    if (this.#updates < UPDATES_PER_KEY || nowNs() < this.#dueNs) return op;
    this.#updates = 0;
    this.#dueNs = nowNs() + intervalNs;
    const key = keys.takeFresh();
    this.#keys.add(key);
    return template(key);
  }

  /** Receives the completion of each update that has succeeded. */
  acknowledge(completion: HistoryEvent): void {
    for (const key of listWrittenKeys(completion))
      if (this.#keys.delete(key)) this.#acknowledged.push(key as number);
  }
}

function listWrittenOnce(operations: readonly Op[]): Value[] {
  const written = operations.filter(({ f }) => !isReadName(f)).flatMap(listWrittenKeys);
  return [...Map.groupBy(written, (key) => key).values()]
    .filter(({ length }) => length === 1)
    .flat();
}
