import { describe, expect, test } from 'vitest';
import type { PlannedOperation } from '../../runner/clients/pacers.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type ExplicitPlan, makeExplicit, sizeOf } from '../trials/explicit-plan.ts';
import { onlyEvidence, onlyKeys, shrinkPlan, until, withRecordedFaults } from './shrink-plan.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];

function fault(id: number, nodes: readonly string[], links: Fault['links'] = []): Fault {
  const shape = {
    kind: 'partition',
    shape: 'links',
    atNs: id * 1e9,
    forNs: 1e8,
    params: {},
  } as const;
  return { ...ON_SCHEDULE, ...shape, id, nodes, links };
}

function operation(i: number): PlannedOperation {
  return { client: i % 10, atNs: 5e8 + i * 1e6, f: 'write', key: i % 7, value: i };
}

const plan: ExplicitPlan = {
  format: 'hermes-plan/1',
  revision: 0,
  version: '1',
  commit: '',
  seed: 1,
  protocol: 'hermes',
  bugs: [],
  system: 'hermes',
  runtime: 'process',
  nodes: NODES,
  options: {},
  timing: { scale: 1 },
  workload: {
    name: 'rmw',
    keys: 7,
    opsPerKey: 0,
    distribution: 'uniform',
    mix: {},
    valueBytes: 0,
  },
  clients: { count: 10, timeoutMs: 1500, pacing: 'max' },
  ops: 200,
  timeLimitMs: 1000,
  nemesis: [],
  faults: [
    fault(1, ['n1']),
    fault(2, ['n2', 'n4'], [['n2', 'n4']]),
    fault(3, ['n5']),
    fault(4, [], [['n1', 'n5']]),
  ],
  skipped: [],
  operations: Array.from({ length: 200 }, (_, i) => operation(i)),
  final: { rejoinMs: 1, timeoutMs: 1 },
};

/** Shrinks a plan for as long as `fails` holds, and counts the tries. */
async function shrunk(
  fails: (candidate: ExplicitPlan) => boolean,
  over = (): boolean => false,
): Promise<{ best: ExplicitPlan; tries: number }> {
  let tries = 0;
  const best = await shrinkPlan(plan, {
    attempt: async (candidate) => {
      tries++;
      return fails(candidate) ? candidate : undefined;
    },
    over,
  });
  return { best, tries };
}

const values = ({ operations }: ExplicitPlan): unknown[] => operations.map(({ value }) => value);

