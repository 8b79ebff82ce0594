/** The online checker must agree with the final check of the whole history. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';
import { callsByKey } from '../pair-calls.ts';
import { checkHistory } from '../check.ts';
import { type Level, runStore } from '../elle/store.case.ts';
import { checkLinearizability } from '../linearizable.ts';
import { bruteForce } from '../linearizability/brute-force.ts';
import { type ModelName, builtInModel, kindOfModel } from '../models/models.ts';
import {
  type Family,
  counterFamily,
  listFamily,
  mixedFamily,
  multiRegisterFamily,
  mutexFamily,
  queueFamily,
  randomEvents,
  registerFamily,
  setFamily,
  stackFamily,
  textFamily,
} from '../random-history.case.ts';
import { OnlineChecker } from './online-checker.ts';
import { stream } from './stream.case.ts';

/** With this time between events, the budget allows a check after every completion. */
const SLOW_NS = 100_000_000;

/** Checks the events online, and returns how many had been consumed when a violation was found. */
function checkOnline(
  events: readonly HistoryEvent[],
  header: Omit<HistoryHeader, 'hermes'>,
  intervalNs = SLOW_NS,
): { checker: OnlineChecker; at: number } {
  const checker = new OnlineChecker({ hermes: 1, ...header });
  let at = events.length;
  for (const [i, event] of events.entries()) {
    checker.take({ ...event, time: i * intervalNs });
    if (checker.violation !== undefined) at = Math.min(at, i + 1);
  }
  checker.finish();
  return { checker, at };
}

/** Decides linearizability by brute force. */
function linearizable(
  events: readonly HistoryEvent[],
  model: ModelName,
  { initial }: Family,
): boolean {
  const calls = callsByKey(events)[0]?.calls ?? [];
  const kind = kindOfModel(model);
  return bruteForce(calls, builtInModel(kind, kind === 'register' ? calls : [], initial));
}

const lines = (events: readonly HistoryEvent[]): string =>
  events.map((e) => JSON.stringify(e)).join('\n');

describe('small histories, compared with brute force', () => {
  /** `exact` means that the online checker finds every violation. */
  test.each([
    ['register', registerFamily(0), 800, 'exact'],
    ['register', registerFamily(2), 800, 'exact'],
    ['register', registerFamily(3, 1), 400, 'exact'],
    ['register', registerFamily(4, 2), 400, 'exact'],
    ['register', mixedFamily(null), 300, 'exact'],
    ['register', mixedFamily(0), 300, 'exact'],
    ['counter', counterFamily(1, null), 600, 'exact'],
    ['counter', counterFamily(-2, 7), 600, 'exact'],
    ['append-list', listFamily(10), 800, 'exact'],
    ['append-list', listFamily(5), 400, 'sound'],
    ['append-list', listFamily(0), 400, 'sound'],
    ['queue', queueFamily(true, 0), 600, 'exact'],
    ['queue', queueFamily(true, 0, true), 600, 'sound'],
    ['queue', queueFamily(true, 2), 300, 'exact'],
    ['unordered-queue', queueFamily(false, 0), 400, 'exact'],
    ['unordered-queue', queueFamily(false, 2, true), 300, 'sound'],
    ['stack', stackFamily(0), 300, 'exact'],
    ['stack', stackFamily(2, true), 300, 'exact'],
    ['set', setFamily(false), 600, 'exact'],
    ['set', setFamily(true), 400, 'exact'],
    ['mutex', mutexFamily(), 400, 'exact'],
    ['append-kv', textFamily(), 300, 'exact'],
    ['multi-register', multiRegisterFamily(), 300, 'exact'],
  ] as const)('%s: %o', (model, family, few, how) => {
    const count = cases(few);
    const seen = { valid: 0, invalid: 0, left: 0, missed: 0 };
    for (let i = 0; i < count; i++) {
      const events = randomEvents(random(`follow/${i}`), family);
      const expected = linearizable(events, model, family);
      const { checker, at } = checkOnline(events, { model, initial: family.initial });
      if (checker.violation !== undefined) {
        seen.invalid++;
        expect(expected, `seed ${i}\n${lines(events)}`).toBe(false);
        // The prefix that it had consumed must itself be non-linearizable.
        const before = linearizable(events.slice(0, at), model, family);
        expect(before, `seed ${i}, ${at} of\n${lines(events)}`).toBe(false);
      } else if (checker.progress.left > 0) seen.left++;
      else if (expected) seen.valid++;
      else {
        seen.missed++;
        if (how === 'exact') expect.fail(`seed ${i} is not found wrong\n${lines(events)}`);
      }
    }
    expect(seen.valid).toBeGreaterThan(count / 10);
    expect(seen.invalid).toBeGreaterThan(count / 10);
    expect(seen.left).toBeLessThan(count / 20);
    expect(seen.missed).toBeLessThan(count / 20);
  });
});

