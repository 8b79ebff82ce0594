import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { type Fault, sortByStart } from '../fault.ts';
import { findHandover, findWait, isHandover } from '../timing-access.ts';
import { formatSchedule } from '../fault-text.ts';
import type { FaultKind } from '../kinds.ts';
import { buildHandoverSchedule, type HandoverOptions } from './handover-schedule.ts';

const KINDS: readonly FaultKind[] = ['partition', 'pause', 'kill', 'disconnect', 'messages'];

function* drawSchedules(count = cases(100, 20), more: Partial<HandoverOptions> = {}) {
  for (let i = 0; i < count; i++) {
    const source = random(TEST_SEED + i);
    const replicas = Array.from({ length: source.between(3, 7) }, (_, k) => `n${k + 1}`);
    const data = source.pick(['memory', 'disk', undefined] as const);
    const options: HandoverOptions = {
      kinds: KINDS,
      replicas,
      bystanders: [],
      failoverNs: source.between(300, 5000) * 1e6,
      outlastNs: source.pick([0, 2.5e9]),
      awaitsRead: true,
      delaysLinks: source.chance(1, 2),
      data,
      crashAll: data === 'disk' ? source.pick(['kill', 'disk', undefined] as const) : undefined,
      steersLoad: source.chance(3, 4),
      seesWrites: source.chance(3, 4),
      rounds: source.pick([undefined, 1, 2]),
      ...more,
    };
    const period = { fromNs: 0, toNs: source.between(2, 60) * 1e9 };
    const { faults, sequences = [], coverage } = buildHandoverSchedule(source, period, options);
    const handovers = faults.filter(isHandover);
    yield { options, faults, handovers, sequences, coverage };
  }
}

test('each handover cuts off a largest minority, and consecutive majorities share as few nodes as possible', () => {
  for (const { options, handovers } of drawSchedules()) {
    const size = Math.floor((options.replicas.length - 1) / 2);
    for (const [i, { nodes, links }] of handovers.entries()) {
      expect(nodes).toHaveLength(size);
      expect(links).toHaveLength(2 * size * (options.replicas.length - size));
      const before = handovers[i - 1]?.nodes ?? [];
      expect(Array.from(nodes).filter((node) => before.includes(node))).toEqual([]);
    }
  }
});

test('the faults are in the order of their times, so that sorting keeps each companion with its handover', () => {
  for (const { faults } of drawSchedules(undefined, { changesMembers: true })) {
    const sequence = faults.filter((fault) => fault.due.type !== 'time');
    const handovers = (list: readonly Fault[]) =>
      sequence.map((fault) => list.slice(0, list.indexOf(fault) + 1).findLast(isHandover));
    expect(handovers(sortByStart(sequence))).toEqual(handovers(sequence));
  }
});

test('the coverage includes each possible sequence in every round, and leaves handovers to spare', () => {
  for (const { options, handovers, sequences, coverage } of drawSchedules()) {
    expect(coverage === undefined).toBe(options.rounds === undefined);
    if (coverage === undefined) continue;
    const possible = sequences.flatMap(({ name, obstacle }) => (obstacle ? [] : name));
    const required = handovers.slice(0, coverage.handovers);
    for (const name of possible) {
      const attempts = required.filter((fault) => findHandover(fault)?.completes === name);
      expect(attempts.length).toBeGreaterThanOrEqual(options.rounds as number);
    }
    expect(handovers.length).toBeGreaterThan(coverage.handovers);
    expect(coverage.limitNs).toBeGreaterThanOrEqual(3 * options.failoverNs * coverage.handovers);
  }
});

test('a handover that swings back shares the same node again, and a crash hits the node that is shared next', () => {
  let crashes = 0;
  for (const { options, faults, handovers } of drawSchedules()) {
    if (options.replicas.length % 2 === 0) continue;
    const findShared = (i: number) =>
      options.replicas.filter(
        (node) => ![i - 1, i].some((k) => handovers[k]?.nodes.includes(node)),
      );
    for (const [i, fault] of handovers.entries()) {
      if (findHandover(fault)?.completes) expect(findShared(i)).toEqual(findShared(i - 1));
      const next = faults[faults.indexOf(fault) + 1];
      if (!next || !findWait(next, 'disk-writes') || i + 1 === handovers.length) continue;
      expect(next.nodes).toEqual(findShared(i + 1));
      crashes += 1;
    }
  }
  expect(crashes).toBeGreaterThan(0);
});

