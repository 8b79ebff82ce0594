import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import type { Value } from '../base/operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { type Call, isFailed, isIndeterminate, toOp, toOutcome } from './calls.ts';
import { checkHistory } from './check.ts';
import type { Model } from './checker.ts';
import { checkFinalValues } from './final-values.ts';
import { parseEvents } from './history.case.ts';
import { builtInModel, kindOfModel } from './models/models.ts';
import { callsByKey } from './pair-calls.ts';
import * as families from './random-history.case.ts';

const checkers = ['linearizable-updates'];

/** Adds a final read of each value, each on its own node. */
function withFinalReads(events: readonly HistoryEvent[], values: readonly Value[], marks = {}) {
  const { key = 1, f } = events[0] ?? {};
  const isTxn = f === 'txn';
  const reads = values.flatMap((value, i) => {
    const read = { process: 1000 + i, f: isTxn ? f : 'read', key, node: `n${i}`, time: 1e12 };
    return [
      { ...read, type: 'invoke', value: isTxn ? [['r', key, null]] : null, final: true, ...marks },
      { ...read, type: 'ok', value: isTxn ? [['r', key, value]] : value },
    ];
  });
  return [...events, ...reads].map((event, index) => ({ ...event, index }) as HistoryEvent);
}

/** The definition: some order of the updates respects real time, and ends in a state that the read returns. */
function isExplained(calls: readonly Call[], model: Model<unknown>): boolean {
  const step = (state: unknown, call: Call) => model.step(state, toOp(call), toOutcome(call));
  const search = (state: unknown, updates: readonly Call[]): boolean =>
    (updates.every(isIndeterminate) && step(state, calls.at(-1) as Call) !== undefined) ||
    updates.some((update) => {
      if (updates.some(({ ret }) => ret < update.call)) return false;
      const next = step(state, update);
      const rest = updates.filter((each) => each !== update);
      return next !== undefined && search(next, rest);
    });
  const updates = calls.filter((call) => call.invoke.f !== 'read' && !isFailed(call));
  return search(model.init, updates);
}

test.each([
  ['cas-register', families.registerFamily(0)],
  ['cas-register', families.registerFamily(3)],
  ['cas-register', families.mixedFamily(null)],
  ['counter', families.counterFamily(2, null, 5)],
  ['append-list', families.listFamily(5)],
] as const)('a final value of a %s is explained as the definition says (%#)', (model, family) => {
  const header = { hermes: 1, model, initial: family.initial } as const;
  const counts = { explained: 0, lost: 0 };
  for (let i = 0; i < cases(300); i++) {
    const r = random(TEST_SEED + i);
    const states = [family.initial];
    const apply: typeof family.apply = (state, op) => {
      const applied = family.apply(state, op);
      states.push(applied.state);
      return applied;
    };
    const load = families.randomEvents(r, { ...family, apply }, { sound: true, operationsMax: 7 });
    const { outcome } = family.apply(r.pick(states.slice(-4)), { f: 'read', key: 1, value: null });
    const value = outcome.type === 'ok' ? outcome.value : null;
    const events = withFinalReads(load, [value], { current: true });
    const calls = callsByKey(events)[0]?.calls ?? [];
    const expected = isExplained(calls, builtInModel(kindOfModel(model), calls, family.initial));
    const verdict = checkFinalValues({ header, events, nemesis: [] }, { verdictOnly: i % 2 === 0 });
    expect(verdict.valid, `case ${i}`).toBe(expected);
    counts[expected ? 'explained' : 'lost']++;
  }
  expect(Math.min(counts.explained, counts.lost)).toBeGreaterThan(5);
});