describe('longer histories, compared with the final check', () => {
  test.each([
    ['register', registerFamily(0), 5],
    ['register', registerFamily(0), 30],
    ['register', registerFamily(5, 1), 12],
    ['counter', counterFamily(1, 0), 12],
    ['append-list', listFamily(10), 12],
    ['queue', queueFamily(true, 0), 8],
    ['set', setFamily(false), 8],
  ] as const)('%s: %o, up to %d processes', (model, family, processesMax) => {
    const seen = { valid: 0, invalid: 0 };
    for (let i = 0; i < cases(80); i++) {
      const shape = { operationsMin: 60, operationsMax: 500, processesMax, sound: i % 2 === 0 };
      const events = randomEvents(random(`long/${processesMax}/${i}`), family, shape);
      const header = { hermes: 1 as const, model, initial: family.initial };
      const { valid } = checkLinearizability(
        { header, events, nemesis: [] },
        { verdictOnly: true },
      );
      const { checker, at } = checkOnline(events, header, i % 4 < 2 ? SLOW_NS : 0);
      if (checker.violation !== undefined) {
        const prefix = { header, events: events.slice(0, at), nemesis: [] };
        expect(checkLinearizability(prefix, { verdictOnly: true }).valid, `seed ${i}`).not.toBe(
          true,
        );
        expect(valid, `seed ${i}`).not.toBe(true);
      } else if (checker.progress.left === 0) expect(valid, `seed ${i}`).not.toBe(false);
      if (checker.progress.left === 0 && valid !== 'unknown') seen[valid ? 'valid' : 'invalid']++;
    }
    expect(seen.valid).toBeGreaterThan(cases(10, 1));
    expect(seen.invalid).toBeGreaterThan(cases(10, 1));
  });
});

describe('transactions, compared with the final check', () => {
  test.each([
    ['list-append', 'serial', 4],
    ['list-append', 'si', 4],
    ['list-append', 'ru', 1],
    ['list-append', 'stale', 1],
    ['list-append', 'stale', 4],
    ['rw-register', 'serial', 4],
    ['rw-register', 'si', 4],
    ['rw-register', 'ru', 1],
    ['rw-register', 'stale', 4],
  ] as const)(
    '%s on a %s store with up to %d concurrent transactions',
    (model, level: Level, microsMax) => {
      const seen = { valid: 0, found: 0, missed: 0 };
      for (let i = 0; i < 40; i++) {
        const more = { clients: 5, keys: 3, microsMax, crashed: 5, aborted: 5, writesPerKey: 30 };
        const events = runStore(random(`t/${i}`), { kind: model, level, txns: 70, ...more });
        const header = { hermes: 1 as const, model, checks: ['elle'] };
        const whole = (n: number): unknown =>
          checkHistory({ header, events: events.slice(0, n), nemesis: [] }, { verdictOnly: true })
            .valid;
        const { checker, at } = checkOnline(events, header);
        if (checker.violation !== undefined) {
          expect(whole(at), `seed ${i}, ${at} of\n${lines(events)}`).toBe(false);
          seen.found++;
        } else if (whole(events.length) === false) seen.missed++;
        else seen.valid++;
      }
      if (level === 'serial') expect(seen).toEqual({ valid: 40, found: 0, missed: 0 });
      else expect(seen.found).toBeGreaterThan(8);
      expect(seen.missed).toBe(0);
    },
  );
});

