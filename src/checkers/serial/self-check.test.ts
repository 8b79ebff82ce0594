import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Json } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { Verdict } from '../verdict.ts';
import { checkSerial } from './check-serial.ts';
import { EPOCH_MS, HistoryBuilder, type Observe } from './executions.case.ts';
import { type Execution, listExecutions } from './serial-events.ts';

const DAY_MS = 86_400_000;
const toIso = (ms: number): string => new Date(ms).toISOString();
const toSeconds = (ms: number): number => Math.floor(ms / 1000);

/** Each represents the number of updates that have been applied. */
const VALUES = {
  count: (n) => n,
  decimal: (n) => (100 - 0.25 * n).toFixed(2),
  word: (n) => ['new', 'paid', 'shipped'][n]!,
  quota: (n) => toSeconds(EPOCH_MS) + 1e7 - n,
  largeId: (n) => `${EPOCH_MS + 200 * DAY_MS}00000${n}`,
  deadline: (n) => toIso(EPOCH_MS + DAY_MS + 1234 + 1000 * n),
  httpDeadline: (n) => new Date(EPOCH_MS + DAY_MS * (n + 1)).toUTCString(),
  expiry: (n, { epochMs }) => toIso(epochMs + 30 * DAY_MS * n),
  expiryInSeconds: (n, { epochMs }) => toSeconds(epochMs) + 3600 * n,
  lease: (n, { epochMs }) => epochMs + 60_000 * n,
  hash: (n) => String(n).padEnd(40, 'c'),
} satisfies Record<string, (n: number, execution: Execution) => Json>;

/** None of these says anything about the updates. */
const NOISE = {
  none: () => null,
  serialId: ({ key }) => 400 + key,
  token: (_, source) => `tok_${source.below(1e9).toString(36)}7`,
  uuid: (_, source) => `${1e7 + source.below(9e7)}-0000-4000-8000-00000000abcd`,
  time: ({ epochMs }, source) => toIso(epochMs - source.below(50)),
  timeInSeconds: ({ epochMs }) => toSeconds(epochMs),
  sqlTime: ({ epochMs }) => toIso(epochMs).slice(0, 19).replace('T', ' '),
} satisfies Record<string, (execution: Execution, source: Random) => Json>;

const SHAPES = {
  object: (value, noise) => ({ value, noise }),
  tuple: (value, noise) => [value, noise],
  unordered: (value, noise, _, source) => source.shuffle([value, noise]),
  rows: (value, noise) => [
    [noise, value],
    [noise, 'other'],
  ],
  pairs: (value, noise) => [
    { name: 'value', value },
    { name: 'noise', value: noise },
  ],
  map: (value, noise, { key }) => ({ [1000 + key]: value, [5000 + key]: noise }),
  suffixedRows: (value, noise, { name }) => [
    { name: `${name}1`, value },
    { name: `${name}2`, noise },
  ],
  suffixedMembers: (value, noise, { name }) => ({ [`${name}1`]: value, [`${name}2`]: noise }),
  allKeys: (value, noise, { name, key }) => [
    { name, value, noise },
    ...Array.from({ length: key + 12 }, (_, i) => ({ name: `run-x1-${i}`, value: i })).toSpliced(
      key,
      1,
    ),
  ],
  allSuffixedKeys: (value, _, { name }) => [
    { name: `${name}1`, value },
    { name: 'run-x1-p11', value: 0 },
  ],
} satisfies Record<
  string,
  (value: Json, noise: Json, execution: Execution, source: Random) => Json
>;

const pick = <T extends object>(table: T) =>
  fc.constantFrom(...(Object.keys(table) as (keyof T)[]));

interface Application {
  readonly value: keyof typeof VALUES;
  /** The first layer is the innermost. */
  readonly layers: readonly (readonly [keyof typeof SHAPES, keyof typeof NOISE])[];
  /** Whether the state also has a count that is always correct. */
  readonly hasCount: boolean;
  readonly seed: number;
}

const applications = fc.record({
  value: pick(VALUES),
  layers: fc.array(fc.tuple(pick(SHAPES), pick(NOISE)), { maxLength: 2 }),
  hasCount: fc.boolean(),
  seed: fc.nat(),
});

/** Like a real run, this starts with consecutive serial runs, and repeats them after the replays. */
function compare(serial: Observe, race: Observe, isConfirmed = true): Verdict {
  const builder = new HistoryBuilder({ atomic: {}, pairs: [['a', 'a']] });
  builder.addSerial(serial, ['', 'a']);
  builder.addSerial(serial, ['a a']);
  builder.addExperiment('a a', race, isConfirmed ? 2 : 0);
  if (isConfirmed) builder.addSerial(serial, ['a a']);
  return checkSerial(builder.history)!;
}

