import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../base/cases.case.ts';
import { type Random, random } from '../base/random.ts';
import type { HistoryEvent } from '../history/event.ts';
import { type Call, isDefinite, isFailed, isIndeterminate, toOp, toOutcome } from './calls.ts';
import { checkHistory } from './check.ts';
import type { Model } from './checker.ts';
import { parseTestHistory } from './history.case.ts';
import { builtInModel, kindOfModel, type ModelName } from './models/models.ts';
import { OnlineChecker } from './online/online-checker.ts';
import { callsByKey } from './pair-calls.ts';
import * as families from './random-history.case.ts';
import type { Invalid } from './verdict.ts';

const checkers = ['linearizable-updates'];

/**
 * The definition: some order of the updates respects real time, and each read returns the state after a prefix of that
 * order in which every update was invoked before the read returned.
 */
function bruteForce(calls: readonly Call[], model: Model<unknown>): boolean {
  const isRead = (call: Call): boolean =>
    isFailed(call) || ['read', 'contains'].includes(call.invoke.f);
  const step = (state: unknown, call: Call): unknown =>
    model.step(state, toOp(call), toOutcome(call));
  const search = (state: unknown, updates: readonly Call[], reads: readonly Call[]): boolean => {
    const unexplained = reads.filter((read) => step(state, read) === undefined);
    if (unexplained.length === 0 && updates.every(isIndeterminate)) return true;
    return updates.some((update) => {
      if ([...updates, ...unexplained].some(({ ret }) => ret < update.call)) return false;
      const next = step(state, update);
      const rest = updates.filter((each) => each !== update);
      return next !== undefined && search(next, rest, unexplained);
    });
  };
  const updates = calls.filter((call) => !isRead(call));
  return search(model.init, updates, calls.filter(isRead).filter(isDefinite));
}

/** Serves reads, and sometimes rejects a comparison, from a random earlier state. */
function withStaleReads(r: Random, family: families.Family): families.Family {
  const states = [family.initial];
  return {
    ...family,
    apply(state, op) {
      const stale = family.apply(r.pick(states), op).outcome;
      if (op.f === 'read' || stale.type === 'fail') return { state, outcome: stale };
      const applied = family.apply(state, op);
      states.push(applied.state);
      return applied;
    },
  };
}

function findOnline(events: readonly HistoryEvent[], header: object): boolean {
  const online = new OnlineChecker({ hermes: 1, checks: checkers, ...header });
  for (const event of events) online.take(event);
  online.finish();
  return online.violation !== undefined;
}

const FAMILIES: readonly (readonly [ModelName, families.Family])[] = [
  ['cas-register', families.registerFamily(0)],
  ['cas-register', families.registerFamily(3)],
  ['cas-register', families.registerFamily(2, 1)],
  ['cas-register', families.mixedFamily(null)],
  ['counter', families.counterFamily(1, null)],
  ['counter', families.counterFamily(2, null, 5)],
  ['append-list', families.listFamily(5)],
  ['set', families.setFamily(true)],
];

describe.each(FAMILIES)('%s, family %#', (model, family) => {
  const header = { hermes: 1, model, initial: family.initial } as const;

  test('agrees with the definition, and the online check finds only real violations', () => {
    const counts = { valid: 0, invalid: 0, online: 0 };
    for (let i = 0; i < cases(400); i++) {
      const r = random(TEST_SEED + i);
      const events = families.randomEvents(r, withStaleReads(r, family), { operationsMax: 8 });
      const calls = callsByKey(events)[0]?.calls ?? [];
      const isValid = bruteForce(calls, builtInModel(kindOfModel(model), calls, family.initial));
      const verdict = checkHistory({ header, events, nemesis: [] }, { checkers });
      const isVacuous = verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check';
      expect(isVacuous || verdict.valid, `case ${i}`).toBe(isValid);
      if (verdict.valid === false)
        expect(verdict.anomalies[0]?.detail?.['confirmed'], `case ${i}`).toBe(true);
      const isFoundOnline = findOnline(events, header);
      expect(isFoundOnline && isValid, `case ${i}`).toBe(false);
      counts[isValid ? 'valid' : 'invalid']++;
      counts.online += Number(isFoundOnline);
    }
    expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(20);
    if (model !== 'set') expect(counts.online).toBeGreaterThan(0);
  });

  test('passes a long history with stale reads, after a successful self-check', () => {
    const r = random(TEST_SEED);
    const shape = { sound: true, operationsMin: 200, operationsMax: 200 };
    const events = families.randomEvents(r, withStaleReads(r, family), shape);
    const history = { header, events, nemesis: [] };
    expect(checkHistory(history, { checkers: ['linearizable'] }).valid).toBe(false);
    const verdict = checkHistory(history, { checkers });
    expect(verdict).toMatchObject({ valid: true, onlyProperties: true });
    expect(verdict.valid === true && verdict.power?.found).toBeGreaterThan(0);
  });
});