test.each([
  [KINDS, { crashAll: 'disk' }, 'disk'],
  [KINDS, {}, 'kill'],
  [[...KINDS, 'power'], { seesWrites: false }, 'power'],
  [KINDS, { seesWrites: false }, 'observes disk writes only'],
  [KINDS, { data: undefined }, 'does not declare'],
  [['partition'], {}, 'kill is not among'],
] as const)('with %j and %j, the crash of a handover is "%s"', (kinds, more, expected) => {
  const { options } = [...drawSchedules(1)][0]!;
  const durable = { data: 'disk', crashAll: 'kill', seesWrites: true, rounds: 1 } as const;
  const period = { fromNs: 0, toNs: 13e9 };
  const { faults, sequences } = buildHandoverSchedule(random(1), period, {
    ...options,
    kinds,
    ...durable,
    ...more,
  });
  const crashes = faults.filter((fault) => findWait(fault, 'disk-writes')).map(({ kind }) => kind);
  const { obstacle } = sequences?.find(({ name }) => name === 'crash during elections') ?? {};
  expect([...new Set(crashes), ...(obstacle ? [obstacle] : [])]).toEqual([
    expect.stringContaining(expected),
  ]);
});

test('every fault ends, and every kind has a turn that cannot expire', () => {
  for (const { faults } of drawSchedules()) {
    expect(faults.filter(({ forNs }) => !(forNs > 0 && Number.isFinite(forNs)))).toEqual([]);
    const certain = faults.filter(({ deadlineNs }) => deadlineNs === undefined);
    expect(certain.map(({ kind }) => kind)).toEqual(expect.arrayContaining([...KINDS]));
  }
});

test('without durable data, only nodes that are cut off are killed, and only if a copy survives', () => {
  for (const { options, faults, handovers } of drawSchedules()) {
    if (options.data === 'disk') continue;
    for (const [i, { kind, nodes, params }] of faults.entries()) {
      expect(kind).not.toBe('disk');
      if (kind !== 'kill') continue;
      expect(nodes).toEqual(faults.slice(0, i).findLast(isHandover)?.nodes);
      expect(params['survivors']).toBe(1);
    }
    for (const { end } of handovers)
      expect(end.type === 'takeover' && end.awaitsCopies === true).toBe(options.data === 'memory');
  }
});

test('a printed schedule numbers the handovers, because their times are not known in advance', () => {
  for (const { options, faults, handovers } of drawSchedules(3)) {
    const lines = formatSchedule({ faults, skipped: [] }, options.replicas);
    const partitions = lines.filter((line) => line.includes('partition majority'));
    expect(partitions.map((line) => line.trim().split('  ')[0])).toEqual(
      handovers.map((_, i) => `handover ${i + 1}`),
    );
    expect(lines).toHaveLength(faults.length + 1);
  }
});

test('a run of eight hours has a bounded number of handovers, which suffice however fast the system is', () => {
  const [{ options } = expect.unreachable()] = drawSchedules(1);
  const toNs = 8 * 3600e9;
  const fast = { ...options, failoverNs: 100e6, data: 'disk', rounds: undefined } as const;
  const { faults } = buildHandoverSchedule(
    random(1),
    { fromNs: 0, toNs },
    { ...fast, kinds: ['partition'] },
  );
  const handovers = faults.flatMap(({ end, forNs }) =>
    end.type === 'takeover' ? { ...end, forNs } : [],
  );
  expect(handovers.length).toBeLessThanOrEqual(30_000);
  expect(handovers.reduce((ns, { minNs }) => ns + minNs, 0)).toBeGreaterThan(0.99 * toNs);
  expect(handovers.some(({ minNs, forNs }) => minNs >= forNs)).toBe(false);
});

