/** Generates histories of a key-value store with a known verdict, and records them in the ways that programs do. */
import type { Random } from '../../base/random.ts';

type Json = Record<string, unknown>;
type Outcome = 'ok' | 'absent' | 'mismatch' | 'unknown';

interface Operation {
  readonly client: number;
  readonly f: 'read' | 'write' | 'cas' | 'delete';
  readonly key: string;
  readonly start: number;
  readonly end: number;
  outcome: Outcome;
  value?: number | undefined;
  /** The value or, if the store has versions, the version that a cas requires. */
  expected?: number;
  version?: number;
}

export interface Store {
  readonly versions: 'none' | 'consecutive' | 'global';
  readonly operations: readonly Operation[];
}

/**
 * Runs three clients against a correct store, and then appends sequential operations on a new key. Unless `isValid` is
 * set, the last of those is a stale read, a read that misses the key, or a second cas from the same state.
 */
export function runStore(r: Random, isValid: boolean): Store {
  const versions = r.pick(['none', 'none', 'consecutive', 'global'] as const);
  const state = new Map<string, { value: number | undefined; version: number }>();
  const kinds = ['read', 'read', 'write', 'cas', ...(r.chance(1, 3) ? ['delete'] : [])];
  const operations: Operation[] = [];
  let revision = 0;
  let nextValue = 100;
  const conditionOf = (key: string): number =>
    (versions === 'none' ? state.get(key)?.value : state.get(key)?.version) ?? 0;
  const apply = (op: Operation): Operation => {
    const { value, version } = state.get(op.key) ?? { value: undefined, version: 0 };
    operations.push(op);
    if (op.f === 'cas' && op.expected !== conditionOf(op.key))
      return Object.assign(op, { outcome: 'mismatch', value: nextValue++ });
    if (value === undefined && (op.f === 'read' || op.f === 'delete'))
      return Object.assign(op, { outcome: 'absent' });
    if (op.f === 'read') return Object.assign(op, { value, version });
    if (op.f === 'delete') state.delete(op.key);
    else {
      Object.assign(op, {
        value: nextValue++,
        version: versions === 'global' ? (revision += 1 + r.below(4)) : version + 1,
      });
      state.set(op.key, { value: op.value, version: op.version as number });
    }
    return op;
  };
  // Each operation takes effect at a multiple of 100, and overlaps those of the other two clients.
  const count = 10 + r.below(15);
  const earlier = new Map<string, number>();
  for (let i = 1; i <= count; i++) {
    const key = r.pick(['a', 'b']);
    const f = state.has(key)
      ? (r.pick(kinds) as Operation['f'])
      : r.pick(['read', 'write'] as const);
    const times = {
      start: 1000 + 100 * i - 1 - r.below(140),
      end: 1000 + 100 * i + 1 + r.below(140),
    };
    const expected = r.chance(2, 3) ? conditionOf(key) : (earlier.get(key) ?? conditionOf(key));
    if (state.has(key)) earlier.set(key, conditionOf(key));
    const op = apply({
      client: i % 3,
      f,
      key,
      ...times,
      outcome: 'ok',
      ...(f === 'cas' && { expected }),
    });
    if (r.chance(1, 10)) op.outcome = 'unknown';
  }
  const next = (f: Operation['f'], more: Partial<Operation> = {}): Operation => {
    const start = 2000 + 100 * operations.length;
    return apply({
      client: operations.length % 3,
      f,
      key: 'c',
      start,
      end: start + 50,
      outcome: 'ok',
      ...more,
    });
  };
  next('write');
  const stale = { ...next('read') };
  const expected = conditionOf('c');
  next('cas', { expected });
  next('read');
  const bug = isValid ? undefined : r.pick(['stale', 'lost', 'twice']);
  if (bug === 'twice') next('cas', { expected: conditionOf('c') }).expected = expected;
  else if (bug === 'stale')
    Object.assign(next('read'), { value: stale.value, version: stale.version });
  else if (bug === 'lost') Object.assign(next('read'), { outcome: 'absent', value: undefined });
  return { versions, operations };
}

/** The ways in which programs report an outcome. */
const REPORTS: readonly ((outcome: Outcome, isRead: boolean) => Json)[] = [
  (outcome) => ({
    err: { ok: 'OK', absent: 'ErrNoKey', mismatch: 'ErrVersion', unknown: 'ErrMaybe' }[outcome],
  }),
  (outcome) => ({
    error: { ok: '', absent: 'key not found', mismatch: 'compare failed', unknown: 'i/o timeout' }[
      outcome
    ],
  }),
  (outcome) => ({
    error: { ok: '', absent: 'store: no entry', mismatch: 'rejected by guard', unknown: 'EOF' }[
      outcome
    ],
  }),
  (outcome) => ({
    status: { ok: 'ok', absent: 'not_found', mismatch: 'mismatch', unknown: 'timeout' }[outcome],
  }),
  (outcome) => ({ status: { ok: 200, absent: 404, mismatch: 412, unknown: 504 }[outcome] }),
  (outcome) => ({ ok: outcome === 'ok', unknown: outcome === 'unknown' }),
  (outcome) => ({
    success: outcome === 'ok' || outcome === 'absent',
    found: outcome === 'ok',
    error: outcome === 'unknown' ? 'deadline exceeded' : '',
  }),
  (outcome, isRead) => ({
    swapped: !isRead && outcome !== 'mismatch' && outcome !== 'unknown',
    exists: outcome === 'ok',
    indeterminate: outcome === 'unknown',
  }),
];

