/** Defines a Maelstrom workload: its requests, the responses that it expects, and its checker. */
import type { Random } from '../../base/random.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Invocation, TestEvent } from '../history.ts';
import type { Schema } from '../../harness/wire/node-protocol/schema.ts';
import type { Body } from '../../harness/wire/node-protocol/message.ts';
import type { SendRequest } from '../../harness/wire/node-protocol/requests.ts';

export interface WorkloadOptions {
  readonly nodes: readonly string[];
  /** The number of concurrent clients. */
  readonly concurrency: number;
  readonly keyCount: number;
  readonly maxTxnLength: number;
  readonly maxWritesPerKey: number;
  readonly consistencyModels: readonly string[];
  /** The mean latency between servers, in ms. */
  readonly latencyMs: number;
  /** The neighbours suggested to each broadcast node. */
  readonly topology: Readonly<Record<string, readonly string[]>>;
}

/** A workload's client for one node. */
export interface Client {
  /** Runs once before the first request. */
  setup?(): Promise<void>;
  /** Performs an operation and returns its completion value. */
  invoke(op: Invocation): Promise<unknown>;
}

/** The client that is about to send a request. */
export interface RequestContext {
  /** The client's zero-based index. */
  readonly client: number;
  readonly process: number;
  /** The time in ms since the first request. */
  readonly atMs: number;
}

/** A generator of requests. */
export interface Requests {
  /** Returns the next request. Each request has its own `random`. */
  next(random: Random, context: RequestContext): Invocation;
  /** Observes the completion of a request. */
  seen?(event: TestEvent): void;
}

/** A generator of each client's final requests. `next` returns undefined when the client is done. */
export interface FinalRequests {
  next(context: RequestContext): Invocation | undefined;
  seen?(event: TestEvent): void;
  /** The optional delay between a client's requests and the optional overall time limit, in ms. */
  readonly everyMs?: number;
  readonly limitMs?: number;
}

export interface WorkloadResult {
  /** The workload's section of Maelstrom's `results.edn`. */
  readonly results: Readonly<Record<string, unknown>> & { readonly 'valid?': boolean | 'unknown' };
  /** The problems found, most informative first. */
  readonly problems: readonly Problem[];
  /** Notes for the user that do not affect the verdict. */
  readonly remarks?: readonly string[];
  /** The anomalies that can be drawn. */
  readonly evidence?: readonly Evidence[];
  /** Additional files that Maelstrom writes next to the results, by name. */
  readonly documents?: Readonly<Record<string, unknown>>;
}

/** An anomaly reported by one of hermes's checkers, with the history in which it was found. */
export interface Evidence {
  readonly anomaly: Anomaly;
  readonly events: readonly HistoryEvent[];
}

export interface Problem {
  /** The type of problem, which a shrunk test must reproduce. */
  readonly kind: string;
  readonly why: string;
  /** The indices of the invocations involved, in order. */
  readonly operations: readonly number[];
  /**
   * Selects the inter-node messages that concern the problem. By default only the operations' own messages are shown.
   */
  readonly about?: (body: Body) => boolean;
}

export interface MaelstromWorkload {
  readonly name: string;
  readonly summary: string;
  connect(send: SendRequest, node: string, options: WorkloadOptions): Client;
  requests(options: WorkloadOptions): Requests;
  final?(options: WorkloadOptions, requests: Requests): FinalRequests;
  /** The operations without side effects, which can be recorded as failed after any error or timeout. */
  readonly idempotent: ReadonlySet<string>;
  /** Whether every error is treated as indeterminate. */
  readonly allErrorsIndeterminate?: true;
  check(history: readonly TestEvent[], options: WorkloadOptions): WorkloadResult;
}

/** Picks one of the generators uniformly at random. */
export function mix(random: Random, ...generators: readonly (() => Invocation)[]): Invocation {
  return random.pick(generators)();
}

/**
 * Returns a client for a set or counter. `added` is the request field for the added value, and `read` is the response
 * field and its schema.
 */
export function addAndReadClient(
  send: SendRequest,
  added: string,
  [read, form]: readonly [string, Schema],
): Client {
  return {
    async invoke({ f, value }) {
      if (f === 'read')
        return (await send('read', {}, { type: 'read_ok', fields: { [read]: form } }))[read];
      await send(f, { [added]: value }, { type: `${f}_ok` });
      return value;
    },
  };
}

/**
 * Returns a key generator with an exponential distribution: each active key is twice as likely as the previous one.
 * Written values are unique per key, and a key is replaced after `maxWritesPerKey` writes.
 */
export function keyGenerator({
  keyCount,
  maxWritesPerKey,
}: Pick<WorkloadOptions, 'keyCount' | 'maxWritesPerKey'>): (random: Random) => {
  readonly key: number;
  readonly nextValue: () => number;
} {
  const keys = Array.from({ length: keyCount }, (_, key) => key);
  const writes = new Map<number, number>();
  let next = keyCount;
  return (random) => {
    const share = 1 + (random.next() / 2 ** 32) * (2 ** keyCount - 1);
    const at = Math.min(keyCount - 1, Math.floor(Math.log2(share)));
    const key = keys[at] as number;
    const nextValue = (): number => {
      const value = (writes.get(key) ?? 0) + 1;
      writes.set(key, value);
      if (value === maxWritesPerKey) keys[at] = next++;
      return value;
    };
    return { key, nextValue };
  };
}
