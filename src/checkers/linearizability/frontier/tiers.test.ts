/** Each tier, run alone, must report only what it can prove and must decide some histories. */
import { expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import { callsByKey } from '../../pair-calls.ts';
import { isInapplicable, registerColumns, containsAdd } from '../../columns.ts';
import { registerModel } from '../../models/register.ts';
import { randomEvents, registerFamily } from '../../random-history.case.ts';
import { bruteForce } from '../brute-force.ts';
import { verifyLinearization } from '../verify.ts';
import { type TierName, checkFrontier } from './check-frontier.ts';
import { registerTask } from './register-task.ts';
import { Search } from './search.ts';
import { hasIndeterminate } from './task.ts';

type OfRegisters = Exclude<TierName, 'depth'>;

const TIERS: Readonly<Record<OfRegisters, { valid: boolean; invalid: boolean }>> = {
  widening: { valid: true, invalid: true },
  exact: { valid: true, invalid: true },
  'when needed': { valid: true, invalid: true },
  relaxed: { valid: false, invalid: true },
  ranked: { valid: true, invalid: false },
};

test.each(Object.keys(TIERS) as OfRegisters[])('%s', (tier) => {
  const counts = { valid: 0, invalid: 0, undecided: 0, 'not-applicable': 0 };
  for (const family of [registerFamily(2), registerFamily(4, 2)])
    for (let i = 0; i < 3000; i++) {
      const { calls } = callsByKey(randomEvents(random(`rungs/${tier}/${i}`), family))[0] ?? {
        calls: [],
      };
      const columns = registerColumns(calls, family.initial);
      if (isInapplicable(columns)) continue;
      const found = checkFrontier(registerTask(columns), { wantOrder: true }, tier);
      if (found === undefined) continue;
      const { result } = found;
      counts[result.type]++;
      const model = registerModel({ initial: family.initial, nullIsZero: containsAdd(calls) });
      if (result.type === 'valid')
        expect(verifyLinearization(calls, result.order, model)).toBeUndefined();
      if (result.type !== 'undecided')
        expect(bruteForce(calls, model), `seed ${i}`).toBe(result.type === 'valid');
    }
  expect(counts.valid > 100).toBe(TIERS[tier].valid);
  expect(counts.invalid > 100).toBe(TIERS[tier].invalid);
});

test('starts with one configuration and widens the beam near returns that cannot be passed', () => {
  const counts = { valid: 0, invalid: 0, mended: 0 };
  const family = registerFamily(3, 1);
  const shape = { operationsMin: 6, operationsMax: 9, processesMax: 5 };
  for (let i = 0; i < 6000; i++) {
    const events = randomEvents(random(`widening/${i}`), family, shape);
    const { calls } = callsByKey(events)[0] ?? { calls: [] };
    const columns = registerColumns(calls, family.initial);
    if (isInapplicable(columns)) continue;
    const task = registerTask(columns);
    if (hasIndeterminate(task)) continue;
    const found = (...beams: number[]): ReturnType<Search['run']> =>
      new Search(task, {
        lost: 'never',
        comparison: 'exact',
        steps: 1e6,
        bytes: 1e9,
        trails: false,
        beams,
      }).run();
    const expected = bruteForce(
      calls,
      registerModel({ initial: family.initial, nullIsZero: false }),
    );
    const widened = found(1, 2, Infinity);
    expect(widened.type, `seed ${i}`).toBe(expected ? 'survived' : 'died');
    if (widened.type === 'died') expect(widened.cut, `seed ${i}`).toBe(false);
    counts[expected ? 'valid' : 'invalid']++;
    if (expected && found(1).type === 'died') counts.mended++;
  }
  expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(500);
  expect(counts.mended).toBeGreaterThan(10);
});