describe('properties that a single observation can violate', () => {
  const events = (f: string, responses: readonly HistoryEvent['value'][]): HistoryEvent[] =>
    responses.flatMap((value, i) => {
      const of = { process: i, f, time: i, ...(f === 'add' && { key: 1 }) };
      const requested = f === 'add' ? 1 : null;
      const result = f === 'add' ? { value: requested, result: value } : { value };
      return [
        { ...of, index: 2 * i, type: 'invoke', value: requested },
        { ...of, index: 2 * i + 1, type: 'ok', ...result },
      ];
    });

  test('detects a duplicate ID', () => {
    const header = { checks: ['unique-ids'] };
    expect(checkOnline(events('add', [3, 1, 2, 5]), header).checker.violation).toBeUndefined();
    const { checker, at } = checkOnline(events('add', [3, 1, 2, 1, 6]), header);
    expect(checker.violation?.invoke.index).toBe(6);
    expect(at).toBe(8);
    const named = checkOnline(events('generate', ['a', 'a']), header).checker;
    expect(named.left).toEqual(['unique-ids: the IDs are not integers']);
  });

  test('detects an incorrect bank total', () => {
    const header = { checks: ['bank'] };
    const sums = (a: number, b: number): number[] => [a, b];
    expect(checkOnline(events('read', [sums(5, 5), sums(2, 8)]), header).checker.violation).toBe(
      undefined,
    );
    const wrong = checkOnline(events('read', [sums(5, 5), sums(2, 8), sums(3, 8)]), header).checker;
    expect(wrong.violation?.invoke.index).toBe(4);
  });
});

describe('reporting what is deferred to the final check', () => {
  test('lists checkers that need the whole history', () => {
    const header = {
      hermes: 1 as const,
      model: 'append-list',
      checks: ['linearizable', 'set', 'stats'],
    };
    expect(new OnlineChecker(header).left).toEqual([
      'set, stats: checking requires the whole history',
    ]);
  });

  test('lists keys that cannot be checked online, with the reason', () => {
    const family = listFamily(10);
    const { checker } = checkOnline(randomEvents(random('list'), family), {
      model: 'register',
    });
    expect(checker.progress).toMatchObject({ left: 1 });
    expect(checker.left).toEqual(['1 key: this data type does not support "append"']);
  });

  test('defers nothing for register, list and lock workloads', () => {
    for (const model of ['register', 'cas-register', 'append-list', 'counter'])
      expect(new OnlineChecker({ hermes: 1, model, checks: ['linearizable'] }).left).toEqual([]);
  });
});

describe('detects a wrong result in a long history promptly', () => {
  test.each([
    ['register', registerFamily(0), {}],
    ['register', registerFamily(0), { lost: 20 }],
    ['counter', counterFamily(1, 0), {}],
    ['counter', counterFamily(1, 0), { lost: 5 }],
    ['append-list', listFamily(10), { lost: 5 }],
    ['append-list', listFamily(5), { lost: 30 }],
    ['set', setFamily(false), {}],
    ['queue', queueFamily(true, 0), {}],
  ] as const)('%s: %o %o', (model, family, more) => {
    const waited: number[] = [];
    for (let i = 0; i < 20; i++) {
      const shape = { family, operations: 500, clients: 5, staleFrom: 300, ...more };
      const header = { model, initial: family.initial };
      const expected = [...stream(random(`soon/${i}`), { ...shape, staleFrom: Infinity })];
      const wrong = [...stream(random(`soon/${i}`), shape)];
      const lie = wrong.findIndex((e, at) => JSON.stringify(e) !== JSON.stringify(expected[at]));
      expect(checkOnline(expected, header).checker.violation, `seed ${i}`).toBeUndefined();
      const { checker, at } = checkOnline(wrong, header);
      expect(checker.violation, `seed ${i}, wrong at ${lie}`).toBeDefined();
      expect(at).toBeGreaterThan(lie);
      waited.push(at - lie);
    }
    // Detection only has to wait for the operations that were open at the time.
    expect(Math.max(...waited)).toBeLessThan(100);
  });
});

test('raises no false alarm when the search is rebuilt at a return', () => {
  const family = setFamily(true);
  const events = [...stream(random('x10'), { family, operations: 1000, clients: 8, lost: 30 })];
  const { checker } = checkOnline(events, { model: 'set', initial: family.initial });
  expect(checker.violation).toBeUndefined();
});

