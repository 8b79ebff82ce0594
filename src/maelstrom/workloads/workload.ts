/** Defines a Maelstrom workload: its requests, the responses that it expects, and its checker. */
import type { Random } from '../../base/random.ts';
import type { WorkloadResult } from '../checkers/workload-result.ts';
import type { Invocation, TestEvent } from '../history.ts';
import type { Schema } from '../../cluster/wire/node-protocol/schema.ts';
import type { SendRequest } from '../../cluster/wire/node-protocol/requests.ts';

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
  /** Prepares the node, once, before the first request of the test. */
  setup?(): Promise<void>;
  /** Performs an operation and returns its completion value. */
  invoke(op: Invocation): Promise<unknown>;
}

/** The client that is about to send a request. */
export interface RequestContext {
  /** The client's zero-based index. */
  readonly client: number;
  readonly process: number;
  /** The time of the request, in ms since the workload began. */
  readonly atMs: number;
}

/** A generator of requests. */
export interface Requests {
  /** Returns the next request. `random` is a generator that is seeded separately for each request. */
  next(random: Random, context: RequestContext): Invocation;
  /** Receives the completion of each request, so that later requests can depend on it. */
  seen?(event: TestEvent): void;
}

/** A generator of each client's final requests. `next` returns undefined when the client is done. */
export interface FinalRequests {
  next(context: RequestContext): Invocation | undefined;
  seen?(event: TestEvent): void;
  /** `everyMs` is the delay between a client's final requests, and `limitMs` the time limit for all of them. */
  readonly everyMs?: number;
  readonly limitMs?: number;
}

export interface MaelstromWorkload {
  readonly name: string;
  readonly summary: string;
  connect(send: SendRequest, node: string, options: WorkloadOptions): Client;
  requests(options: WorkloadOptions): Requests;
  final?(options: WorkloadOptions, requests: Requests): FinalRequests;
  /** The operations without side effects, which can be recorded as failed after any error or timeout. */
  readonly idempotent: ReadonlySet<string>;
  /** Whether every error response is recorded as indeterminate, even if its code is definite. */
  readonly allErrorsIndeterminate?: true;
  check(history: readonly TestEvent[], options: WorkloadOptions): WorkloadResult;
}

/** Generates an operation with one of the given generators, chosen uniformly at random. */
export function mix(random: Random, ...generators: readonly (() => Invocation)[]): Invocation {
  return random.pick(generators)();
}

/**
 * Returns a client for a set or counter. `added` names the request field that holds the added value. The last argument
 * is the name and schema of the field that holds the result of a read.
 */
export function addAndReadClient(
  send: SendRequest,
  added: string,
  [read, schema]: readonly [string, Schema],
): Client {
  return {
    async invoke({ f, value }) {
      if (f === 'read')
        return (await send('read', {}, { type: 'read_ok', fields: { [read]: schema } }))[read];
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
