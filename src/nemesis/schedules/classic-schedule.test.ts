import { describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { type Fault, FAULT_KINDS, scheduleEndNs } from '../fault.ts';
import type { FaultSupport } from '../support.ts';
import { buildSchedule } from './classic-schedule.case.ts';
import { formatFault, formatSchedule } from '../fault-text.ts';
import { parseNemesis } from '../nemesis.ts';
import { findViolation } from '../constraints.ts';
import { shapeNames } from '../kinds.ts';
import { cases } from '../../base/cases.case.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const DEFAULT = { durationNs: undefined, intervalNs: undefined };
const capabilities: FaultSupport = {
  ...(Object.fromEntries(FAULT_KINDS.map((kind) => [kind, true])) as FaultSupport),
  loss: 'TCP has no packets here',
  clock: 'not yet',
  disk: 'not yet',
  member: 'not yet',
};

const getFaults = (seed: number, nemesis: string): readonly Fault[] =>
  buildSchedule(random(seed), parseNemesis([nemesis]), NODES, capabilities, DEFAULT).faults;

describe('the classic schedule', () => {
  test('has 6 to 10 slots of 0.3 to 1.2 s or 3 s over about 12 s', () => {
    for (let seed = 0; seed < cases(200); seed++) {
      const faults = getFaults(seed, 'partition');
      expect(faults.length).toBeGreaterThanOrEqual(6);
      expect(faults.length).toBeLessThanOrEqual(10);
      const endS = scheduleEndNs(faults) / 1e9;
      expect(endS).toBeGreaterThan(6);
      expect(endS).toBeLessThan(22);
      for (const fault of faults) expect(fault.forNs).toBeGreaterThanOrEqual(0.24e9);
    }
    const ends = Array.from({ length: 200 }, (_, seed) => scheduleEndNs(getFaults(seed, 'pause')));
    const mean = ends.reduce((a, b) => a + b, 0) / ends.length / 1e9;
    expect(mean).toBeGreaterThan(10.5);
    expect(mean).toBeLessThan(13.5);
  });

  test('includes every requested kind', () => {
    for (let seed = 0; seed < cases(100); seed++) {
      const kinds = new Set(
        getFaults(seed, 'partition,pause,disconnect,messages').map((f) => f.kind),
      );
      expect(kinds.size).toBe(4);
    }
  });
});

test('gives every kind a slot without a pause, and includes a partition that cuts link control', () => {
  for (let seed = 0; seed < cases(200); seed++) {
    const faults = getFaults(seed, 'partition,pause,disconnect,messages');
    const pauses = faults.filter(({ kind }) => kind === 'pause');
    const undisturbed = faults.filter(
      (fault) =>
        !pauses.some((p) => fault.atNs < p.atNs + p.forNs && p.atNs < fault.atNs + fault.forNs),
    );
    const kinds = new Set(undisturbed.map(({ kind }) => kind));
    expect(kinds).toEqual(new Set(['partition', 'disconnect', 'messages']));
    expect(undisturbed.some((f) => f.kind === 'partition' && f.shape !== 'one-way')).toBe(true);
  }
});

test('gives every kind a slot in which kills leave some of its nodes alive', () => {
  for (let seed = 0; seed < cases(200); seed++) {
    const faults = getFaults(seed, 'partition,kill,disconnect,messages');
    const kills = faults.filter(({ kind }) => kind === 'kill');
    expect(kills.length).toBeGreaterThan(0);
    const affected = (fault: Fault): boolean => {
      const meanwhile = kills.filter(
        (k) => fault.atNs < k.atNs + k.forNs && k.atNs < fault.atNs + fault.forNs,
      );
      // A rolling kill takes down one node at a time.
      const dead = meanwhile.flatMap(({ shape, nodes }) => (shape === 'rolling' ? [] : nodes));
      return (
        fault.nodes === 'leader' ||
        fault.links.some((link) => !link.some((end) => dead.includes(end)))
      );
    };
    const kinds = new Set(faults.filter(affected).map(({ kind }) => kind));
    expect([...kinds].toSorted(), `seed ${seed}`).toEqual(['disconnect', 'messages', 'partition']);
  }
});

test('includes a disk fault that needs no view change if disk faults are requested', () => {
  for (let seed = 0; seed < cases(100); seed++) {
    const mix = parseNemesis(['partition,disk,messages']);
    const { faults } = buildSchedule(
      random(seed),
      mix,
      NODES,
      { ...capabilities, disk: true },
      DEFAULT,
    );
    const disks = faults.filter(({ kind }) => kind === 'disk');
    expect(
      disks.some(({ params }) => params['atOnce'] === 1),
      `seed ${seed}`,
    ).toBe(true);
  }
});

test('is determined by the seed', () => {
  expect(getFaults(7, 'partition,pause')).toEqual(getFaults(7, 'partition,pause'));
  expect(getFaults(8, 'partition,pause')).not.toEqual(getFaults(7, 'partition,pause'));
});

test('does not move the other faults when a kind is omitted', () => {
  const bare = ({ id: _, ...fault }: Fault): string => JSON.stringify(fault);
  for (let seed = 0; seed < cases(100); seed++) {
    const all = getFaults(seed, 'partition,pause,disconnect,messages');
    const fewer = new Set(getFaults(seed, 'partition,disconnect,messages').map(bare));
    for (const fault of all.filter(({ kind }) => kind !== 'pause')) {
      expect(fewer).toContain(bare(fault));
    }
  }
});

test('respects the time limit and the interval', () => {
  const options = { durationNs: 60e9, intervalNs: 4e9 };
  const { faults } = buildSchedule(
    random(1),
    parseNemesis(['partition']),
    NODES,
    capabilities,
    options,
  );
  expect(scheduleEndNs(faults)).toBeLessThanOrEqual(60e9);
  expect(faults.length).toBeGreaterThan(6);
  expect(faults.length).toBeLessThan(20);
});

test('reports the unsupported shapes of a kind that is otherwise supported', () => {
  const NO = 'the kernel has no sch_netem';
  const some: FaultSupport = { ...capabilities, 'link:reorder': NO, 'link:corrupt': NO };
  const created = (mix: string) =>
    buildSchedule(random(1), parseNemesis([mix]), NODES, some, DEFAULT);
  expect(created('link').skipped).toEqual([
    { kind: 'link', reason: `reorder, corrupt not supported: ${NO}` },
  ]);
  expect(created('link:[delay,rate]').skipped).toEqual([]);
  expect(created('all').skipped.map(({ kind }) => kind)).toContain('link');
  expect(() => created('link:reorder')).toThrow(
    `--nemesis link:reorder is not supported here: ${NO}.`,
  );
  expect(() => created('link:[rate,corrupt]')).toThrow(
    '--nemesis link:[rate,corrupt] is not supported',
  );
});

test('rejects an unsupported kind that is named, and skips it under all', () => {
  expect(() => getFaults(1, 'loss')).toThrow(UserError);
  expect(() => getFaults(1, 'loss')).toThrow(/TCP has no packets here/);
  const leaderless = { ...capabilities, 'partition:leader': 'nobody leads' } as FaultSupport;
  expect(() =>
    buildSchedule(random(1), parseNemesis(['partition:leader']), NODES, leaderless, DEFAULT),
  ).toThrow(/nobody leads/);
  const { skipped, faults } = buildSchedule(
    random(1),
    parseNemesis(['all']),
    NODES,
    capabilities,
    DEFAULT,
  );
  expect(skipped.map(({ kind }) => kind)).toEqual(['loss', 'clock', 'disk', 'member']);
  expect(faults.some(({ kind }) => kind === 'loss')).toBe(false);
  const two = ['n1', 'n2'];
  expect(() =>
    buildSchedule(random(1), parseNemesis(['partition:bridge']), two, capabilities, DEFAULT),
  ).toThrow(/is not possible with 2 nodes/);
  expect(
    buildSchedule(random(1), parseNemesis(['partition']), two, capabilities, DEFAULT).faults.length,
  ).toBeGreaterThan(5);
});

test('formats a schedule as one line per fault', () => {
  const halves = { kind: 'partition', shape: 'halves', nodes: ['n3'], params: {} } as const;
  const both = [
    ['n1', 'n3'],
    ['n3', 'n1'],
    ['n2', 'n3'],
    ['n3', 'n2'],
  ] as const;
  const three = ['n1', 'n2', 'n3'];
  const delay = { ...halves, kind: 'link', shape: 'delay', links: [['n1', 'n2']] } as const;
  const params = { delayMs: 8, jitterMs: 8 };
  expect(formatFault({ ...delay, params }, three)).toContain('link delay 8 to 16 ms');
  expect(formatFault({ ...delay, params: { ...params, distribution: 1 } }, three)).toContain(
    'link delay 8 ms ± 8 ms normal',
  );
  expect(formatFault({ ...halves, links: both }, three)).toBe('partition halves {n1 n2 | n3}');
  expect(formatFault({ ...halves, shape: 'one-way', links: [['n1', 'n3']] }, three)).toBe(
    'partition one-way n1→n3',
  );
  const schedule = buildSchedule(random(1), parseNemesis(['all']), NODES, capabilities, DEFAULT);
  const lines = formatSchedule(schedule, NODES);
  expect(lines).toHaveLength(schedule.faults.length + 4);
  expect(lines.at(-1)).toBe('skipped  member: not yet');
});

describe('a requested kind', () => {
  const CAPABILITIES = Object.fromEntries(FAULT_KINDS.map((kind) => [kind, true])) as FaultSupport;
  const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const DURATIONS = [undefined, 3e9, 10e9, 30e9];
  const shapes = FAULT_KINDS.flatMap((kind) => shapeNames(kind).map((shape) => `${kind}:${shape}`));
  const beside = (name: string): string[] =>
    ['member', 'kill:rolling', 'partition:leader'].filter(
      (other) => other.split(':')[0] !== name.split(':')[0],
    );
  const mixes = shapes.flatMap((name) => [name, [...beside(name), name].join(',')]);

  test.each([3, 4, 5, 6, 7])('is scheduled, or skipped with a reason, on %i nodes', (count) => {
    for (const [i, text] of mixes.entries()) {
      const mix = parseNemesis([text]);
      for (const durationNs of DURATIONS)
        for (let seed = i * 2; seed < i * 2 + 2; seed++) {
          const options = { durationNs, intervalNs: undefined };
          const { faults, skipped } = buildSchedule(
            random(seed),
            mix,
            names(count),
            CAPABILITIES,
            options,
          );
          for (const { kind } of mix) {
            const reported = skipped.some((each) => each.kind === kind);
            const where = `${text}, seed ${seed}, ${durationNs ?? 'no'} ns: ${kind}`;
            expect(faults.some((fault) => fault.kind === kind) !== reported, where).toBe(true);
            if (durationNs === undefined) expect(reported, where).toBe(false);
          }
        }
    }
  });

  test('rarely finds no slot in 10 s, and displaces other faults without violating a constraint', () => {
    const mix = parseNemesis(['member,kill:rolling,partition:leader']);
    let without = 0;
    for (let seed = 0; seed < cases(200); seed++) {
      const options = { durationNs: 10e9, intervalNs: undefined };
      const { faults, skipped } = buildSchedule(random(seed), mix, names(3), CAPABILITIES, options);
      without += skipped.length;
      expect(findViolation(faults, names(3)), `seed ${seed}`).toBeUndefined();
      expect(scheduleEndNs(faults)).toBeLessThanOrEqual(10e9);
      for (const { reason } of skipped)
        expect(reason).toMatch(/could not be scheduled in 10 s.*--time-limit/);
    }
    expect(without).toBeLessThan(20);
    expect(without).toBeGreaterThan(0);
  });
});

test('lets kinds that share a slot take effect before nodes go down, if faults outlast a failover', () => {
  const options = { ...DEFAULT, durationNs: 20e9, failoverNs: 3e9 };
  const mix = parseNemesis(['disconnect,kill:one,partition:halves,pause']);
  const ineffective = Array.from({ length: 200 }, (_, seed) => seed).filter((seed) => {
    const { faults } = buildSchedule(random(seed), mix, NODES.slice(0, 3), capabilities, options);
    const away = faults.filter(({ kind }) => kind === 'kill' || kind === 'pause');
    const isAway = (node: string, atNs: number): boolean =>
      away.some(
        (each) => each.nodes.includes(node) && each.atNs <= atNs && atNs < each.atNs + each.forNs,
      );
    const effective = faults.filter(({ links, atNs }) =>
      links.some(([a, b]) => !isAway(a, atNs) && !isAway(b, atNs)),
    );
    return new Set(effective.map(({ kind }) => kind)).size < 2;
  });
  expect(ineffective.length).toBeLessThan(5);
});
