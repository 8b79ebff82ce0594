import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { toCanonical } from '../codec/canonical.ts';
import type { Config } from './machine.ts';
import { loadPlain } from './saved-state.ts';

test('loads a state that an earlier version saved in a trace', () => {
  const source = random(1);
  const bytes = toCanonical({
    chance: source.state(),
    fillTo: 3,
    tops: new Map([[1, 2]]),
    wish: null,
  });
  const { random: resumed, ...state } = loadPlain(bytes, {} as Config);
  expect(resumed?.next()).toBe(source.next());
  expect(state).toEqual({
    config: {},
    fillThrough: 3,
    highestAccepted: new Map([[1, 2]]),
    pendingChange: null,
  });
});
