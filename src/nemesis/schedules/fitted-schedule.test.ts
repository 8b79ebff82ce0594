import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { Fault } from '../fault.ts';
import { buildFittedSchedule, buildSweepSchedule, type FittedOptions } from './fitted-schedule.ts';
import { parseNemesis } from '../nemesis.ts';

const CHOICES = parseNemesis(['partition:[one,restart],pause:one,kill:[one,all],disk,power:all']);
const OPTIONS = {
  durationNs: 30e9,
  failoverNs: 3e9,
  intervalNs: undefined,
  real: true,
  triggers: ['compact'],
};

function schedules(options: Pick<FittedOptions, 'durable' | 'external'>): Fault[][] {
  return Array.from({ length: cases(200) }, (_, seed) =>
    buildFittedSchedule(random(seed), CHOICES, ['n1', 'n2', 'n3'], { ...OPTIONS, ...options }),
  );
}

const endNs = ({ atNs, forNs }: Fault) => atNs + forNs;
const overlaps = (faults: readonly Fault[]) =>
  faults.flatMap((a, i) =>
    faults.filter((b, j) => i < j && b.atNs < endNs(a)).map((b) => [a, b] as const),
  );

test('faults end within the run, and overlap only across sequences', () => {
  const all = schedules({ durable: true, external: false });
  expect(all.flat().filter((fault) => fault.forNs <= 0 || endNs(fault) > 30e9)).toEqual([]);
  expect(all.flatMap(overlaps).filter(([a, b]) => a.sequence === b.sequence)).toEqual([]);
  expect(all.flatMap(overlaps).length).toBeGreaterThan(all.length);
  expect(new Set(all.flat().map(({ after }) => after))).toEqual(new Set([undefined, 'compact']));
});

test("a third-party system's pauses and partitions outlast its failover", () => {
  const faults = schedules({ durable: true, external: true })
    .flat()
    .filter((fault) => ['pause', 'partition'].includes(fault.kind) && endNs(fault) < 30e9);
  expect(faults.length).toBeGreaterThan(100);
  expect(faults.filter(({ forNs }) => forNs < 3e9)).toEqual([]);
});

test("faults never overlap on a third-party system's disks, or at all if it is not durable", () => {
  const usesDisk = ({ kind }: Fault) => kind === 'disk' || kind === 'power';
  const pairs = schedules({ durable: true, external: true }).flatMap(overlaps);
  expect(pairs.length).toBeGreaterThan(100);
  expect(pairs.filter((pair) => pair.every(usesDisk))).toEqual([]);
  expect(schedules({ durable: false, external: true }).flatMap(overlaps)).toEqual([]);
});

test('kills spare a copy of the data only if it is in memory', () => {
  const survivors = (durable: boolean) =>
    new Set(
      schedules({ durable, external: false })
        .flat()
        .flatMap(({ kind, shape, params }) =>
          kind === 'kill' && shape === 'one' ? params['survivors'] : [],
        ),
    );
  expect([survivors(true), survivors(false)]).toEqual([new Set([0]), new Set([1])]);
});

test('some runs lose messages from start to end, if that fault is among the choices', () => {
  const isSteady = ({ atNs, forNs }: Fault) => atNs === 0 && forNs === 30e9;
  const options = { ...OPTIONS, durable: true, external: false };
  const steady = Array.from({ length: 100 }, (_, seed) =>
    buildFittedSchedule(
      random(seed),
      parseNemesis(['kill:one,messages:lose']),
      ['n1', 'n2', 'n3'],
      options,
    ),
  ).flatMap((faults) => faults.filter(isSteady));
  expect(steady.length).toBeGreaterThan(45);
  expect(steady.length).toBeLessThan(85);
  expect(new Set(steady.map(({ shape, links }) => `${shape} ${links.length}`))).toEqual(
    new Set(['lose 6']),
  );
  expect(schedules(options).flat().filter(isSteady)).toEqual([]);
});

test.each([
  [{ durable: true, external: true, durationNs: 12e9 }],
  [{ durable: true, external: false, durationNs: 3e9 }],
  [{ durable: false, external: true, durationNs: 90e9 }],
  [
    {
      durable: false,
      external: false,
      real: false,
      messageTypes: { requests: ['PUT'], recovery: [] },
    },
  ],
])('every named kind is injected with %j', (options) => {
  for (const faults of schedules(options))
    expect(faults.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(CHOICES.map(({ kind }) => kind)),
    );
});

function simulatedSchedules(nemesis: string, options: Partial<FittedOptions> = {}): Fault[][] {
  const messageTypes = { requests: ['PUT'], recovery: ['VOTE'] };
  return Array.from({ length: cases(100) }, (_, seed) =>
    buildFittedSchedule(random(seed), parseNemesis([nemesis]), ['n1', 'n2', 'n3'], {
      ...OPTIONS,
      durable: false,
      external: false,
      real: false,
      messageTypes,
      ...options,
    }),
  );
}

test('the faults of a simulated chain wait for one type of message, and its kills spare a copy of the data', () => {
  const all = simulatedSchedules('partition:one,pause:one,kill:one');
  const chains = all.map((faults) => faults.filter(({ onMessage }) => onMessage !== undefined));
  const types = chains.map((faults) => [
    ...new Set(faults.map(({ onMessage }) => onMessage?.type)),
  ]);
  expect(new Set(types.map(String))).toEqual(new Set(['', 'PUT', 'VOTE']));
  const kills = chains.flat().filter(({ kind }) => kind === 'kill');
  expect(new Set(kills.map(({ params }) => params['survivors']))).toEqual(new Set([1]));
  expect(all.flat().filter((fault) => fault.forNs <= 0 || endNs(fault) > 30e9)).toEqual([]);
});

test.each(['pause:one', 'partition:bridge', 'kill:one', 'messages:lose', 'messages:repeat'])(
  'a simulated schedule that is restricted to %s has no other fault',
  (shape) => {
    const faults = simulatedSchedules(shape).flat();
    expect(new Set(faults.map((fault) => `${fault.kind}:${fault.shape}`))).toEqual(
      new Set([shape]),
    );
  },
);

test('an interval that the user chose rules out chains', () => {
  const faults = simulatedSchedules('pause:one', { intervalNs: 1e9 }).flat();
  expect(faults.filter(({ onMessage }) => onMessage !== undefined)).toEqual([]);
});

test('a sweep uses every shape before it repeats one, and its faults never overlap', () => {
  const count = CHOICES.flatMap(({ shapes }) => shapes).length;
  const options = { ...OPTIONS, durationNs: 300e9, durable: true, external: true };
  for (let seed = 0; seed < cases(50); seed++) {
    const faults = buildSweepSchedule(random(seed), CHOICES, ['n1', 'n2', 'n3'], options);
    const names = faults.map(({ kind, shape }) => `${kind}:${shape}`);
    for (const from of [0, count])
      expect(new Set(names.slice(from, from + count)).size).toBe(count);
    expect(overlaps(faults)).toEqual([]);
  }
});
