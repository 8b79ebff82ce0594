/** Generates runs of a linearizable store whose operations take about 0.2 ms, and writes them with a coarser clock. */
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';

export interface TimedOperation {
  readonly client: number;
  readonly key: number;
  /** The times in microseconds. The operation takes effect at `at`. */
  readonly start: number;
  readonly at: number;
  readonly end: number;
  f: string;
  value: Value;
  result?: Value;
  status: 'ok' | 'fail' | 'info';
}

type Effect = Pick<TimedOperation, 'f' | 'value' | 'result'> & { readonly status?: 'fail' };
/** Applies a random operation to the state of a key. `unique` is a value that no other operation has. */
type Apply = (r: Random, cell: { value?: Value }, unique: number) => Effect;

const itemsOf = (cell: { value?: Value }): Value[] => (cell.value ??= []) as Value[];
const read = ({ value = null }: { value?: Value }): Effect => ({
  f: 'read',
  value: structuredClone(value),
});

function grow(f: string): Apply {
  return (r, cell, unique) => {
    if (r.chance(1, 2)) return read({ value: itemsOf(cell) });
    itemsOf(cell).push(unique);
    return { f, value: unique };
  };
}

const OBJECTS = {
  'unique register': (r, cell, unique) =>
    r.chance(1, 2) ? read(cell) : { f: 'write', value: (cell.value = unique) },
  'cas register': (r, cell) => {
    const from = r.between(1, 5);
    const to = r.between(1, 5);
    if (r.chance(1, 2)) return read(cell);
    if (r.chance(1, 2)) return { f: 'write', value: (cell.value = to) };
    if (cell.value !== from) return { f: 'cas', value: [from, to], status: 'fail' };
    return { f: 'cas', value: [from, (cell.value = to)] };
  },
  counter: (r, cell) => {
    if (r.chance(1, 2)) return read({ value: cell.value ?? 0 });
    return { f: 'add', value: 1, result: (cell.value = Number(cell.value ?? 0) + 1) };
  },
  list: grow('append'),
  set: grow('add'),
  queue: (r, cell, unique) => {
    if (r.chance(1, 2)) return { f: 'dequeue', value: itemsOf(cell).shift() ?? null };
    itemsOf(cell).push(unique);
    return { f: 'enqueue', value: unique };
  },
} satisfies Record<string, Apply>;

export type ObjectName = keyof typeof OBJECTS;
export const OBJECT_NAMES = Object.keys(OBJECTS) as ObjectName[];

interface RunShape {
  readonly object: ObjectName;
  readonly clients: number;
  readonly keys: number;
  readonly operations: number;
  /** One in this many writes times out, although it takes effect. */
  readonly timeoutEvery?: number;
}

/** Returns the operations in the order in which they took effect. */
export function generateRun(r: Random, shape: RunShape): TimedOperation[] {
  const clocks = Array.from({ length: shape.clients }, () => 100_000 + r.below(200));
  const timed = Array.from({ length: shape.operations }, (_, i) => {
    const client = i % shape.clients;
    const start = (clocks[client] as number) + r.between(1, 20);
    const end = (clocks[client] = start + r.between(100, 300));
    return { client, key: r.below(shape.keys), start, at: r.between(start + 1, end - 1), end };
  });
  const cells = Array.from({ length: shape.keys }, () => ({}));
  return timed
    .sort((a, b) => a.at - b.at)
    .map((times, i): TimedOperation => {
      const effect = OBJECTS[shape.object](r, cells[times.key] as object, i + 1);
      const timesOut = effect.f === 'write' && r.below(shape.timeoutEvery ?? 1) === 1;
      return { ...times, status: timesOut ? 'info' : 'ok', ...effect };
    });
}

/**
 * Makes a read return the state before its client's last update of the key, which had replaced an earlier one of that client. It
 * prefers operations within one millisecond. Returns whether there is such a read.
 */
export function injectStaleRead(r: Random, run: readonly TimedOperation[]): boolean {
  const triples = [...Map.groupBy(run, ({ client, key }) => `${client} ${key}`).values()]
    .flatMap((own) => own.slice(2).map((_, i) => own.slice(i, i + 3)))
    .map((triple) => triple as [TimedOperation, TimedOperation, TimedOperation])
    .filter(([a, b, c]) => a.status === 'ok' && b.status === 'ok' && c.f === 'read')
    .filter(([a, b]) => a.f !== 'read' && b.f !== 'read');
  const tied = triples.filter(
    ([a, , c]) => Math.floor(a.end / 1000) === Math.floor(c.start / 1000),
  );
  if (triples.length === 0) return false;
  const [first, second, stale] = r.pick(tied.length > 0 ? tied : triples);
  const items = stale.value;
  stale.value = Array.isArray(items)
    ? items.slice(0, items.indexOf(second.value))
    : (first.result ?? first.value);
  return true;
}

/** Formats the operations as JSON Lines with one operation each, whose times are in ticks of this many microseconds. */
export function toRows(run: readonly TimedOperation[], tick: number): string {
  return run
    .map(({ client, f, key, value, result, status, start, end }) => {
      const times = { start: Math.floor(start / tick), end: Math.floor(end / tick) };
      return `${JSON.stringify({ client, op: f, key, value, result, status, ...times })}\n`;
    })
    .join('');
}

/** Formats the operations as JSON Lines with one event each, in the order in which they occurred. */
export function toEvents(run: readonly TimedOperation[], tick: number): string {
  return run
    .flatMap(({ client: process, f, key, value, result, status, start, end }) => {
      const argument = f === 'read' || f === 'dequeue' ? null : value;
      return [
        { process, type: 'invoke', f, key, value: argument, time: start },
        { process, type: status, f, key, value, result, time: end },
      ];
    })
    .sort((a, b) => a.time - b.time)
    .map((event) => `${JSON.stringify({ ...event, time: Math.floor(event.time / tick) })}\n`)
    .join('');
}