describe('the budget', () => {
  const family = registerFamily(0);
  const shape = { family, operations: 5000, clients: 5 };

  test('lets a fast run be checked in batches of bounded size', () => {
    const checker = new OnlineChecker({ hermes: 1, initial: family.initial });
    let largest = 0;
    for (const event of stream(random('budget'), shape)) {
      checker.take({ ...event, time: 0 });
      largest = Math.max(largest, checker.progress.waiting);
    }
    expect(largest).toBeGreaterThan(100);
    expect(largest).toBeLessThan(150);
  });

  test('reaches a retired key while only other keys are used', () => {
    const checker = new OnlineChecker({ hermes: 1, initial: family.initial });
    for (const event of stream(random('budget'), shape)) checker.take({ ...event, time: 0 });
    const read = (key: string, value: number | null, time: number): void => {
      const event = { index: 0, process: key, f: 'read', key, time };
      checker.take({ ...event, type: 'invoke', value: null });
      checker.take({ ...event, type: 'ok', value });
    };
    read('retired', 7, 0);
    expect(checker.violation).toBeUndefined();
    read('other', null, SLOW_NS);
    expect(checker.violation?.key).toBe('retired');
  });
});

describe('malformed input', () => {
  const VALUES: readonly HistoryEvent['value'][] = [null, 0, -1, 2 ** 53, 'x', [], [[1]], [1, 1]];
  const FS = [
    'read',
    'write',
    'cas',
    'add',
    'append',
    'txn',
    'enqueue',
    'dequeue',
    'acquire',
    'not',
  ];
  test('never throws on arbitrary events', () => {
    for (const model of [
      ...([
        'register',
        'append-list',
        'set',
        'queue',
        'mutex',
        'append-kv',
        'multi-register',
      ] as const),
      ...(['list-append', 'rw-register', 'nonsense'] as const),
    ])
      for (let i = 0; i < 60; i++) {
        const r = random(`garbage/${model}/${i}`);
        const checker = new OnlineChecker({
          hermes: 1,
          model,
          checks: ['linearizable', 'elle', 'bank'],
        });
        for (let index = 0; index < 60; index++) {
          const type = r.pick(['invoke', 'invoke', 'ok', 'fail', 'info'] as const);
          const more = r.chance(1, 3) ? { result: r.pick(VALUES), observed: r.pick(VALUES) } : {};
          const value = r.pick(VALUES);
          const of = {
            index,
            process: r.below(4),
            type,
            f: r.pick(FS),
            value,
            time: index,
            ...more,
          };
          checker.take(of);
        }
        checker.finish();
        expect(checker.progress.checked).toBeLessThanOrEqual(60);
      }
  });
});

test('allows a value that an indeterminate operation replaced to be written again', () => {
  const lines = [
    [0, 'invoke', 'read', null],
    [1, 'invoke', 'cas', [2, 4]],
    [2, 'invoke', 'write', 3],
    [3, 'invoke', 'read', null],
    [0, 'ok', 'read', 3],
    [4, 'invoke', 'cas', [3, 2]],
    [4, 'ok', 'cas', [3, 2]],
    [2, 'ok', 'write', 3],
    [3, 'ok', 'read', 4],
  ] as const;
  const events = lines.map(([process, type, f, value], index): HistoryEvent => {
    return { index, process, type, f, key: 1, value, time: index };
  });
  expect(checkOnline(events, { initial: 2 }).checker.violation).toBeUndefined();
});

test('reports the violation and the progress', () => {
  const event = (
    index: number,
    process: number,
    type: HistoryEvent['type'],
    f: string,
    value: number | null,
  ): HistoryEvent => ({ index, process, type, f, key: 7, value, time: index });
  const checker = new OnlineChecker({ hermes: 1, initial: 0 });
  checker.take(event(0, 0, 'invoke', 'write', 1));
  checker.take(event(1, 1, 'invoke', 'read', null));
  checker.take(event(2, 1, 'ok', 'read', 0));
  expect(checker.progress).toEqual({ checked: 2, waiting: 1, left: 0 });
  checker.take(event(3, 0, 'ok', 'write', 1));
  expect(checker.progress).toEqual({ checked: 4, waiting: 0, left: 0 });
  checker.take(event(4, 1, 'invoke', 'read', null));
  expect(checker.violation).toBeUndefined();
  checker.take(event(5, 1, 'ok', 'read', 0));
  expect(checker.violation).toMatchObject({ key: 7, invoke: { index: 4 } });
});
