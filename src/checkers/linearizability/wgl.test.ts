import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { callsByKey } from '../pair-calls.ts';
import { parseEvents } from '../history.case.ts';
import { registerModel } from '../models/register.ts';
import { randomEvents, registerFamily } from '../random-history.case.ts';
import { DoneSet } from './done-set.ts';
import { verifyLinearization } from './verify.ts';
import { type SearchPosition, defaultSteps, checkWgl } from './wgl.ts';

const model = registerModel({ initial: null, nullIsZero: false });
const calls = (text: string) => callsByKey(parseEvents(text))[0]?.calls ?? [];

test('reports the first return that no order can pass', () => {
  const history = calls(`
    0 invoke write 1
    0 ok write 1
    1 invoke read
    1 ok read 2
    0 invoke read
    0 ok read 3`);
  expect(checkWgl(history, model)).toEqual({
    type: 'invalid',
    conflict: { kind: 'exhausted', op: 1 },
  });
});

test('stops at its limits and reports its position', () => {
  const history = calls(`
    0 invoke write 1
    1 invoke write 2
    2 invoke write 3
    3 invoke read
    3 ok read 9`);
  expect(checkWgl(history, model, { steps: 5 })).toEqual({
    type: 'undecided',
    reason: 'budget',
    at: 3,
    width: 4,
  });
  expect(checkWgl(history, model, { bytes: 60 })).toMatchObject({ reason: 'memory' });
  expect(checkWgl(history, model, { steps: 0 })).toMatchObject({ reason: 'budget', at: 3 });
  expect(defaultSteps(1000)).toBe(1_040_000);
});

test('avoids state explosion by treating indeterminate writes of one value as interchangeable', () => {
  const lost = Array.from({ length: 40 }, (_, p) => `${p} invoke write 7`).join('\n');
  const history = calls(`${lost}\n90 invoke read\n90 ok read 9`);
  expect(checkWgl(history, model, { steps: 2000 }).type).toBe('invalid');
});

test('reports its progress', () => {
  const many = Array.from({ length: 20 }, (_, p) => `${p} invoke write ${p}`).join('\n');
  const reports: SearchPosition[] = [];
  const history = calls(`${many}\n90 invoke read\n90 ok read 99`);
  checkWgl(history, model, { steps: 200_000 }, false, (reached) => reports.push(reached));
  expect(reports).toHaveLength(3);
  expect(reports[0]).toEqual({ at: 20, width: 21 });
});

test('checks longer histories and returns a linearization', () => {
  for (let i = 0; i < 20; i++) {
    const shape = { operationsMin: 300, operationsMax: 400, processesMax: 4, sound: true };
    const history = callsByKey(randomEvents(random(i), registerFamily(4), shape))[0]?.calls ?? [];
    const result = checkWgl(history, model, {}, true);
    if (result.type !== 'valid') throw new Error(result.type);
    expect(verifyLinearization(history, result.order, model)).toBeUndefined();
  }
});

test('encodes two sets identically if and only if they are equal', () => {
  const r = random('done-set');
  const texts = new Map<string, string>();
  const set = new DoneSet(40);
  const members = new Set<number>();
  for (let i = 0; i < 20_000; i++) {
    const x = r.below(r.chance(1, 2) ? 8 : 40);
    if (members.has(x)) {
      set.delete(x);
      members.delete(x);
    } else {
      set.add(x);
      members.add(x);
    }
    expect(set.has(x)).toBe(members.has(x));
    const plain = [...members].toSorted((a, b) => a - b).join();
    expect(texts.get(set.text()) ?? plain).toBe(plain);
    texts.set(set.text(), plain);
  }
  expect(new Set(texts.values()).size).toBe(texts.size);
});
