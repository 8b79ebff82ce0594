import { expect, test } from 'vitest';
import type { Value } from '../base/operation.ts';
import { type Random, random } from '../base/random.ts';
import { valueId } from './calls.ts';
import { NONE, ValueIndex, hasDistinctKeys, isSameValue } from './value-index.ts';

const SPECIAL: readonly Value[] = [
  null,
  NaN,
  -0,
  0.5,
  2 ** 31,
  2 ** 53,
  '',
  '1',
  'null',
  { b64: '' },
];

function randomValue(r: Random): Value {
  if (r.chance(1, 4)) return Array.from({ length: r.below(3) }, () => randomValue(r));
  return r.chance(1, 2) ? r.pick(SPECIAL) : (r.below(200) - 100) << r.pick([0, 20]);
}

test('assigns the same IDs as a map keyed by scope and valueId, also after it is cleared', () => {
  const r = random('value-index');
  const index = new ValueIndex();
  for (let round = 0; round < 2; round++, index.clear()) {
    const reference = new Map<string, number>();
    for (let i = 0; i < 1500; i++) {
      const value = randomValue(r);
      const scope = r.below(3);
      const name = `${scope} ${valueId(value)}`;
      const id = reference.get(name) ?? reference.size;
      expect(index.find(value, scope)).toBe(reference.get(name) ?? NONE);
      expect(index.add(value, scope)).toBe(id);
      expect(`${index.scopeAt(id)} ${valueId(index.valueAt(id))}`).toBe(name);
      reference.set(name, id);
    }
  }
});

test('compares values as valueId does', () => {
  const r = random('same-value');
  for (let i = 0; i < 2000; i++) {
    const a = randomValue(r);
    const b = randomValue(r);
    const isSame = valueId(a) === valueId(b);
    expect([isSameValue(a, b), hasDistinctKeys([a, b], (each) => each)]).toEqual([isSame, !isSame]);
  }
});
