import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../../base/cases.case.ts';
import type { Op, Outcome } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import { countUpdates } from './count-updates.ts';

interface Call {
  readonly op: Op;
  readonly keys: readonly number[];
  readonly outcome: Outcome;
  readonly invocation: HistoryEvent;
  end: number;
}

const OUTCOMES: readonly Outcome[] = [
  { type: 'ok', value: null },
  { type: 'fail', error: 'mismatch' },
  { type: 'fail', error: 'not connected' },
  { type: 'info', error: 'timeout' },
];

test('the contended updates are those that a comparison of all pairs finds', () => {
  const source = random(TEST_SEED);
  let total = 0;
  for (let i = 0; i < cases(300); i++) {
    const recorder = recordInMemory({ nowNs: () => 0 });
    const calls: Call[] = [];
    const pending = new Map<number, Call>();
    for (let step = 0; step < 40 || pending.size > 0; step++) {
      const process = source.below(4);
      const call = pending.get(process);
      if (call !== undefined) {
        call.end = recorder.complete(call.invocation, call.outcome).index;
        pending.delete(process);
      } else if (step < 40) {
        const [key = 0, other = 0, third = 0] = source.shuffle([0, 1, 2, 3]);
        const f = source.pick(['read', 'cas', 'txn']);
        const micro = [
          ['w', key, 1],
          ['r', third, null],
          ['w', other, 1],
        ];
        const op = { f, key, value: f === 'txn' ? micro : null };
        const keys = { read: [], cas: [key], txn: [key, other] }[f] ?? [];
        const invocation = recorder.invoke(process, op);
        calls.push({ op, keys, outcome: source.pick(OUTCOMES), invocation, end: 0 });
        pending.set(process, calls.at(-1) as Call);
      }
    }
    const sent = calls.filter(({ keys, outcome }) => keys.length > 0 && outcome !== OUTCOMES[2]);
    const succeeded = sent.filter(({ outcome }) => outcome.type === 'ok');
    const contended = succeeded.filter((a) =>
      sent.some(
        (b) =>
          a !== b &&
          a.invocation.index < b.end &&
          b.invocation.index < a.end &&
          a.keys.some((key) => b.keys.includes(key)),
      ),
    );
    total += contended.length;
    expect(countUpdates(recorder.history.events, {})).toMatchObject({
      succeeded: succeeded.length,
      contended: contended.length,
    });
  }
  expect(total).toBeGreaterThan(100);
});

test('an operation that never changes anything does not contend if the workload decides', () => {
  const recorder = recordInMemory({ nowNs: () => 0 });
  const overlap = (...results: [f: string, rows: number][]): void => {
    const calls = results.map(([f], i) => recorder.invoke(i, { f, key: 0, value: null }));
    for (const [i, call] of calls.entries())
      recorder.complete(call, { type: 'ok', value: null, result: results[i]?.[1] ?? 0 });
  };
  overlap(['book', 1], ['audit', 0]);
  overlap(['book', 1], ['book', 0]);
  expect(countUpdates(recorder.history.events, { isUpdate: ({ result }) => result === 1 })).toEqual(
    {
      responded: 3,
      succeeded: 2,
      contended: 1,
    },
  );
});
