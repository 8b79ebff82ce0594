/** The objects behind the benchmark histories: one or more for each built-in model and property, in Jepsen's notation. */
import { fileURLToPath } from 'node:url';
import type { Random } from '../src/base/random.ts';

/** A request, and the function that applies it. `isFaulty` asks for an incorrect response if the request allows one. */
export interface Request {
  readonly f: string;
  readonly value: string;
  /** Returns the value of the response, or undefined if the request fails. */
  apply(isFaulty: boolean): string | undefined;
  /** Set if a faulty response violates the model or property. */
  readonly canBeFaulty?: boolean;
  /** Whether the request takes effect if it times out. By default, half of them do. */
  readonly survivesTimeout?: boolean;
}

/** Returns the next request of a client. `left` is the number of requests that remain after it. */
export type Requests = (client: number, left: number) => Request;

export interface BenchObject {
  /** The arguments of `hermes check`. */
  readonly flags: readonly string[];
  /** Set if the checker only reports statistics. */
  readonly hasNoAnomalies?: true;
  /** The number of clients whose requests never time out, because the checker would report an anomaly. */
  readonly reliableClients?: number;
  create(r: Random): Requests;
}

const list = (items: Iterable<unknown>): string => `[${[...items].join(' ')}]`;

function update(f: string, value: unknown, effect: () => unknown): Request {
  return { f, value: String(value), apply: () => (effect() === false ? undefined : String(value)) };
}

function query(f: string, apply: Request['apply'], value = 'nil'): Request {
  return { f, value, apply, canBeFaulty: true };
}

/** Creates a queue or stack that holds about 50 elements. The last requests drain it, and a faulty response repeats an earlier element. */
function collection(add: string, remove: string, pick: (r: Random, size: number) => number) {
  return (r: Random): Requests => {
    const items: number[] = [];
    let next = 0;
    return (_, left) => {
      const item = ++next;
      if (left > 1000 && r.below(100) >= items.length)
        return update(add, item, () => items.push(item));
      return query(remove, (isFaulty) =>
        isFaulty ? '1' : String(items.splice(pick(r, items.length), 1)[0] ?? 'nil'),
      );
    };
  };
}

/** Creates a set that is read in full at the end, as in Jepsen's `set` test. A faulty read omits the first element. */
function growingSet(r: Random): Requests {
  const items: number[] = [];
  let next = 0;
  return (_, left) => {
    const read = (isFaulty: boolean): string => `#{${items.slice(Number(isFaulty)).join(' ')}}`;
    if (left < 3) return { ...query('read', read), canBeFaulty: left === 0 };
    const item = ++next;
    return update('add', item, () => r.below(100) > 0 && items.push(item) > 0);
  };
}

/** Creates a set of about 20 elements with removals. A faulty read includes an element that was removed long ago. */
function changingSet(r: Random): Requests {
  const items = new Set<number>();
  let next = 0;
  return () => {
    if (r.below(10) === 0)
      return query('read', (isFaulty) => `#{${[...items, ...(isFaulty ? [1] : [])].join(' ')}}`);
    const item = r.below(40) < items.size ? r.pick([...items]) : ++next;
    if (items.has(item)) return update('remove', item, () => void items.delete(item));
    return update('add', item, () => items.add(item));
  };
}

/** Creates a counter whose increments lie between `min` and `max`. A faulty read returns the initial value. */
function counter(min: number, max: number) {
  return (r: Random): Requests => {
    let sum = 0;
    return (_, left) => {
      if (left < 3 || r.below(2) === 0)
        return query('read', (isFaulty) => String(isFaulty ? 0 : sum));
      const increment = min === max ? min : min + r.below(max - min + 1);
      return update('add', increment, () => (sum += increment));
    };
  };
}

function convergentCounter(): Requests {
  let sum = 0;
  return (_, left) =>
    left < 3
      ? query('read', (isFaulty) => `${isFaulty ? 0 : sum}, :final? true`, 'nil, :final? true')
      : update('add', 1, () => sum++);
}

/** Uses ten keys at a time, and replaces each after `lifetime` requests. */
function independent(lifetime: number, create: (r: Random) => Requests) {
  return (r: Random): Requests => {
    let keys = 0;
    const open = (): { key: number; uses: number; requests: Requests } => ({
      key: keys++,
      uses: 0,
      requests: create(r),
    });
    const active = Array.from({ length: 10 }, open);
    return (client, left) => {
      const slot = r.below(active.length);
      const object = active[slot] ?? open();
      if (++object.uses === lifetime) active[slot] = open();
      const request = object.requests(client, left);
      const apply = (isFaulty: boolean): string | undefined => {
        const response = request.apply(isFaulty);
        return response && `[${object.key} ${response}]`;
      };
      return { ...request, value: `[${object.key} ${request.value}]`, apply };
    };
  };
}