test('every other pause starts with its handover', () => {
  const [{ faults } = expect.unreachable()] = drawSchedules(1);
  const delays = faults.flatMap(({ kind, atNs }, i) =>
    kind === 'pause' ? atNs - faults[i - 1]!.atNs : [],
  );
  expect(new Set(delays.map(Math.sign))).toEqual(new Set([0, 1]));
});

describe('the membership', () => {
  const DURABLE = { changesMembers: true, data: 'disk', seesWrites: true } as const;

  /** Returns each handover of the first membership changes with its companions, and then the next handover. */
  function listChanges(faults: readonly Fault[]): Fault[][] {
    const starts = faults.flatMap((fault, i) => (isHandover(fault) ? i : []));
    const groups = starts.map((start, i) => faults.slice(start, starts[i + 1]));
    const first = groups.findIndex((group) => group.some(({ kind }) => kind === 'member'));
    return groups.slice(first, first + 4);
  }

  test('is changed at a deposed leader, at the majority and before a crash, and is then restored', () => {
    for (const { options, faults } of drawSchedules(undefined, { ...DURABLE, rounds: 1 })) {
      const [shrink = [], replace = [], crash = [], next = []] = listChanges(faults);
      const find = (group: Fault[], shape: string) => group.find((each) => each.shape === shape)!;
      const listRecipients = ({ links }: Fault) => new Set(links.map(([recipient]) => recipient));
      const cutOff = shrink[0]!.nodes;
      const requests = find(shrink, 'remove');
      expect(listRecipients(requests)).toEqual(new Set(cutOff));
      expect(requests.atNs).toBeGreaterThan(shrink[0]!.atNs);
      expect(Array.from(requests.nodes).filter((node) => cutOff.includes(node))).toEqual([]);
      expect(options.replicas.length - requests.nodes.length).toBe(2 * cutOff.length - 1);

      const removal = find(replace, 'remove');
      expect([find(replace, 'add').waits, removal.waits]).toEqual([[], [{ type: 'takeover' }]]);
      expect(replace[0]!.nodes).toContain(removal.nodes[0]);
      expect(requests.nodes).toContain(removal.nodes[0]);

      const [killed] = crash.find(({ kind }) => kind === 'kill')!.nodes;
      expect(listRecipients(removal)).toContain(killed);
      expect(crash[0]!.nodes).not.toContain(killed);
      const waits = [shrink, replace, crash, next].map(
        ([first]) => findWait(first!, 'settled')?.timeoutNs,
      );
      expect(waits).toEqual([undefined, undefined, undefined, 0]);
    }
  });

  test('is changed without any crash unless the data is on disk', () => {
    const undeclared = { ...DURABLE, data: undefined, crashAll: undefined, rounds: 1 };
    for (const { faults } of drawSchedules(10, undeclared)) {
      const [shrink = [], replace = [], next = []] = listChanges(faults);
      expect([...shrink, ...replace].map(({ kind }) => kind)).not.toContain('kill');
      expect(findWait(next[0]!, 'settled')?.timeoutNs).toBe(0);
    }
  });

  test('is changed within the first ten handovers of a run with a time limit', () => {
    for (const { handovers } of drawSchedules(undefined, { ...DURABLE, rounds: undefined })) {
      if (handovers.length < 10) continue;
      const completed = handovers.slice(0, 10).map((fault) => findHandover(fault)?.completes);
      expect(completed).toContain('removals by a deposed leader');
      expect(completed).toContain('crash after a membership change');
    }
  });
});

test('a run with episodes attempts each possible sequence once', () => {
  const plain = { changesMembers: true, rounds: 2, hasEpisodes: true } as const;
  for (const { handovers, sequences, coverage } of drawSchedules(20, plain)) {
    const required = handovers.slice(0, coverage!.handovers);
    expect(required.flatMap((fault) => findHandover(fault)?.completes ?? []).toSorted()).toEqual(
      sequences.flatMap(({ name, obstacle }) => (obstacle ? [] : name)).toSorted(),
    );
  }
});
