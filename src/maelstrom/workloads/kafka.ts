/** Kafka-style append-only logs. Clients send messages, poll from their current offsets and commit their progress. */
import type { Random } from '../../base/random.ts';
import type { Invocation, TestEvent } from '../history.ts';
import { checkLogs } from '../checkers/logs.ts';
import {
  anything,
  listOf,
  mapOf,
  tuple,
  integer,
} from '../../cluster/wire/node-protocol/schema.ts';
import { type Entries, type LogStep, highestOffsets } from '../checkers/log-steps.ts';
import {
  type Client,
  type FinalRequests,
  type MaelstromWorkload,
  type Requests,
  type WorkloadOptions,
  keyGenerator,
} from './workload.ts';
import type { SendRequest } from '../../cluster/wire/node-protocol/requests.ts';

export const kafka: MaelstromWorkload = {
  name: 'kafka',
  summary: 'append-only logs with offsets',
  idempotent: new Set(['assign']),
  connect: (send) => new Consumer(send),
  requests: (options) => new LogRequests(options),
  final: (_, requests) => new FinalPolls((requests as LogRequests).highest),
  check: checkLogs,
};

const ENTRIES = mapOf(listOf(tuple(integer, anything)));

/** A client that tracks the offset at which the next poll of each key begins. */
class Consumer implements Client {
  readonly #sendRequest: SendRequest;
  #next = new Map<string, number>();

  constructor(send: SendRequest) {
    this.#sendRequest = send;
  }

  async invoke({ f, value, seekToBeginning }: Invocation): Promise<unknown> {
    if (f === 'crash') throw new Error('simulated client crash');
    if (f === 'assign') return this.#assign(value as readonly string[], seekToBeginning === true);
    const [step] = value as readonly [LogStep];
    if (step[0] === 'send') return [await this.#send(step[1], step[2])];
    return [['poll', await this.#poll()]];
  }

  async #assign(keys: readonly string[], toBeginning: boolean): Promise<readonly string[]> {
    if (toBeginning) {
      this.#next = new Map(keys.map((key) => [key, 0]));
      return keys;
    }
    const schema = { type: 'list_committed_offsets_ok', fields: { offsets: mapOf(integer) } };
    const { offsets } = await this.#sendRequest('list_committed_offsets', { keys }, schema);
    const committed = (offsets ?? {}) as Readonly<Record<string, number>>;
    this.#next = new Map(keys.map((key) => [key, this.#next.get(key) ?? committed[key] ?? 0]));
    return keys;
  }

  async #send(key: string, msg: unknown): Promise<unknown> {
    const schema = { type: 'send_ok', fields: { offset: integer } };
    return ['send', key, [(await this.#sendRequest('send', { key, msg }, schema))['offset'], msg]];
  }

  async #poll(): Promise<Readonly<Record<string, Entries>>> {
    const schema = { type: 'poll_ok', fields: { msgs: ENTRIES } };
    const request = { offsets: Object.fromEntries(this.#next) };
    const msgs = ((await this.#sendRequest('poll', request, schema))['msgs'] ?? {}) as Record<
      string,
      Entries
    >;
    const highest: Record<string, number> = {};
    for (const [key, entries] of Object.entries(msgs)) {
      const last = Math.max(-1, ...(entries ?? []).map(([offset]) => offset));
      this.#next.set(key, Math.max(this.#next.get(key) ?? 0, last + 1));
      if (last >= 0) highest[key] = last;
    }
    if (Object.keys(highest).length > 0)
      await this.#sendRequest(
        'commit_offsets',
        { offsets: highest },
        { type: 'commit_offsets_ok' },
      );
    return msgs;
  }
}

/** The mean time between simulated crashes of each client, in ms. */
const CRASH_MS = 30_000;
/** One in this many requests is an `assign`. */
const ASSIGN_ODDS = 64;

class LogRequests implements Requests {
  readonly #concurrency: number;
  readonly #pickKey: ReturnType<typeof keyGenerator>;
  readonly #sent = new Map<string, number>();
  readonly #polled = new Map<string, number>();
  /** The highest offset of each key that any client has seen. */
  readonly highest = new Map<string, number>();
  #crashAt: number | undefined;

  constructor(options: WorkloadOptions) {
    this.#concurrency = options.concurrency;
    this.#pickKey = keyGenerator(options);
  }

  next(random: Random, { atMs }: { atMs: number }): Invocation {
    const nextCrashTime = (): number =>
      atMs + (2 * (random.next() / 2 ** 32) * CRASH_MS) / this.#concurrency;
    this.#crashAt ??= nextCrashTime();
    if (atMs >= this.#crashAt) {
      this.#crashAt = nextCrashTime();
      return { f: 'crash', value: null };
    }
    const { key, nextValue } = this.#pickKey(random);
    if (random.chance(1, ASSIGN_ODDS)) return this.#assign(random.chance(1, 3), String(key));
    if (random.chance(1, 2)) return { f: 'poll', value: [['poll']] };
    return { f: 'send', value: [['send', String(key), nextValue()]] };
  }

  /** Returns an `assign` of `key`. With `catchUp`, it also assigns all keys that have unpolled messages. */
  #assign(catchUp: boolean, key: string): Invocation {
    const unseen = [...this.#sent].flatMap(([k, offset]) =>
      (this.#polled.get(k) ?? -1) < offset ? [k] : [],
    );
    return { f: 'assign', value: [...new Set([key, ...(catchUp ? unseen : [])])] };
  }

  seen(event: TestEvent): void {
    if (event.type !== 'ok' || (event.f !== 'poll' && event.f !== 'send')) return;
    const seen = event.f === 'poll' ? this.#polled : this.#sent;
    for (const [key, offset] of highestOffsets(event)) {
      seen.set(key, Math.max(seen.get(key) ?? -1, offset));
      this.highest.set(key, Math.max(this.highest.get(key) ?? -1, offset));
    }
  }
}

/** The final polls, in which every client reads all keys from the beginning up to the highest known offsets. */
class FinalPolls implements FinalRequests {
  readonly everyMs = 200;
  readonly limitMs = 10_000;
  readonly #highest: ReadonlyMap<string, number>;
  readonly #remaining = new Map<number, { step: number; keys: Map<string, number> }>();
  readonly #clientOf = new Map<number, number>();

  constructor(highest: ReadonlyMap<string, number>) {
    this.#highest = highest;
  }

  next({ client, process }: { client: number; process: number }): Invocation | undefined {
    this.#clientOf.set(process, client);
    const progress = this.#remaining.getOrInsertComputed(client, () => ({
      step: 0,
      keys: new Map(this.#highest),
    }));
    if (progress.keys.size === 0) return undefined;
    const final = true;
    switch (progress.step++) {
      case 0:
        return { f: 'crash', value: null, final };
      case 1:
        return { f: 'assign', value: [...progress.keys.keys()], seekToBeginning: true, final };
      default:
        return { f: 'poll', value: [['poll']], final };
    }
  }

  seen(event: TestEvent): void {
    if (event.type !== 'ok' || event.f !== 'poll') return;
    const progress = this.#remaining.get(this.#clientOf.get(event.process as number) ?? -1);
    for (const [key, offset] of highestOffsets(event))
      if ((progress?.keys.get(key) ?? Infinity) <= offset) progress?.keys.delete(key);
  }
}