function appends(f: 'read' | 'get', format: (items: readonly unknown[]) => string, quote = '') {
  return (r: Random): Requests => {
    const items: string[] = [];
    let next = 0;
    return () => {
      if (r.below(2) === 0) return query(f, (isFaulty) => format(isFaulty ? ['999'] : items));
      const item = `${++next}${quote && ' '}`;
      return update('append', `${quote}${item}${quote}`, () => items.push(item));
    };
  };
}

function register(r: Random): Requests {
  let current = 'nil';
  let next = 0;
  return () => {
    if (r.below(2) === 0) return query('read', (isFaulty) => (isFaulty ? '1' : current));
    const value = String(++next);
    return update('write', value, () => (current = value));
  };
}

/** Creates a register with five values, as in Jepsen's tests. A faulty read returns a sixth. */
function casRegister(r: Random): Requests {
  let current = 'nil';
  return () => {
    const kind = r.below(3);
    if (kind === 0) return query('read', (isFaulty) => (isFaulty ? '9' : current));
    const from = String(r.below(5));
    const to = String(r.below(5));
    if (kind === 1) return update('write', to, () => (current = to));
    return update('cas', `[${from} ${to}]`, () => current === from && (current = to));
  };
}

/** Creates a register whose reads return its version. A faulty read returns the first version. */
function versionedRegister(r: Random): Requests {
  let current = 'nil';
  let version = 0;
  let next = 0;
  return () => {
    if (r.below(2) === 0)
      return query('read', (isFaulty) => `${current}, :result ${isFaulty ? 1 : version}`);
    const expected = version;
    const value = String(++next);
    return update('cas-version', `[${expected} ${value}]`, () => {
      if (version !== expected) return false;
      current = value;
      return version++;
    });
  };
}

/** `name` returns the value of a client's requests. */
function mutex(name: (client: number) => string) {
  return (): Requests => {
    let holder = -1;
    return (client) => {
      // A lock must not outlive its process, and a spare release would excuse a second holder.
      if (holder === client)
        return { ...update('release', name(client), () => (holder = -1)), survivesTimeout: true };
      const acquire = (isFaulty: boolean): string | undefined => {
        if (holder < 0) holder = client;
        return holder === client || isFaulty ? name(client) : undefined;
      };
      return {
        ...query('acquire', acquire, name(client)),
        canBeFaulty: holder >= 0,
        survivesTimeout: false,
      };
    };
  };
}

/** Each transaction reads or writes both of two registers. */
function multiRegister(r: Random): Requests {
  let current = 'nil';
  let next = 0;
  const both = (f: string, x: string, y = x): string => `[[:${f} :x ${x}] [:${f} :y ${y}]]`;
  return () => {
    if (r.below(2) === 0)
      return query(
        'txn',
        (isFaulty) => both('r', current, isFaulty ? '999' : current),
        both('r', 'nil'),
      );
    const value = String(++next);
    return update('txn', both('w', value), () => (current = value));
  };
}

function bank(r: Random): Requests {
  const balances = Array.from({ length: 8 }, () => 100);
  const show = (extra: number): string =>
    `{${balances.map((balance, i) => `${i} ${balance + extra}`).join(', ')}}`;
  return () => {
    if (r.below(2) === 0) return query('read', (isFaulty) => show(Number(isFaulty)));
    const from = r.below(8);
    const to = r.below(8);
    const amount = 1 + r.below(5);
    return update('transfer', `{:from ${from}, :to ${to}, :amount ${amount}}`, () => {
      if ((balances[from] as number) < amount) return false;
      (balances[from] as number) -= amount;
      return ((balances[to] as number) += amount);
    });
  };
}

function longFork(r: Random): Requests {
  const written = new Set<number>();
  let next = 0;
  return () => {
    if (r.below(2) === 0) {
      const key = next++;
      return update('txn', `[[:w ${key} 1]]`, () => written.add(key));
    }
    const reads = (value: (key: number) => string, first: number): string =>
      list([first, first + 1].map((key) => `[:r ${key} ${value(key)}]`));
    const first = Math.max(0, next - 1 - r.below(4)) & ~1;
    const respond = (isFaulty: boolean): string =>
      reads((key) => (isFaulty ? '2' : written.has(key) ? '1' : 'nil'), first);
    return query(
      'txn',
      respond,
      reads(() => 'nil', first),
    );
  };
}

function monotonic(r: Random): Requests {
  const values = [0, 0, 0, 0];
  return () => {
    const key = r.below(values.length);
    if (r.below(2) === 0)
      return { f: 'inc', value: String(key), apply: () => `{${key} ${++(values[key] as number)}}` };
    return query(
      'read',
      (isFaulty) => `{${values.map((value, k) => `${k} ${isFaulty ? 1 : value}`).join(', ')}}`,
    );
  };
}

