/** Tests the limits that keep a long history cheap: the sampled self-check and the number of explained anomalies. */
import { expect, test, vi } from 'vitest';
import { parseTestHistory } from '../history.case.ts';
import type { Verdict } from '../verdict.ts';
import { checkProperty, toCalls } from './check-property.ts';
import { SetHistory } from './elements.ts';
import { inferLossRule } from './loss-rule.ts';
import { findProperty } from './properties.ts';
import type { Property } from './property.ts';
import { measureLag } from './set-losses.ts';

const numbers = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);

/** Returns the events of one successful operation. */
function run(f: string, value: unknown, result: unknown = value): string {
  return `0 invoke ${f} ${JSON.stringify(value)}\n0 ok ${f} ${JSON.stringify(result)}`;
}

function check(
  name: string,
  operations: readonly string[],
  changes: Partial<Property> = {},
): Verdict {
  const property = { ...(findProperty(name) as Property), ...changes };
  const history = parseTestHistory(operations.join('\n'));
  const events = history.events.map((e) => (e.f === 'read' ? { ...e, final: true as const } : e));
  return checkProperty({ ...history, events }, property);
}

const LONG = numbers(2100);
const ADDS = LONG.map((i) => run('add', i));
/** In every prefix of this history, the queue is found empty while element 0 is missing. */
const LATE_DEQUEUE = [
  run('enqueue', 0),
  run('dequeue', null),
  ...LONG.flatMap((i) => [run('enqueue', i), run('dequeue', null, i)]),
  run('dequeue', null, 0),
];

test.each([
  ['set', [...ADDS, run('read', null, LONG)]],
  ['set-full-linearizable', [...ADDS, run('read', null, LONG), run('read', null, LONG)]],
  ['pn-counter', [...ADDS, run('read', null, (2100 * 2101) / 2)]],
  ['total-queue', LATE_DEQUEUE],
])('%s: checks the whole history only once', (name, operations) => {
  const property = findProperty(name) as Property;
  const lengths: number[] = [];
  const verdict = check(name, operations, {
    check: (calls) => (lengths.push(calls.all.length), property.check(calls)),
  });
  expect(verdict).toMatchObject({ valid: true, power: { planted: 2, found: 2 } });
  expect(lengths.filter((length) => length === operations.length)).toHaveLength(1);
});

test('mutates the whole history if no sample has an observation', () => {
  const verdict = check('counter', [
    ...LONG.map(() => run('add', 1)),
    run('read', null, LONG.length),
  ]);
  expect(verdict).toMatchObject({ valid: true, power: { planted: 2, found: 2 } });
});

test("does not count a sample's own anomalies as detected violations", () => {
  const verdict = check('total-queue', LATE_DEQUEUE, { mutations: (calls) => [calls] });
  expect(verdict).toMatchObject({ valid: 'unknown', reason: 'crashed-check' });
});

test('reports an anomaly that follows many that an unreadable read could refute', () => {
  const verdict = check('set', [
    ...ADDS.slice(0, 30),
    run('read', null, [99]),
    run('read', null, 'x'),
  ]);
  expect(verdict).toMatchObject({
    anomalies: [{ type: 'unexpected' }],
    properties: [{ figures: { lost: 30, unexpected: 1 } }],
  });
});

test('total-queue: abbreviates a duplicate, and says that at-least-once delivery permits it', () => {
  const verdict = check('total-queue', [
    run('enqueue', 1),
    ...numbers(30).map(() => run('dequeue', null, 1)),
  ]);
  const why = expect.stringMatching(/ and 10 more; .* At-least-once delivery permits/);
  expect(verdict).toMatchObject({ anomalies: [{ type: 'duplicate', why }] });
});

test('lists the faults once for all keys', () => {
  const getNemesis = vi.fn(() => []);
  const calls = Object.defineProperty(toCalls(parseTestHistory(run('add', 1))), 'nemesis', {
    get: getNemesis,
  });
  const staleness = { mayBeStale: () => true, longestLagNs: () => 0 };
  for (const _ of numbers(3)) inferLossRule(calls, { updates: calls.all, reads: [] }, staleness);
  expect(getNemesis).toHaveBeenCalledOnce();
});

test('measures the lag without a table of all elements for each replica', () => {
  const reads = numbers(100).map((i) => run('read', null, [1]).replaceAll(/^0/gm, String(i)));
  const set = new SetHistory(toCalls(parseTestHistory([...ADDS, ...reads].join('\n'))).all);
  const { size } = set.elements;
  const getSize = vi.spyOn(set.elements, 'size', 'get').mockReturnValue(size);
  expect(measureLag(set, set.reads)).toBeUndefined();
  expect(getSize.mock.calls.length).toBeLessThan(reads.length);
});
