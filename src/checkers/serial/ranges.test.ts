/** Tests that a mask hides only the variation that the serial runs have shown. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Json } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { Verdict } from '../verdict.ts';
import { checkSerial } from './check-serial.ts';
import { addNoise, HistoryBuilder, type Observe } from './executions.case.ts';
import { listExecutions } from './serial-events.ts';

const SEQUENCES = ['', 'a', 'a a'];

/** Each is the lifetime that a crash leaves instead of the usual one. */
const DIFFERENCES: Record<string, (usual: number) => Json> = {
  negative: () => -1,
  word: () => 'never',
  missing: () => null,
};
const OUTLIERS: Record<string, (usual: number) => Json> = {
  zero: () => 0,
  halved: (usual) => usual / 2,
  doubled: (usual) => 2 * usual,
};

/** None of these says anything about the calls. */
const WIDE: Record<string, (source: Random, key: number) => Json> = {
  signed: (source) => source.between(-1e6, 1e6),
  magnitude: (source) => 10 ** (source.below(6000) / 1000),
  sentinel: (source) => (source.chance(1, 5) ? -1 : source.below(1e6)),
  mixed: (source) => source.pick([`x${source.below(1e6)}`, source.below(1e6)]),
  falling: (_, key) => 8 - key,
};

const SHAPES: Record<string, (value: Json) => Json> = {
  member: (value) => value,
  text: (value) => (typeof value === 'number' ? String(value) : value),
  rows: (value) => [{ ttl: value }, { ttl: 7 }],
};

const pick = <T>(table: Record<string, T>) => fc.constantFrom(...Object.values(table));
const isPlainPass = (verdict: Verdict): boolean => verdict.valid === true && !verdict.weak;

const withCount =
  (observe: Observe): Observe =>
  (execution) => ({
    n: execution.calls.length,
    value: execution.calls[0] ? observe(execution) : null,
  });

/** As in a run, a suspect gets two replays and further serial runs. */
function compare(serial: Observe, crashed: Observe, ignore: string[] = []): Verdict {
  const builder = new HistoryBuilder({ atomic: { ignore }, pairs: [['a', 'a']] });
  builder.addSerial(withCount(serial), SEQUENCES);
  builder.addExperiment('a a', withCount(serial), 0);
  builder.addExperiment('a?', withCount(crashed));
  builder.addSerial(withCount(serial), SEQUENCES);
  return checkSerial(builder.history)!;
}

test('another sign or type is a difference, a distant value weakens the pass, and the fix passes', async () => {
  const property = fc.property(
    pick(DIFFERENCES),
    pick(OUTLIERS),
    pick(SHAPES),
    fc.constantFrom(600, 3600, 3_600_000),
    fc.nat(),
    (difference, outlier, shape, lifetime, seed) => {
      const source = random(seed);
      const observe =
        (damage: (usual: number) => Json = (usual) => usual): Observe =>
        (execution) =>
          addNoise(
            shape(damage(lifetime - execution.key - source.below(20) / 32)),
            execution,
            source,
          );
      expect(compare(observe(), observe(difference)).valid).toBe(false);
      expect(compare(observe(), observe(outlier))).toMatchObject({ valid: true, weak: true });
      expect(isPlainPass(compare(observe(), observe()))).toBe(true);
    },
  );
  await fc.assert(property, { numRuns: cases(12) });
});

test('a value that varies widely is not reported', async () => {
  const property = fc.property(pick(WIDE), pick(SHAPES), fc.nat(), (draw, shape, seed) => {
    const source = random(seed);
    const observe: Observe = ({ key }) => shape(draw(source, key));
    expect(compare(observe, observe).valid).not.toBe(false);
  });
  await fc.assert(property, { numRuns: cases(200) });
});

const lifetime: Observe = ({ key }) => 3_595_000 - key;

test('a weak pass shows both values, and ignoring the path makes it plain', () => {
  expect(compare(lifetime, () => 60_000)).toMatchObject({
    weakReason:
      'interrupted a left a masked value far from those of the serial runs: state.value is 60000. If the call runs undisturbed, ' +
      "it is about 3594999 (if that is correct, set atomic: { ignore: ['state.value'] })",
  });
  expect(isPlainPass(compare(lifetime, () => 60_000, ['state.value']))).toBe(true);
});

test('another sign only weakens the pass unless every replay has it', () => {
  const builder = new HistoryBuilder({ atomic: {}, pairs: [['a', 'a']] });
  builder.addSerial(withCount(lifetime), SEQUENCES);
  builder.addExperiment(
    'a a',
    withCount((run) => (run.key === 7 ? lifetime(run) : -1)),
    3,
  );
  builder.addSerial(withCount(lifetime), SEQUENCES);
  expect(checkSerial(builder.history)).toMatchObject({ valid: true, weak: true });
});

test('another sign only weakens the pass if the lifetime is short enough to have ended', () => {
  const builder = new HistoryBuilder({ atomic: {}, pairs: [['a', 'a']] });
  const short = withCount(({ key }) => 25_000 - key);
  builder.addSerial(short, SEQUENCES);
  builder.addExperiment(
    'a a',
    withCount(() => -2),
  );
  builder.addSerial(short, SEQUENCES);
  expect(checkSerial(builder.history)?.valid).toBe(false);
  builder.record({ ...listExecutions(builder.history).at(-1)!, state: { n: 2, value: 15_000 } });
  expect(checkSerial(builder.history)).toMatchObject({ valid: true, weak: true });
});

test('an id that grows during the run does not weaken the pass', () => {
  const builder = new HistoryBuilder({ pairs: [['a', 'a']] });
  const id = withCount(({ key }) => 100 + 2 * key);
  builder.addSerial(id, SEQUENCES);
  for (let i = 0; i < 100; i++) builder.addExperiment('a a', id, 0);
  expect(isPlainPass(checkSerial(builder.history)!)).toBe(true);
});
