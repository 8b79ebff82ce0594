import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Json } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { diffStates } from './diff-states.ts';
import { addNoise, createExecution, type Observe } from './executions.case.ts';
import { listGenerated } from './generated-values.ts';
import { Normalizer } from './normalizer.ts';

/** Learns from two runs, and returns the paths at which a third one differs from them. */
function compare(serial: Observe, other: Observe, ignore?: string[]): string[] {
  const normalizer = new Normalizer(ignore);
  const first = createExecution(1, 'a b', serial);
  normalizer.learn(first, createExecution(2, 'a b', serial));
  const state = normalizer.normalize(createExecution(12, 'a b', other));
  return diffStates(state, normalizer.normalize(first)).map(({ path }) => path);
}

const json = fc.jsonValue({ maxDepth: 3 }) as fc.Arbitrary<Json>;

test('random ids, times, orders and other keys never make equal states differ', async () => {
  const property = fc.property(json, fc.nat(), (state, seed) => {
    const source = random(seed);
    const observe: Observe = (execution) => addNoise(state, execution, source);
    expect(compare(observe, observe)).toEqual([]);
  });
  await fc.assert(property, { numRuns: cases(80) });
});

test('noise never hides a changed value or a duplicated element', async () => {
  const scalar = fc.oneof(fc.nat(1000), fc.boolean(), fc.constantFrom(null, 'open', 'closed'));
  const values = fc.uniqueArray(scalar, { minLength: 2, maxLength: 2 });
  const property = fc.property(values, fc.nat(), ([before = 0, after = 0], seed) => {
    const source = random(seed);
    const observe =
      (...rows: Json[]): Observe =>
      (execution) =>
        addNoise(
          rows.map((value) => ({ id: execution.key, value })),
          execution,
          source,
        );
    expect(compare(observe(before), observe(after))).toEqual(['state.data[].value']);
    expect(compare(observe(before), observe(before, before))).toEqual(['state.data']);
  });
  await fc.assert(property, { numRuns: cases(40) });
});

test('arbitrary states can be learned from, and each still equals itself', async () => {
  const property = fc.property(json, json, (a, b) => {
    expect(
      compare(
        ({ key }) => (key === 1 ? a : b),
        () => a,
      ),
    ).toEqual([]);
  });
  await fc.assert(property, { numRuns: cases(300) });
});

test.each<[string, Observe, Observe]>([
  ['the id of another call', ({ calls }) => calls[0]!.id, ({ calls }) => calls[1]!.id],
  [
    'another prepared id',
    ({ prepared }) => prepared['prepared.owner']!,
    ({ prepared }) => prepared['prepared.guest']!,
  ],
  ['another appointment', () => '2030-05-01T10:00:00Z', () => '2030-05-01T11:30:00Z'],
  ['null at a noisy path', ({ key }) => key, () => null],
  ['another word at a noisy path', ({ key }) => [key, 'open'], ({ key }) => [key, 'closed']],
  ['a value under a generated name', ({ key }) => ({ [key]: 1 }), ({ key }) => ({ [key]: 2 })],
  ['its own element of a global list', ({ name }) => ['run-x1-0', name], () => ['run-x1-0']],
])('%s is a difference', (_, serial, other) => {
  expect(compare(serial, other)).toHaveLength(1);
});

test('an ignored path may differ or be absent', () => {
  const serial = (): Json => ({ a: [{ tries: 1, n: 1 }], b: [{}] });
  const other = (): Json => ({ a: [{ tries: 2, n: 2 }], b: [{ tries: { x: 1 } }] });
  expect(compare(serial, other, ['state.*[].tries'])).toEqual(['state.a[].n']);
});

test('a generated name stays masked when its key is observed again', () => {
  const normalizer = new Normalizer();
  const first = createExecution(1, 'a', () => 'brave-otter');
  const second = createExecution(2, 'a', () => 'calm-heron');
  normalizer.learn(first, second);
  normalizer.learn(first, { ...first });
  expect(normalizer.normalize(first)).toEqual(normalizer.normalize(second));
});

test('an ignored path may lead through generated member names', () => {
  const observe =
    (n: number): Observe =>
    ({ key }) => ({ [key]: { tries: n, n } });
  expect(compare(observe(1), observe(2), ['state.*.tries'])).toEqual(['state[].value.n']);
});

test('the offset of a timestamp agrees with Date in every format', async () => {
  const property = fc.property(fc.integer({ min: 0, max: 5e9 }), (seconds) => {
    const date = new Date(60_000 * Math.floor(seconds / 60) + 7000);
    const iso = date.toISOString();
    const zoned = ['+05:30', '-08:00'].map((zone) => iso.replace('Z', zone));
    for (const text of [iso, date.toUTCString(), ...zoned])
      expect(listGenerated(text, 1)).toMatchObject([{ offsetMs: Date.parse(text) - 1 }]);
  });
  await fc.assert(property, { numRuns: cases(200) });
});
