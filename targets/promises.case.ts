/** The recorded histories in `histories/promises`, and the violations that are injected into them. */
import { fileURLToPath } from 'node:url';
import type { System } from '../scripts/docs/promises-page.ts';
import type { Mode } from '../src/base/mode.ts';
import type { Value } from '../src/base/operation.ts';
import { implies, isConsistencyModel } from '../src/checkers/elle/models.ts';
import { toCalls } from '../src/checkers/properties/check-property.ts';
import { findProperty } from '../src/checkers/properties/properties.ts';
import type { History, HistoryEvent } from '../src/history/event.ts';

export const RECORDINGS = fileURLToPath(new URL('../histories/promises/', import.meta.url));

const WORKLOADS: Readonly<Record<string, string>> = {
  'monotonic-writes': 'append',
  'writes-follow-reads': 'append',
  'list-after-write': 'listing',
  'long-fork': 'long-fork',
  kafka: 'log',
  'total-queue': 'queue',
  watch: 'watch',
};

/** Returns the workload whose histories can show a violation of the check. */
export function selectWorkload(check: string): string {
  return WORKLOADS[check] ?? (isConsistencyModel(check) ? 'rw-register' : 'rmw');
}

export function nameRecording({ name }: System, mode: Mode, workload: string): string {
  return `${name}.${mode.name}.${workload}.jsonl.gz`;
}

export interface Violation {
  readonly name: string;
  readonly history: History;
  isForbiddenBy(check: string): boolean;
}

/** Returns copies of a valid history of the workload that each contain one violation. */
export function injectViolations(history: History, workload: string): Violation[] {
  if (workload === 'rmw') return breakRegisters(history);
  if (workload === 'append') return breakLists(history);
  if (workload === 'rw-register') return breakTransactions(history);
  // The remaining workloads have a checker of their own, which knows how to lose or reorder their messages.
  const [name = ''] = history.header.checks ?? [];
  return (findProperty(name)?.mutations?.(toCalls(history)) ?? []).map(({ all }, i) => {
    const events = all.flatMap(({ invoke, end }) => (end ? [invoke, end] : [invoke]));
    const mutant = { ...history, events: events.toSorted((x, y) => x.index - y.index) };
    return { name: `mutation ${i + 1}`, history: mutant, isForbiddenBy: (check) => check === name };
  });
}

const UPDATES = ['linearizable', 'linearizable-updates'];
const SESSIONS = ['linearizable', 'session-guarantees'];
/** Values and a key that no workload uses. */
const A = -1;
const B = -2;
const C = -3;
const NEW_KEY = 1_000_000;

function breakRegisters(history: History): Violation[] {
  const { events } = history;
  const cas = events.findLast(({ f, type }) => f === 'cas' && type === 'ok') as HistoryEvent;
  const read = events.findLast(
    ({ f, type, key }) => f === 'read' && type === 'ok' && key === cas.key,
  );
  const phantom = events.map((event) => (event === read ? { ...event, value: A } : event));
  const [expected] = cas.value as [Value, Value];
  const append = (...steps: readonly Step[]): History => appendCrashes(history, cas.key, steps);
  const writes: Step[] = [
    [0, 'write', A],
    [1, 'write', B],
  ];
  return [
    toViolation('a read of a value never written', { ...history, events: phantom }, [
      ...UPDATES,
      ...SESSIONS,
      'read-your-writes',
      'monotonic-reads',
    ]),
    toViolation('a lost update', append([0, 'cas', [expected, A]]), UPDATES),
    toViolation('a lost write', append(...writes, [2, 'cas', [A, C]]), UPDATES),
    toViolation('a stale read', append(...writes, [2, 'read', A]), ['linearizable']),
    toViolation('a read that misses its own write', append(...writes, [1, 'read', A]), [
      ...SESSIONS,
      'read-your-writes',
    ]),
    toViolation('a read that goes back', append(...writes, [2, 'read', B], [2, 'read', A]), [
      ...SESSIONS,
      'monotonic-reads',
    ]),
  ];
}

function breakLists(history: History): Violation[] {
  const append = (...steps: readonly Step[]): History => appendCrashes(history, NEW_KEY, steps);
  return [
    toViolation(
      'reordered appends',
      append([0, 'append', A], [0, 'append', B], [1, 'read', [B, A]]),
      [...UPDATES, ...SESSIONS, 'monotonic-writes'],
    ),
    toViolation(
      'an append before what it had read',
      append([0, 'append', A], [1, 'read', [A]], [1, 'append', B], [2, 'read', [B, A]]),
      [...UPDATES, ...SESSIONS, 'writes-follow-reads'],
    ),
  ];
}

function breakTransactions(history: History): Violation[] {
  const x = NEW_KEY;
  const y = NEW_KEY + 1;
  const inject = (
    name: string,
    weakest: readonly string[],
    ...txns: readonly (readonly [number, ...Value[]])[]
  ): Violation => ({
    name,
    history: appendCrashes(
      history,
      undefined,
      txns.map(([client, ...micros]) => [client, 'txn', micros]),
    ),
    isForbiddenBy: (check) =>
      isConsistencyModel(check) && weakest.some((model) => implies(check, model)),
  });
  return [
    inject(
      'an intermediate read',
      ['read-committed'],
      [0, ['w', x, A], ['w', x, B]],
      [1, ['r', x, A]],
    ),
    inject(
      'a lost update',
      ['parallel-snapshot-isolation', 'cursor-stability'],
      [0, ['r', x, null], ['w', x, A]],
      [1, ['r', x, null], ['w', x, B]],
    ),
    inject(
      'a long fork',
      ['snapshot-isolation'],
      [0, ['w', x, A]],
      [1, ['w', y, B]],
      [2, ['r', x, A], ['r', y, null]],
      [3, ['r', x, null], ['r', y, B]],
    ),
    inject(
      'write skew',
      ['serializable'],
      [0, ['r', x, null], ['w', y, A]],
      [1, ['r', y, null], ['w', x, B]],
    ),
    inject(
      'a read that misses its own write',
      ['strong-session-serializable'],
      [0, ['w', x, A]],
      [0, ['r', x, null]],
    ),
    inject('a stale read', ['strict-serializable'], [0, ['w', x, A]], [1, ['r', x, null]]),
  ];
}

function toViolation(name: string, history: History, checks: readonly string[]): Violation {
  return { name, history, isForbiddenBy: (check) => checks.includes(check) };
}

/** A successful operation of a new client. For a read or a transaction, `value` includes the results. */
type Step = readonly [client: number, f: string, value: Value];

function appendCrashes(
  history: History,
  key: HistoryEvent['key'],
  steps: readonly Step[],
): History {
  const last = history.events.at(-1) as HistoryEvent;
  const added = steps.flatMap(([client, f, value]) => {
    const op = { process: 1_000_000 + client, f, ...(key !== undefined && { key }) };
    return [
      { ...op, type: 'invoke' as const, value: f === 'read' ? null : value },
      { ...op, type: 'ok' as const, value },
    ];
  });
  const events = added.map((event, i) => ({
    ...event,
    index: last.index + i + 1,
    time: last.time + i + 1,
  }));
  return { ...history, events: [...history.events, ...events] };
}