function run({ value, layers, hasCount, seed }: Application, lost: number): Verdict {
  const source = random(seed);
  const observe =
    (missing: number): Observe =>
    (execution) => {
      const count = execution.calls.length;
      const data = layers.reduce<Json>(
        (inner, [shape, noise]) =>
          SHAPES[shape](inner, NOISE[noise](execution, source), execution, source),
        VALUES[value](count - missing, execution),
      );
      return hasCount ? { data, count } : data;
    };
  return compare(observe(0), observe(lost));
}

const isPlainPass = (verdict: Verdict): boolean => verdict.valid === true && !verdict.weak;

test('no application with a lost update gets a plain pass, and no corrected one a report', async () => {
  const property = fc.property(applications, (application) => {
    expect(isPlainPass(run(application, 1))).toBe(false);
    const { comparison } = run(application, 0);
    expect(comparison?.subjects).toMatchObject([
      { status: expect.stringMatching(/serial|inconclusive/) },
    ]);
  });
  await fc.assert(property, { numRuns: cases(160) });
});

test.each<[Application['value'], keyof typeof SHAPES, string]>([
  ['count', 'tuple', 'state.data[] lacks 2. In either serial order, it has 2.'],
  ['count', 'rows', 'state.data[][] lacks 2. In either serial order, it has 2.'],
  ['count', 'suffixedRows', 'state.data[].value is 1. In either serial order, it is 2.'],
  ['quota', 'object', 'state.data.value is 1799999999. In either serial order, it is 1799999998.'],
  [
    'expiry',
    'object',
    'state.data.value is 30 days ahead. In either serial order, it is 60 days ahead.',
  ],
  ['hash', 'object', 'state.data.value is 1cc'],
])('a lost update of a %s in a %s is invalid, and its fix a plain pass', (value, shape, text) => {
  const application = { value, layers: [[shape, 'serialId']], hasCount: true, seed: 1 } as const;
  expect(run(application, 1)).toMatchObject({
    anomalies: [{ why: expect.stringContaining(text) }],
  });
  expect(isPlainPass(run(application, 0))).toBe(true);
});

test.each(Object.values(NOISE))(
  'noise does not weaken a pass, even without later serial runs',
  (noise) => {
    const source = random(1);
    const observe: Observe = (execution) => {
      const { length } = execution.calls;
      return { length, updated: length > 0 ? noise(execution, source) : null };
    };
    expect(isPlainPass(compare(observe, observe))).toBe(true);
    expect(isPlainPass(compare(observe, observe, false))).toBe(true);
  },
);

test('serial runs that all read the clock in the same second cause no report', () => {
  const observe: Observe = ({ calls, key }) => ({
    n: calls.length,
    updated: toSeconds(EPOCH_MS) + Number(key > 5),
  });
  expect(isPlainPass(compare(observe, observe))).toBe(true);
  expect(isPlainPass(compare(observe, observe, false))).toBe(true);
});

test('a short extension of a lease makes a pass weak, but its renewal does not', () => {
  const check = (getLifetimeMs: (calls: number) => number): Verdict => {
    // Each key is observed between one and three seconds after its first call.
    const getAgeMs = (key: number): number => 1000 * (1 + (key % 3));
    const observe: Observe = ({ calls: { length }, key, epochMs }) => ({
      length,
      until: length > 0 ? epochMs - getAgeMs(key) + getLifetimeMs(length) : null,
    });
    const builder = new HistoryBuilder({ atomic: {}, pairs: [['a', 'a']] });
    builder.addSerial(observe, ['', 'a', 'a a']);
    builder.addExperiment('a a', observe, 0);
    const { history } = builder;
    const events = listExecutions(history).map(({ key }, index) => {
      const time = -1e6 * getAgeMs(key);
      return { index, process: 0, type: 'invoke', f: 'a', key, value: null, time } as const;
    });
    return checkSerial({ ...history, events })!;
  };
  expect(check((calls) => 10_000 * calls)).toMatchObject({
    weakReason: expect.stringContaining('the calls change state.until'),
  });
  expect(isPlainPass(check(() => 10_000))).toBe(true);
});

test('a change inside a varying text makes a pass weak, or unknown if nothing else changes', () => {
  const text: Observe = ({ calls, key }) => JSON.stringify({ n: calls.length, receipt: 400 + key });
  const withCount: Observe = (execution) => ({ text: text(execution), n: execution.calls.length });
  expect(compare(withCount, withCount)).toMatchObject({
    valid: true,
    weakReason: expect.stringContaining('the calls change state.text, which is masked'),
  });
  const alone: Observe = (execution) =>
    execution.calls.length > 0 ? { text: text(execution) } : null;
  expect(compare(alone, alone)).toMatchObject({
    reason: 'nothing-to-check',
    why: expect.stringContaining('state.text'),
  });
});