/** Returns a history of sequential operations, each written as its completion. */
function sequential(...completions: readonly string[]): ReturnType<typeof parseTestHistory> {
  const toInvocation = (line: string): string =>
    line.replace(/ (ok|fail|info) /, ' invoke ').replace(/(read) .*| observed=.*/, '$1');
  return parseTestHistory(completions.flatMap((line) => [toInvocation(line), line]).join('\n'));
}

test('shows a lost update as its two operations', () => {
  const history = sequential('0 ok cas [null,1]', '2 ok read null', '1 ok cas [null,2]');
  expect((checkHistory(history, { checkers }) as Invalid).anomalies).toMatchObject([
    { type: 'nonlinearizable-updates', form: 'lost update', operations: [0, 4] },
  ]);
});

test('a failed comparison may be stale, but may not observe the future', () => {
  const writes = ['0 ok write 1', '0 ok write 2'];
  const stale = sequential(...writes, '1 fail cas [2,3] observed=1', '1 fail cas [2,4]');
  expect(checkHistory(stale, { checkers, failedCas: 'observed' }).valid).toBe(true);
  const early = sequential('1 fail cas [2,3] observed=1', ...writes);
  expect(checkHistory(early, { checkers }).valid).toBe(false);
});

describe('together with session guarantees', () => {
  test.each([
    ['read-your-writes', ['0 ok write 1', '1 ok write 2', '1 ok read 1']],
    ['monotonic-reads', ['0 ok write 1', '1 ok write 2', '2 ok read 2', '2 ok read 1']],
    ['monotonic-reads', ['0 info write 1', '1 ok cas [1,2]', '2 ok read 2', '2 ok read 1']],
  ])('the order of the updates reveals a violation of %s', (type, completions) => {
    const history = sequential(...completions);
    expect(checkHistory(history, { checkers }).valid).toBe(true);
    expect(checkHistory(history, { checkers: [type] }).valid).toBe(true);
    expect(checkHistory(history, { checkers: [type, ...checkers] })).toMatchObject({
      anomalies: [{ type }],
    });
  });

  test('a replica may lag behind what an update found on the primary', () => {
    const history = sequential('0 ok write 1', '0 ok cas [1,2]', '0 ok read null', '0 ok read 1');
    expect(checkHistory(history, { checkers: ['monotonic-reads', ...checkers] }).valid).toBe(true);
  });

  test('sessions that each read from one lagging replica are valid', () => {
    for (let i = 0; i < cases(300); i++) {
      const r = random(TEST_SEED + i);
      const family = families.registerFamily(0);
      // One replica that only advances, and that every update brings up to date, gives all session guarantees.
      const states = [family.initial];
      let applied = 0;
      const apply: families.Family['apply'] = (state, op) => {
        if (op.f === 'read') {
          applied = r.between(applied, states.length - 1);
          return { state, outcome: family.apply(states[applied] ?? null, op).outcome };
        }
        const result = family.apply(state, op);
        states.push(result.state);
        if (i % 2 === 0) applied = states.length - 1;
        return result;
      };
      const shape = { sound: true, operationsMax: 30 };
      const events = families.randomEvents(r, { ...family, apply }, shape);
      const session = i % 2 === 0 ? 'session-guarantees' : 'monotonic-reads';
      const history = { header: { hermes: 1 as const }, events, nemesis: [] };
      const verdict = checkHistory(history, { checkers: [session, ...checkers] });
      const isVacuous = verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check';
      expect(isVacuous || verdict.valid, `case ${i}`).toBe(true);
    }
  });
});
