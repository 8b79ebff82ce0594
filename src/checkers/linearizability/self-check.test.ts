import { describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import type { Call } from '../calls.ts';
import { callsByKey } from '../pair-calls.ts';
import { CAS, type Columns, READ, isInapplicable, registerColumns } from '../columns.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import { registerModel } from '../models/register.ts';
import {
  type Family,
  counterFamily,
  listFamily,
  multiRegisterFamily,
  mutexFamily,
  queueFamily,
  randomEvents,
  registerFamily,
  setFamily,
  stackFamily,
  textFamily,
} from '../random-history.case.ts';
import { listPositions } from './append-list.ts';
import { bruteForce } from './brute-force.ts';
import { checkChain } from './chain.ts';
import { counterPositions } from './counter.ts';
import { checkKey } from './check-key.ts';
import { MUTATIONS, type Mutation } from './mutation.ts';
import { mutateCalls } from './mutate-calls.ts';
import { mutateColumns } from './mutate-columns.ts';
import { mutatePositions } from './mutate-positions.ts';
import { runSelfCheck } from './self-check.ts';
import { checkZones } from './zones.ts';

/** Converts columns back to operations, using value IDs as the values. */
function asCalls(c: Columns): Call[] {
  return Array.from({ length: c.n }, (_, i) => {
    const f = c.f[i] === READ ? 'read' : c.f[i] === CAS ? 'cas' : 'write';
    const value =
      f === 'cas' ? [c.operand[i] as number, c.newValue[i] as number] : (c.operand[i] as number);
    const base = { index: i, process: i, f, key: 1, value, time: 0 };
    const ret = c.ret[i] as number;
    return {
      invoke: { ...base, type: 'invoke' as const },
      end: ret === 0x7fff_ffff ? undefined : { ...base, type: 'ok' as const },
      call: c.call[i] as number,
      ret,
    };
  });
}

const none = (): Map<Mutation, number> => new Map(MUTATIONS.map((mutation) => [mutation, 0]));
const count = (injected: Map<Mutation, number>, mutation: Mutation): unknown =>
  injected.set(mutation, (injected.get(mutation) ?? 0) + 1);

test.each([registerFamily(0), registerFamily(2), registerFamily(4, 2)])(
  'every mutation of a %o is a real violation',
  (family) => {
    const injected = none();
    for (let i = 0; i < 1500; i++) {
      const shape = { operationsMax: 14, sound: true };
      const events = randomEvents(random(`power/${i}`), family, shape);
      const columns = registerColumns(callsByKey(events)[0]?.calls ?? [], family.initial);
      if (isInapplicable(columns)) continue;
      for (const mutation of MUTATIONS) {
        const changed = mutateColumns(columns, mutation);
        if (changed === undefined) continue;
        count(injected, mutation);
        const zones = checkZones(changed).type;
        if (zones !== 'not-applicable') expect(zones, `${mutation} in ${i}`).toBe('invalid');
        const model = registerModel({ initial: 0, nullIsZero: false });
        expect(bruteForce(asCalls(changed), model), `${mutation} in ${i}`).toBe(false);
      }
    }
    for (const mutation of MUTATIONS) expect(injected.get(mutation), mutation).toBeGreaterThan(40);
  },
);

test.each([
  [counterFamily(1, 0), counterPositions],
  [listFamily(10), listPositions],
] as const)('every mutation of a %o is detected', (family, positionsOf) => {
  const injected = none();
  for (let i = 0; i < 500; i++) {
    const events = randomEvents(random(`power/${i}`), family, { operationsMax: 30, sound: true });
    const positions = positionsOf(callsByKey(events)[0]?.calls ?? [], family.initial);
    if (isInapplicable(positions) || 'conflict' in positions) continue;
    for (const mutation of MUTATIONS) {
      const changed = mutatePositions(positions, mutation);
      if (changed === undefined) continue;
      count(injected, mutation);
      expect(checkChain(changed).type, `${mutation} in ${i}`).toBe('invalid');
    }
  }
  for (const mutation of MUTATIONS) expect(injected.get(mutation), mutation).toBeGreaterThan(50);
});

/** The mutations available for objects that have neither columns nor positions. */
const IN_CALLS: readonly (readonly [ObjectKind, Family, readonly Mutation[]])[] = [
  ['mutex', mutexFamily(), ['lost update']],
  ['queue', queueFamily(true, 0), ['phantom', 'lost update', 'reordered pair']],
  ['bag', queueFamily(false, 0), ['phantom', 'lost update']],
  ['stack', stackFamily(0), ['phantom', 'lost update']],
  ['set', setFamily(false), MUTATIONS],
  ['list', listFamily(5), MUTATIONS],
  ['multi-register', multiRegisterFamily(), ['phantom']],
  ['text', textFamily(), ['phantom']],
];

describe.each(IN_CALLS)('%s', (kind, family, possible) => {
  test('injects real violations that the original algorithm detects', () => {
    const injected = none();
    for (let i = 0; i < 600; i++) {
      const shape = { operationsMax: 11, sound: true };
      const events = randomEvents(random(`power/${i}`), family, shape);
      const { calls } = callsByKey(events)[0] ?? { calls: [] };
      const { initial } = family;
      const model = builtInModel(kind, calls, initial);
      const keyResult = checkKey({ calls, kind, initial, model, algorithm: 'auto', limits: {} });
      expect(keyResult.result.type).toBe('valid');
      for (const mutation of MUTATIONS) {
        const changed = mutateCalls(calls, kind, mutation);
        if (changed === undefined) continue;
        count(injected, mutation);
        const plain = builtInModel(kind, [], initial);
        expect(bruteForce(changed, plain), `${mutation} in ${i}`).toBe(false);
      }
      const { planted: tried, found } = runSelfCheck([keyResult]);
      expect(found).toBe(tried);
    }
    for (const mutation of MUTATIONS)
      if (possible.includes(mutation)) expect(injected.get(mutation), mutation).toBeGreaterThan(20);
      else expect(injected.get(mutation), mutation).toBe(0);
  });
});

test('injects nothing if no key was checked', () => {
  expect(runSelfCheck([])).toEqual({ planted: 0, found: 0 });
  expect(runSelfCheck([{ by: 'wgl', result: { type: 'valid', order: [] } }]).planted).toBe(0);
});

test('fails the self-check for a checker that detects nothing', () => {
  const { calls } = callsByKey(
    randomEvents(random('power/1'), registerFamily(3), { operationsMin: 9, sound: true }),
  )[0] as { calls: readonly Call[] };
  const blind = {
    calls,
    kind: 'register' as const,
    check: () => ({ type: 'valid' as const, order: [] }),
  };
  const power = runSelfCheck([
    { by: 'wgl', result: { type: 'valid', order: [] }, modelCheck: blind },
  ]);
  expect(power).toMatchObject({ planted: 1, found: 0 });
});
