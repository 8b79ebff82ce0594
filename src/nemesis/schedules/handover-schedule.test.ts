import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { formatSchedule } from '../fault-text.ts';
import type { FaultKind } from '../kinds.ts';
import { buildHandoverSchedule, type HandoverOptions } from './handover-schedule.ts';

const KINDS: readonly FaultKind[] = ['partition', 'pause', 'kill', 'disconnect', 'messages'];

function* drawSchedules(count = cases(1000, 50)) {
  for (let i = 0; i < count; i++) {
    const source = random(TEST_SEED + i);
    const replicas = Array.from({ length: source.between(3, 7) }, (_, k) => `n${k + 1}`);
    const data = source.pick(['memory', 'disk', undefined] as const);
    const options: HandoverOptions = {
      replicas,
      bystanders: [],
      failoverNs: source.between(300, 5000) * 1e6,
      outlastNs: source.pick([0, 2.5e9]),
      awaitsRead: true,
      delaysLinks: source.chance(1, 2),
      data,
      crashAll: data === 'disk' ? source.pick(['kill', 'disk', undefined] as const) : undefined,
    };
    const period = { fromNs: 0, toNs: source.between(2, 60) * 1e9 };
    const faults = buildHandoverSchedule(source, KINDS, period, options);
    const handovers = faults.filter(({ handover }) => handover !== undefined);
    yield { options, faults, handovers };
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
      expect(nodes).toEqual(faults.slice(0, i).findLast(({ handover }) => handover)?.nodes);
      expect(params['survivors']).toBe(1);
    }
    for (const { handover } of handovers)
      expect(handover?.awaitsCopies === true).toBe(options.data === 'memory');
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
