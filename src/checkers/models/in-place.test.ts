/** Compares the mutable collections with the immutable models that searches use. */
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { callsByKey } from '../pair-calls.ts';
import { verifyLinearization } from '../linearizability/verify.ts';
import { checkLinearizability } from '../linearizable.ts';
import { type MutableModel, createMutableModel } from './in-place.ts';
import { OPERATIONS, builtInModel } from './models.ts';

type Done = Pick<HistoryEvent, 'f' | 'type' | 'value' | 'result'>;

const ASKING = new Set(['read', 'dequeue', 'pop']);

/** Builds a history of sequential operations. */
function eventsOf(all: readonly Done[]): HistoryEvent[] {
  return all
    .flatMap((done): Done[] => [
      { f: done.f, type: 'invoke', value: ASKING.has(done.f) ? null : done.value },
      done,
    ])
    .map((event, index) => ({ ...event, index, time: index, process: index >> 1 }));
}

/**
 * Generates an operation with a result from a small domain, so that some results are correct. `fresh` is an unused
 * element.
 */
function anyOf(r: Random, f: string, fresh: Value): Done {
  const type = r.below(6) === 0 ? 'info' : 'ok';
  const element = (): Value => [0, 1, '1', [1]][r.below(4)] as Value;
  if (f === 'read') return { f, type, value: Array.from({ length: r.below(3) }, element) };
  if (f === 'dequeue' || f === 'pop')
    return { f, type, value: r.below(3) === 0 ? null : element() };
  const value = f === 'enqueue' ? fresh : element();
  return { f, type, value, ...(f !== 'enqueue' && r.below(2) === 0 && { result: r.below(3) }) };
}

test.each(['set', 'list', 'queue', 'bag', 'stack'] as const)(
  '%s: both implementations accept the same orders',
  (kind) => {
    const met = { right: 0, wrong: 0 };
    const names = OPERATIONS[kind];
    for (let i = 0; i < cases(2000, 2000); i++) {
      const r = random(`in-place/${kind}/${i}`);
      const all = [0, 1, '1', [1], 2]
        .slice(0, 2 + r.below(4))
        .map((fresh) => anyOf(r, names[r.below(names.length)] as string, fresh));
      const calls = callsByKey(eventsOf(all))[0]?.calls ?? [];
      const order = [...calls.keys()];
      const slow = verifyLinearization(calls, order, builtInModel(kind, calls, null)) === undefined;
      const quick = verifyLinearization(
        calls,
        order,
        createMutableModel(kind, calls, null) as MutableModel,
      );
      expect(quick === undefined, JSON.stringify(all)).toBe(slow);
      met[slow ? 'right' : 'wrong']++;
    }
    expect(Math.min(met.right, met.wrong)).toBeGreaterThan(200);
  },
);

test('leaves a collection that is not initially empty to the model', () => {
  expect(createMutableModel('set', [], [1])).toBeUndefined();
  expect(createMutableModel('register', [], null)).toBeUndefined();
});

// These would take minutes if every step copied the state.
test.each([
  ['set', 'add', 'read'],
  ['append-list', 'append', 'read'],
  ['queue', 'enqueue', 'dequeue'],
  ['unordered-queue', 'enqueue', 'dequeue'],
])('verifies a %s that grows to 60,000 elements', (model, put, take) => {
  const elements = Array.from({ length: 60_000 }, (_, i) => i);
  const events = eventsOf([
    ...elements.map((value): Done => ({ f: put, type: 'ok', value })),
    ...(take === 'read' ? [elements] : elements).map((value): Done => ({
      f: take,
      type: 'ok',
      value,
    })),
  ]);
  const verdict = checkLinearizability({ header: { hermes: 1 }, events, nemesis: [] }, { model });
  expect(verdict).toMatchObject({ valid: true, power: { planted: expect.any(Number) } });
  expect(verdict).not.toHaveProperty('weak');
});
