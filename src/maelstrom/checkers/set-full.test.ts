import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Op, overlapping, sequential } from '../history.case.ts';
import type { TestEvent } from '../history.ts';
import type { Seq } from '../../history/formats/write-edn.ts';
import { checkSet } from './set-full.ts';

const check = (history: readonly TestEvent[]): Record<string, unknown> => {
  const { results } = checkSet(history, 'broadcast', 'message');
  const list = (name: string): unknown => (results[name] as Seq).items;
  return { valid: results['valid?'], lost: list('lost'), never: list('never-read') };
};
const add = (value: number, ending: Op[3] = { ok: value }): Op => [0, 'broadcast', value, ending];
const read = (process: number, ...ok: number[]): Op => [process, 'read', null, { ok }];

test('uses the last read to begin to decide whether an element is lost', () => {
  expect(check(sequential([add(1), read(1, 1), read(2)]))).toEqual({
    valid: false,
    lost: [1],
    never: [],
  });
  expect(check(sequential([add(1), read(1), read(2, 1)]))).toEqual({
    valid: true,
    lost: [],
    never: [],
  });
});

test('does not count an unacknowledged, unseen element as lost, and returns unknown without a stable element', () => {
  expect(check(sequential([add(1, 'info'), read(1)]))).toEqual({
    valid: 'unknown',
    lost: [],
    never: [1],
  });
  // An element that was read once is known to exist, even without an acknowledgement.
  expect(check(sequential([add(1, 'info'), read(1, 1), read(2)]))['lost']).toEqual([1]);
});

test('does not let a stale read replace the final reads that failed', () => {
  const history = sequential([add(1), add(2), read(1, 1), [2, 'read', null, 'info']]);
  const marked = history.map((event) =>
    event.process === 2 ? { ...event, final: true as const } : event,
  );
  expect(check(marked)).toEqual({ valid: 'unknown', lost: [], never: [2] });
});

test('reports a node that is missing elements at the end of a valid test', () => {
  const last = (process: number, ...ok: number[]): Op => [
    process,
    'read',
    null,
    { ok, final: true },
  ];
  const { results, remarks } = checkSet(
    sequential([add(1), last(1), last(2, 1)]),
    'broadcast',
    'message',
  );
  expect(results['valid?']).toBe(true);
  expect(remarks).toEqual([expect.stringContaining('n1 is missing 1 at the end')]);
});

/** A naive reference implementation that compares every element with every read. */
function referenceCheck(history: readonly TestEvent[]): { lost: number[]; never: number[] } {
  const adds = history.filter(({ f, type }) => f === 'broadcast' && type === 'invoke');
  const outcomes = adds.map(({ value, index }) => {
    const reads = history.filter((e) => e.f === 'read' && e.type === 'ok' && e.index > index);
    const has = (each: TestEvent): boolean => (each.value as unknown[]).includes(value);
    const known = history.find(
      (e) => (e.of === index && e.type === 'ok') || (reads.includes(e) && has(e)),
    );
    const began = (some: readonly TestEvent[]): number =>
      Math.max(-1, ...some.map(({ of }) => of as number));
    const seen = began(reads.filter(has));
    const missed = began(reads.filter((e) => !has(e)));
    const outcome =
      seen > missed
        ? 'stable'
        : known !== undefined && missed > seen && missed > known.index
          ? 'lost'
          : 'never';
    return { value: value as number, fate: outcome };
  });
  const of = (outcome: string): number[] =>
    outcomes.filter((each) => each.fate === outcome).map(({ value }) => value);
  return { lost: of('lost'), never: of('never') };
}

test('agrees with the reference implementation on random histories', async () => {
  const elements = [0, 1, 2, 3];
  const ops = fc.array(
    fc.oneof(
      fc.constant('add' as const),
      fc.subarray(elements).map((ok) => ({ ok })),
    ),
    { minLength: 1, maxLength: 12 },
  );
  await fc.assert(
    fc.property(
      ops,
      fc.iterator(fc.nat(3), { minLength: Infinity }),
      fc.iterator(fc.boolean(), { minLength: Infinity }),
      (some, moves, oks) => {
        let next = 0;
        const all = some.flatMap((op, i): Op[] => {
          if (op !== 'add') return [[i, 'read', null, op]];
          if (next >= elements.length) return [];
          return [[i, 'broadcast', next, oks.next().value ? { ok: next++ } : (next++, 'info')]];
        });
        // Each operation completes a few steps after its invocation.
        const steps = all
          .flatMap((op, i) => [
            { at: 2 * i, step: ['invoke', i, op] as const },
            { at: 2 * i + 1 + 2 * moves.next().value!, step: ['end', i, op] as const },
          ])
          .toSorted((a, b) => a.at - b.at);
        const history = overlapping(steps.map(({ step }) => step));
        const { lost, never } = check(history);
        expect({ lost, never }).toEqual(referenceCheck(history));
      },
    ),
  );
});