const OPERATION_NAMES = [
  { read: 'read', write: 'write', cas: 'cas', delete: 'delete' },
  { read: 'get', write: 'put', cas: 'cas', delete: 'del' },
  { read: 'Load', write: 'Store', cas: 'CompareAndSwap', delete: 'Delete' },
  { read: 'GET', write: 'SET', cas: 'CAS', delete: 'DEL' },
];

/** Returns the text of a file that records the history with random names, nesting, outcomes and line order. */
export function recordStore(r: Random, { versions, operations }: Store): string {
  const report = r.pick(REPORTS);
  const names = r.pick(OPERATION_NAMES);
  const layout = r.pick(['csv', 'flat', 'pairs', 'nested', 'nested', 'printed', 'events'] as const);
  const isNested = layout === 'nested' || layout === 'printed';
  const isText = r.chance(1, 2);
  const hasZeros = isNested || r.chance(1, 3);
  const show = (value: number | undefined): unknown =>
    value === undefined ? (hasZeros ? (isText ? '' : 0) : null) : isText ? `v${value}` : value;
  const version = r.pick(
    versions === 'global' ? ['mod_revision', 'ModifyIndex', 'version'] : ['version', 'ver'],
  );
  const condition =
    versions === 'none' ? r.pick(['old', 'expected']) : isNested ? version : `expected_${version}`;
  const client = r.pick(['client', 'thread', 'worker_id']);
  const op = r.pick(['op', 'method', 'action']);
  const [start, end] = r.pick([
    ['start', 'end'],
    ['call', 'return'],
    ['start_ns', 'end_ns'],
  ] as const);
  const result = isNested ? 'value' : r.pick(['result', 'returned']);
  const writesReport = r.chance(1, 2);
  const metadata = r.pick([undefined, 'latency_us', 'request_id', 'node', 'color']);
  const extra = r.chance(1, 12) ? r.pick(['ttl', 'flavor']) : undefined;
  const records = operations.flatMap((each, i): Json[] => {
    const { f, outcome } = each;
    const isOk = outcome === 'ok';
    const unset = hasZeros ? 0 : null;
    const input = {
      [op]: names[f],
      key: each.key,
      value: show(f === 'read' ? undefined : each.value),
      [condition]: versions === 'none' ? show(each.expected) : (each.expected ?? unset),
      ...(extra !== undefined && { [extra]: f === 'write' ? i % 2 : unset }),
    };
    const output = {
      [result]: show(f === 'read' && isOk ? each.value : undefined),
      ...(versions !== 'none' && {
        [version]: isOk && (f === 'read' || writesReport) ? (each.version ?? unset) : unset,
      }),
      ...report(outcome, f === 'read'),
    };
    const beside = {
      [client]: each.client,
      ...(metadata !== undefined && { [metadata]: 7 + (i % 5) }),
    };
    const times = { [start]: each.start, [end]: each.end };
    if (layout !== 'events')
      return [{ ...beside, ...(isNested ? { input, output } : { ...input, ...output }), ...times }];
    return [
      { ...beside, event: 'call', time: each.start, ...input },
      { ...beside, event: 'return', time: each.end, ...output },
    ];
  });
  const sortKey = r.pick([client, layout === 'events' ? 'time' : end]);
  const sorted = records.toSorted((a, b) => Number(a[sortKey]) - Number(b[sortKey]));
  const lines = sorted.map((record) => FORMATS[layout](record));
  return [...(layout === 'csv' ? [Object.keys(sorted[0] ?? {}).join()] : []), ...lines, ''].join(
    '\n',
  );
}

function printed(x: unknown): string {
  if (typeof x !== 'object' || x === null) return String(x);
  const fields = Object.entries(x).map(([name, value]) => `${name}:${printed(value)}`);
  return `{${fields.join(' ')}}`;
}

const FORMATS = {
  flat: JSON.stringify,
  nested: JSON.stringify,
  events: JSON.stringify,
  printed,
  csv: (record: Json): string => Object.values(record).join(),
  pairs: (record: Json): string =>
    Object.entries(record)
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .join(' '),
};
