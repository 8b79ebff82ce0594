/**
 * Maelstrom's built-in services for nodes: `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`. They are deterministic for a
 * given PRNG. Keys and values can be any JSON and are compared deeply.
 */
import { type Random, random } from '../../base/random.ts';
import {
  KEY_DOES_NOT_EXIST,
  PRECONDITION_FAILED,
} from '../../cluster/wire/node-protocol/errors.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import { type Body, type Message, formatValue } from '../../cluster/wire/node-protocol/message.ts';

export interface Service {
  /** Handles a request to the service and returns the response body, without `in_reply_to`. */
  handle(client: string, request: Body): Body;
}

/** Creates the services, keyed by name. */
export function createServices(rng: Random): ReadonlyMap<string, Service> {
  return new Map<string, Service>([
    ['lin-kv', new Linearizable()],
    ['seq-kv', new Sequential(rng.split('seq-kv'))],
    ['lww-kv', new LastWriteWins(rng.split('lww-kv'))],
    ['lin-tso', new Timestamps()],
  ]);
}

/** Creates a test's services as functions from a request message to its response. */
export function seededServices(seed: string): Map<string, (message: Message) => Message> {
  return new Map(
    [...createServices(random(`${seed}/services`))].map(([name, service]) => [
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
  /** The Lamport timestamp of the write. */
  readonly at: number;
}
/** The contents of a key-value service, by serialized key. A state is immutable, so that seq-kv can serve old ones. */
type State = ReadonlyMap<string, Entry>;

const NO_KEY: Body = { type: 'error', code: KEY_DOES_NOT_EXIST, text: 'key does not exist' };

/** Evaluates a request against a state and returns the response and the value to write, if any. */
function evaluate(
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
          text: `current value ${formatValue(entry.value)} is not ${formatValue(from)}`,
        },
      };
    default:
      return { body: notSupported(type) };
  }
}

function notSupported(type: unknown): Body {
  return { type: 'error', code: 10, text: `unsupported request type ${formatValue(type)}` };
}

/** The `lin-kv` service, which applies requests to a single copy in the order of their arrival. */
class Linearizable implements Service {
  readonly #state = new Map<string, Entry>();

  handle(_: string, request: Body): Body {
    const { body, ...written } = evaluate(this.#state, request);
    if ('write' in written)
      this.#state.set(jsonKey(request['key']), { value: written.write, at: 0 });
    return body;
  }
}

/** The number of past states that a client of `seq-kv` may still observe. */
const RETAINED_STATES = 32;

/**
 * The `seq-kv` service, which is sequentially consistent. Each request is evaluated against a random state no older
 * than the last one that its client saw. A request that would change that state is applied to the newest state instead.
 */
class Sequential implements Service {
  readonly #random: Random;
  readonly #seen = new Map<string, number>();
  #states: State[] = [new Map()];
  /** The index of the oldest retained state. */
  #first = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  handle(client: string, request: Body): Body {
    const newest = this.#first + this.#states.length - 1;
    const position = Math.max(this.#first, this.#seen.get(client) ?? 0);
    const at = this.#random.between(position, newest);
    const tentative = this.#evaluateAt(at, request);
    if (!this.#changes(at, request, tentative)) {
      this.#seen.set(client, at);
      return tentative.body;
    }
    const applied = this.#evaluateAt(newest, request);
    const state = new Map(this.#states.at(-1));
    if ('write' in applied) state.set(jsonKey(request['key']), { value: applied.write, at: 0 });
    this.#states.push(state);
    if (this.#states.length > RETAINED_STATES) {
      this.#states.shift();
      this.#first++;
    }
    this.#seen.set(client, newest + 1);
    return applied.body;
  }

  #evaluateAt(at: number, request: Body): ReturnType<typeof evaluate> {
    return evaluate(this.#states[at - this.#first] as State, request);
  }

  /** Returns whether the request changes the state. Writing the current value does not. */
  #changes(at: number, { key }: Body, tentative: ReturnType<typeof evaluate>): boolean {
    if (!('write' in tentative)) return false;
    const entry = (this.#states[at - this.#first] as State).get(jsonKey(key));
    return entry === undefined || jsonKey(entry.value) !== jsonKey(tentative.write);
  }
}

/** The `lww-kv` service, which has two replicas that occasionally merge. The write with the later timestamp wins. */
class LastWriteWins implements Service {
  readonly #random: Random;
  readonly #copies = [0, 1].map(() => ({ clock: 0, state: new Map<string, Entry>() }));

  constructor(random: Random) {
    this.#random = random;
  }

  handle(_: string, request: Body): Body {
    const from = this.#random.pick(this.#copies);
    const to = this.#random.pick(this.#copies);
    to.clock = Math.max(to.clock, from.clock);
    for (const [key, entry] of from.state)
      if ((to.state.get(key)?.at ?? -1) < entry.at) to.state.set(key, entry);
    const copy = this.#random.pick(this.#copies);
    const { create_if_not_exists: _ignored, ...plainRequest } = request;
    const { body, ...written } = evaluate(copy.state, plainRequest);
    if ('write' in written)
      copy.state.set(jsonKey(request['key']), { value: written.write, at: copy.clock++ });
    return body;
  }
}

/** The `lin-tso` service, a timestamp oracle that counts up from 0. */
class Timestamps implements Service {
  #next = 0;

  handle(_: string, { type }: Body): Body {
    return type === 'ts' ? { type: 'ts_ok', ts: this.#next++ } : notSupported(type);
  }
}