describe('after two writes in sequence', () => {
  const writes = parseEvents(`
    0 invoke write 1
    0 ok write 1
    1 invoke read
    1 ok read 1
    0 invoke write 2
    0 ok write 2`);
  const check = (events: readonly HistoryEvent[], names = checkers) =>
    checkHistory({ header: { hermes: 1 }, events, nemesis: [] }, { checkers: names });

  test('the second value is a pass that is not weak', () => {
    const verdict = check(withFinalReads(writes, [2, 2]));
    expect(verdict.valid).toBe(true);
    expect(verdict).not.toHaveProperty('weak');
  });

  test('the first value on every current node is a lost write', () => {
    expect(check(withFinalReads(writes, [1, 1], { current: true }))).toMatchObject({
      valid: false,
      anomalies: [
        { type: 'nonlinearizable-updates', form: 'lost write', detail: { confirmed: true } },
      ],
    });
  });

  test.each([
    ['that are not known to be current', [1, 1], {}],
    ['of which one has the second', [1, 2], { current: true }],
  ])('the first value on nodes %s is unknown', (_, values, marks) => {
    const verdict = check(withFinalReads(writes, values, marks));
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'not-settled' });
  });

  test.each([checkers, ['monotonic-reads']])('%s passes weakly without final reads', (name) => {
    expect(check(writes, [name])).toMatchObject({
      valid: true,
      weak: true,
      weakReason: expect.stringContaining('a lost write would not have been detected'),
    });
  });
});

test('nodes may end in the values of different linearizations', () => {
  const writes = parseEvents(
    '0 invoke write 1 \n 1 invoke write 2 \n 0 ok write 1 \n 1 ok write 2',
  );
  const events = withFinalReads(writes, [1, 2], { current: true });
  expect(checkFinalValues({ header: { hermes: 1 }, events, nemesis: [] }, {}).valid).toBe(true);
});

test.each([
  [[1, 2], { valid: true }],
  [[1], { valid: false, anomalies: [{ type: 'lost', key: 1, operations: [2, 6] }] }],
])('under serializability, a final list %j must have each committed append', (list, expected) => {
  const appends = parseEvents(`
    0 invoke txn [["append",1,1]]
    0 ok txn [["append",1,1]]
    0 invoke txn [["append",1,2]]
    0 ok txn [["append",1,2]]
    0 invoke txn [["append",1,3]]
    0 info txn [["append",1,3]]`);
  const header = {
    hermes: 1,
    model: 'list-append',
    consistencyModels: ['serializable'],
    repeatsFinalReads: true,
  } as const;
  const events = withFinalReads(appends, [list], { current: true });
  expect(checkHistory({ header, events, nemesis: [] })).toMatchObject(expected);
});

describe.each(['txn', 'plain'])('serializable operations in the form %s', (form) => {
  function check(model: 'list-append' | 'rw-register', lastOutcome: string, final: Value) {
    const [f, micro] = model === 'list-append' ? ['append', 'append'] : ['write', 'w'];
    const op = (n: number): string => (form === 'txn' ? `txn [["${micro}",1,${n}]]` : `${f} ${n}`);
    const writes = parseEvents(
      [`0 invoke ${op(1)}`, `0 ok ${op(1)}`, `0 invoke ${op(2)}`, `0 ${lastOutcome} ${op(2)}`].join(
        '\n',
      ),
    ).map((event) => ({ ...event, key: 1 }));
    const consistencyModels = ['serializable'];
    const header = { hermes: 1, model, consistencyModels, repeatsFinalReads: true } as const;
    const events = withFinalReads(writes, [final], { current: true });
    return checkHistory({ header, events, nemesis: [] }).valid;
  }

  test.each([
    ['list-append', 'ok', [1, 2], true],
    ['list-append', 'info', [1], true],
    ['list-append', 'ok', [1], false],
    ['rw-register', 'ok', 2, true],
    ['rw-register', 'info', 1, true],
    ['rw-register', 'info', 2, true],
    // The second write may have been ordered first.
    ['rw-register', 'ok', 1, 'unknown'],
    ['rw-register', 'ok', null, false],
  ] as const)(
    '%s, whose second update is %s and which ends in %j, is %s',
    (model, outcome, final, valid) => {
      expect(check(model, outcome, final)).toBe(valid);
    },
  );
});
