import { expect, test } from 'vitest';
import { random } from '../base/random.ts';
import { NameSet } from './name-set.ts';

test('behaves like a plain set', () => {
  for (let i = 0; i < 50; i++) {
    const r = random(`name-set/${i}`);
    const names = new NameSet();
    const reference = new Set<string>();
    for (let step = 0; step < 30; step++) {
      const name = r.pick(['', 'read', 'write', 'cas', 'txn']);
      if (r.chance(1, 4)) for (const set of [names, reference]) set.add(name);
      else expect(names.has(name)).toBe(reference.has(name));
    }
    expect([...names]).toEqual([...reference]);
  }
});
