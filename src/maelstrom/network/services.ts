/**
 * What Maelstrom keeps beside the nodes for them to build on: `lin-kv`, `seq-kv`, `lww-kv`, `lin-tso`. Pure:
 * chance is handed in. Keys and values are any JSON, compared deeply.
 */
import { type Random, random } from '../../base/random.ts';
import {
  KEY_DOES_NOT_EXIST,
  PRECONDITION_FAILED,
} from '../../harness/wire/node-protocol/errors.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { type Body, type Message, shown } from '../../harness/wire/node-protocol/message.ts';

export interface Service {
  /** The answer, without `in_reply_to`. */
  handle(client: string, request: Body): Body;
}

/** By their names. */
export function services(chance: Random): ReadonlyMap<string, Service> {
  return new Map<string, Service>([
    ['lin-kv', new Linearizable()],
    ['seq-kv', new Sequential(chance.split('seq-kv'))],
    ['lww-kv', new LastWriteWins(chance.split('lww-kv'))],
    ['lin-tso', new Timestamps()],
  ]);
}

/** Those of a test, as ends of its network: each turns a message into its answer. */
export function seededServices(seed: string): Map<string, (message: Message) => Message> {
  return new Map(
    [...services(random(`${seed}/services`))].map(([name, service]) => [
      name,
      ({ src, body }) => ({
        src: name,
        dest: src,
        body: { ...service.handle(src, body), in_reply_to: body.msg_id },
      }),
    ]),
  );
}

interface Entry {
  readonly value: unknown;
  /** Lamport time of the write. */
  readonly at: number;
}
/** Keys by their text. States are never changed, so that old ones can be kept. */
type State = ReadonlyMap<string, Entry>;

const NO_KEY: Body = { type: 'error', code: KEY_DOES_NOT_EXIST, text: 'key does not exist' };

/** One request on one state: the answer, and what is written, if anything is. */
function answer(
  state: State,
  { type, key, value, from, to, create_if_not_exists: create }: Body,
): { readonly body: Body; readonly write?: unknown } {
  const entry = state.get(jsonKey(key));
  switch (type) {
    case 'read':
      return { body: entry === undefined ? NO_KEY : { type: 'read_ok', value: entry.value } };
    case 'write':
      return { body: { type: 'write_ok' }, write: value };
    case 'cas':
      if (entry === undefined)
        return create === true ? { body: { type: 'cas_ok' }, write: to } : { body: NO_KEY };
      if (jsonKey(entry.value) === jsonKey(from)) return { body: { type: 'cas_ok' }, write: to };
      return {
        body: {
          type: 'error',
          code: PRECONDITION_FAILED,
          text: `current value ${shown(entry.value)} is not ${shown(from)}`,
        },
      };
    default:
      return { body: notSupported(type) };
  }
}

function notSupported(type: unknown): Body {
  return { type: 'error', code: 10, text: `no service answers ${shown(type)} here` };
}

/** One copy, one request after the other. */
class Linearizable implements Service {
  readonly #state = new Map<string, Entry>();

  handle(_: string, request: Body): Body {
    const { body, ...written } = answer(this.#state, request);
    if ('write' in written)
      this.#state.set(jsonKey(request['key']), { value: written.write, at: 0 });
    return body;
  }
}

/** States that a reader may still see. */
const KEPT = 32;

/**
 * Each client sees states in their order, but perhaps old ones: a request is tried on a random state since the
 * one that the client saw last. If it would change something it is carried out on the newest.
 */
class Sequential implements Service {
  readonly #random: Random;
  readonly #seen = new Map<string, number>();
  #states: State[] = [new Map()];
  /** Number of the first state that is kept. */
  #first = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  handle(client: string, request: Body): Body {
    const newest = this.#first + this.#states.length - 1;
    const position = Math.max(this.#first, this.#seen.get(client) ?? 0);
    const at = this.#random.between(position, newest);
    const tried = this.#on(at, request);
    if (!this.#changes(at, request, tried)) {
      this.#seen.set(client, at);
      return tried.body;
    }
    const done = this.#on(newest, request);
    const state = new Map(this.#states.at(-1));
    if ('write' in done) state.set(jsonKey(request['key']), { value: done.write, at: 0 });
    this.#states.push(state);
    if (this.#states.length > KEPT) {
      this.#states.shift();
      this.#first++;
    }
    this.#seen.set(client, newest + 1);
    return done.body;
  }

  #on(at: number, request: Body): ReturnType<typeof answer> {
    return answer(this.#states[at - this.#first] as State, request);
  }

  /** A write of the value that is there changes nothing. */
  #changes(at: number, { key }: Body, tried: ReturnType<typeof answer>): boolean {
    if (!('write' in tried)) return false;
    const entry = (this.#states[at - this.#first] as State).get(jsonKey(key));
    return entry === undefined || jsonKey(entry.value) !== jsonKey(tried.write);
  }
}

/** Two copies that learn from each other now and then; the later write wins. */
class LastWriteWins implements Service {
  readonly #random: Random;
  readonly #copies = [0, 1].map(() => ({ clock: 0, state: new Map<string, Entry>() }));

  constructor(random: Random) {
    this.#random = random;
  }

  handle(_: string, request: Body): Body {
    const [from, to] = [this.#random.pick(this.#copies), this.#random.pick(this.#copies)];
    to.clock = Math.max(to.clock, from.clock);
    for (const [key, entry] of from.state)
      if ((to.state.get(key)?.at ?? -1) < entry.at) to.state.set(key, entry);
    const copy = this.#random.pick(this.#copies);
    const { create_if_not_exists: _ignored, ...asked } = request;
    const { body, ...written } = answer(copy.state, asked);
    if ('write' in written)
      copy.state.set(jsonKey(request['key']), { value: written.write, at: copy.clock++ });
    return body;
  }
}

/** 0, 1, 2, … */
class Timestamps implements Service {
  #next = 0;

  handle(_: string, { type }: Body): Body {
    return type === 'ts' ? { type: 'ts_ok', ts: this.#next++ } : notSupported(type);
  }
}
