/**
 * What a workload of Maelstrom is: which requests it makes, what nodes must answer, and what makes a test of it
 * invalid.
 */
import type { Random } from '../../base/random.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Invocation, TestEvent } from '../history.ts';
import type { Form } from '../../harness/wire/node-protocol/form.ts';
import type { Body } from '../../harness/wire/node-protocol/message.ts';
import type { Ask } from '../../harness/wire/node-protocol/requests.ts';

export interface WorkloadOptions {
  readonly nodes: readonly string[];
  /** Clients at work at the same time. */
  readonly concurrency: number;
  readonly keyCount: number;
  readonly maxTxnLength: number;
  readonly maxWritesPerKey: number;
  readonly consistencyModels: readonly string[];
  /** Mean latency between servers, ms. */
  readonly latencyMs: number;
  /** By node, whom broadcast is told to talk to. */
  readonly topology: Readonly<Record<string, readonly string[]>>;
}

/** One client's line to its node. */
export interface Client {
  /** Once, before the first request. */
  setup?(): Promise<void>;
  /** The value of the completed operation. */
  invoke(op: Invocation): Promise<unknown>;
}

/** Who is about to ask. */
export interface Asker {
  /** Which of the clients, from 0. */
  readonly client: number;
  readonly process: number;
  /** Milliseconds since the first request. */
  readonly atMs: number;
}

/** Draws requests one after the other. */
export interface Requests {
  /** `random` belongs to this request alone. */
  next(random: Random, asker: Asker): Invocation;
  /** What became of one. */
  seen?(event: TestEvent): void;
}

/** What a client asks at the end, one request after the other; undefined: no more. */
export interface FinalRequests {
  next(asker: Asker): Invocation | undefined;
  seen?(event: TestEvent): void;
  /** Milliseconds between two requests of one client, and for all of them; default: none. */
  readonly everyMs?: number;
  readonly limitMs?: number;
}

export interface Judgement {
  /** As Maelstrom has it in `results.edn`: `valid?` and what belongs to the workload. */
  readonly results: Readonly<Record<string, unknown>> & { readonly 'valid?': boolean | 'unknown' };
  /** What is wrong, in sentences, the most telling first. */
  readonly problems: readonly Problem[];
  /** What a person should know although it changes no verdict. */
  readonly remarks?: readonly string[];
  /** What can be drawn of it. */
  readonly evidence?: readonly Evidence[];
  /** More that Maelstrom writes beside the results, by the names of the files. */
  readonly documents?: Readonly<Record<string, unknown>>;
}

/** An anomaly as the checkers of this project tell it, and the history in which they found it. */
export interface Evidence {
  readonly anomaly: Anomaly;
  readonly events: readonly HistoryEvent[];
}

export interface Problem {
  /** What goes wrong, in one word: a smaller test must show the same. */
  readonly kind: string;
  readonly why: string;
  /** Indices of the invocations that show it, in their order. */
  readonly operations: readonly number[];
  /** Which messages have to do with it; absent: those of the operations. */
  readonly about?: (body: Body) => boolean;
}

export interface MaelstromWorkload {
  readonly name: string;
  readonly summary: string;
  connect(ask: Ask, node: string, options: WorkloadOptions): Client;
  requests(options: WorkloadOptions): Requests;
  final?(options: WorkloadOptions, requests: Requests): FinalRequests;
  /** Operations that change nothing: without a good answer they have failed, whatever happened. */
  readonly idempotent: ReadonlySet<string>;
  /** True: no error is definite here. */
  readonly allErrorsOpen?: true;
  judge(history: readonly TestEvent[], options: WorkloadOptions): Judgement;
}

/** Half of one, half of the other. */
export function mix(random: Random, ...makes: readonly (() => Invocation)[]): Invocation {
  return random.pick(makes)();
}

/**
 * The client of something that is added to and read. `added`: the field of requests with what is added; `read`: that
 * of answers with what is there, and its form.
 */
export function adder(ask: Ask, added: string, [read, form]: readonly [string, Form]): Client {
  return {
    async invoke({ f, value }) {
      if (f === 'read')
        return (await ask('read', {}, { type: 'read_ok', fields: { [read]: form } }))[read];
      await ask(f, { [added]: value }, { type: `${f}_ok` });
      return value;
    },
  };
}

/**
 * Draws from the keys that are in use at a time, each twice as often as the one before. Each value of a key is written
 * once, and a key that was written often enough gives way to a new one.
 */
export function keysInUse({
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