/** Creates a log with three consumers, which catch up at the end. A faulty response alters the first new entry. */
function log(
  produce: (message: number, append: () => number) => Request,
  consume: (
    from: number,
    entries: readonly number[],
  ) => Omit<Request, 'apply'> & { readonly response: string },
) {
  return (r: Random): Requests => {
    const messages: number[] = [];
    const offsets = [0, 0, 0];
    let next = 0;
    return (client, left) => {
      const from = offsets[client];
      if (from === undefined || (left > 1000 && r.below(2) === 0)) {
        const message = ++next;
        const request = produce(message, () => messages.push(message));
        return left > 1000 ? request : { ...request, apply: () => undefined };
      }
      const apply = (isFaulty: boolean): string => {
        offsets[client] = messages.length;
        const entries = messages.slice(from);
        return consume(from, isFaulty ? [1, ...entries.slice(1)] : entries).response;
      };
      return { ...consume(from, []), apply, canBeFaulty: messages.length > from };
    };
  };
}

const kafka = log(
  (message, append) => ({
    f: 'send',
    value: `[[:send 0 ${message}]]`,
    apply: () => `[[:send 0 [${append() - 1} ${message}]]]`,
  }),
  (from, entries) => ({
    f: 'poll',
    value: '[[:poll]]',
    response: `[[:poll {0 ${list(entries.map((message, i) => `[${from + i} ${message}]`))}}]]`,
  }),
);

const watchLog = log(
  (message, append) => update('write', message, append),
  (from, entries) => ({
    f: 'watch',
    value: 'nil',
    response: `{:revision ${from + entries.length}, :log ${list(entries)}}`,
  }),
);

const watch = log(
  (message, append) => ({
    f: 'put',
    value: `${message}, :key 0`,
    apply: () => `${message}, :key 0, :result ${append()}`,
  }),
  (from, entries) => ({
    f: 'watch',
    value: String(from + 1),
    response: `${from + 1}, :result ${list(entries.map((message, i) => `[${from + i + 1} 0 ${message}]`))}`,
  }),
);

function numbers(f: string, echoes: boolean) {
  return (): Requests => {
    let next = 0;
    return () => {
      const value = String(++next);
      return query(f, (isFaulty) => (isFaulty ? '1' : value), echoes ? value : 'nil');
    };
  };
}

const model = (name: string, create: BenchObject['create']): [string, BenchObject] => [
  `model ${name}`,
  { flags: ['--model', name], create },
];
const property = (
  name: string,
  create: BenchObject['create'],
  reliableClients = 0,
): [string, BenchObject] => [name, { flags: ['--checker', name], create, reliableClients }];
const CUSTOM_MODEL = fileURLToPath(new URL('./register-model.ts', import.meta.url));
const fifo = collection('enqueue', 'dequeue', () => 0);

export const OBJECTS: ReadonlyMap<string, BenchObject> = new Map([
  model('register', register),
  model('cas-register', casRegister),
  ['model file, five values', { flags: ['--model', CUSTOM_MODEL], create: casRegister }],
  ['model file, unique values', { flags: ['--model', CUSTOM_MODEL], create: register }],
  model('versioned-register', versionedRegister),
  model('revision-register', versionedRegister),
  model('counter', counter(1, 1)),
  ['model counter, 1 to 5', { flags: ['--model', 'counter'], create: counter(1, 5) }],
  ['model counter, -2 to 5', { flags: ['--model', 'counter'], create: counter(-2, 5) }],
  model('append-list', independent(32, appends('read', list))),
  model(
    'append-kv',
    independent(
      32,
      appends('get', (items) => `"${items.join('')}"`, '"'),
    ),
  ),
  model('multi-register', multiRegister),
  model(
    'mutex',
    mutex(() => 'nil'),
  ),
  model(
    'reentrant-mutex',
    mutex((client) => `"c${client}"`),
  ),
  model('set', growingSet),
  ['model set, removals', { flags: ['--model', 'set'], create: changingSet }],
  model('queue', fifo),
  model(
    'unordered-queue',
    collection('enqueue', 'dequeue', (r, size) => r.below(Math.max(1, size))),
  ),
  model(
    'stack',
    collection('push', 'pop', () => -1),
  ),
  property('set', growingSet),
  property('set-full', growingSet),
  property('counter', counter(1, 1)),
  property('pn-counter', convergentCounter),
  property('total-queue', fifo),
  property('unique-ids', numbers('generate', false)),
  property('echo', numbers('echo', true), Infinity),
  property('bank', bank),
  property('long-fork', longFork),
  property('monotonic', monotonic),
  property('watch', watch),
  // After a timeout, a watcher would be a new process, which must start from the first revision.
  property('watch-log', watchLog, 3),
  property('kafka', kafka),
  property('session-guarantees', register),
  ...['stats', 'availability'].map((name): [string, BenchObject] => [
    name,
    { flags: ['--checker', name], create: register, hasNoAnomalies: true },
  ]),
]);