describe('a plan shrinks to what its failure needs', () => {
  test('keeps only the two operations and the fault that matter', async () => {
    const { best, tries } = await shrunk(
      (p) =>
        values(p).includes(17) &&
        values(p).includes(142) &&
        p.faults.some(({ links }) => links.length > 0),
    );
    expect(values(best)).toEqual([17, 142]);
    expect(sizeOf(best)).toEqual({ faults: 1, operations: 2, keys: 2, clients: 2, nodes: 2 + 1 });
    expect(tries).toBeLessThan(150);
  });

  test('removes everything if every plan fails', async () => {
    const { best } = await shrunk(() => true);
    expect(sizeOf(best)).toEqual({ faults: 0, operations: 0, keys: 0, clients: 0, nodes: 2 });
  });

  test('keeps each remaining client on its node', async () => {
    // Client 7 is on n3; its operation is number 27.
    const { best } = await shrunk((p) => values(p).includes(27));
    const [{ client } = operation(0)] = best.operations;
    expect(best.nodes.length).toBe(2);
    const { best: kept } = await shrunk((p) => values(p).includes(27) && p.nodes.length === 5);
    const [at] = kept.operations;
    expect(kept.nodes[(at?.client as number) % 5]).toBe('n3');
    expect(client).toBeLessThan(best.clients.count);
  });

  test('renames nodes in faults, and drops a fault with its last node', async () => {
    const { best } = await shrunk((p) => p.faults.some(({ id }) => id === 2) && p.nodes.length < 5);
    const [left] = best.faults;
    expect(best.nodes).toEqual(['n1', 'n2', 'n3'].slice(0, best.nodes.length));
    expect(left?.nodes === 'leader' ? [] : left?.nodes).toContain('n2');
    for (const [from, to] of left?.links ?? [])
      expect(best.nodes).toEqual(expect.arrayContaining([from, to]));
  });

  test('tries hints first', async () => {
    const sizes: number[] = [];
    await shrinkPlan(plan, {
      attempt: async (p) => {
        sizes.push(p.operations.length);
        return values(p).includes(17) ? p : undefined;
      },
      hints: [until(operation(20).atNs), onlyKeys(new Set([operation(17).key]))],
      over: () => false,
    });
    expect(sizes.slice(0, 2)).toEqual([21, 3]);
    expect(Math.max(...sizes.slice(2))).toBeLessThanOrEqual(3);
  });

  test('keeps only the evidence operations, if there are any', () => {
    const event = ({ client, atNs, ...op }: PlannedOperation): HistoryEvent => ({
      index: 0,
      process: client,
      type: 'invoke',
      time: atNs,
      ...op,
    });
    expect(values(onlyEvidence([event(operation(17)), event(operation(20))])(plan))).toEqual([
      17, 20,
    ]);
    expect(onlyEvidence([{ ...event(operation(17)), time: 1 }])(plan)).toBe(plan);
  });

  test('moves the remaining events to the start', async () => {
    const { best } = await shrunk((p) => values(p).includes(100));
    expect(best.operations[0]?.atNs).toBe(0);
  });

  test('keeps the smallest plan so far when interrupted', async () => {
    let tries = 0;
    const { best } = await shrunk(
      (p) => {
        tries++;
        return values(p).includes(17);
      },
      () => tries === 5,
    );
    expect(tries).toBe(5);
    expect(best.operations.length).toBeLessThan(200);
    expect(values(best)).toContain(17);
  });
});

test("extracts the workload's operations from a history, without the final reads", () => {
  const event = (index: number, process: number, type: HistoryEvent['type']): HistoryEvent => ({
    index,
    process,
    type,
    f: 'write',
    key: 0,
    value: index,
    time: index * 10,
  });
  const { operations: _, ...generated } = { ...plan, clients: { ...plan.clients, count: 2 } };
  const { operations, ops } = makeExplicit(generated, [
    event(0, 0, 'invoke'),
    event(1, 0, 'info'),
    event(2, 1, 'invoke'),
    event(3, 1, 'ok'),
    event(4, 2, 'invoke'), // This is client 0 under a new process number.
    event(5, 2, 'ok'),
    event(6, 5, 'invoke'), // This is a final read.
  ]);
  expect(operations.map(({ client, atNs }) => [client, atNs])).toEqual([
    [0, 0],
    [1, 20],
    [0, 40],
  ]);
  expect(ops).toBe(3);
});

test('adaptive faults get their recorded times, and those that never started are dropped', () => {
  const faults = [1, 2].map((id) => ({
    id,
    atNs: id * 100,
    forNs: 90,
    due: { type: 'after', sequence: 1 },
    waits: [],
    end: { type: 'reaction' },
  }));
  const nemesis = [
    { time: 40, value: { id: 1 } },
    { time: 70, value: { id: 1, endedNs: 60 } },
  ];
  expect(
    withRecordedFaults({ adaptive: true, faults, final: {} } as never, nemesis as never),
  ).toEqual({
    final: {},
    faults: [{ ...ON_SCHEDULE, id: 1, atNs: 40, forNs: 20 }],
  });
});

test('timed faults get their recorded times only if one of them waited for the system', () => {
  const plan = { faults: [{ ...ON_SCHEDULE, id: 1, atNs: 100, forNs: 90 }], final: {} };
  const record = (held?: true) =>
    withRecordedFaults(plan as never, [{ time: 400, value: { id: 1, held } }] as never).faults;
  expect([record(), record(true)]).toEqual([
    plan.faults,
    [{ ...ON_SCHEDULE, id: 1, atNs: 400, forNs: 90 }],
  ]);
});
