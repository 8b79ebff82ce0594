import { expect, test } from 'vitest';
import {
  ETCD,
  listActions,
  listKinds,
  planOne,
  planSeeds,
  SUPPORTED,
} from '../../runner/plan/make-plan.case.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import type { Fault } from '../fault.ts';
import { findRecoveryNs, findTrigger, findWait } from '../timing-access.ts';

const FLAGS = { ...ETCD, timeLimitS: 120, failoverS: 3 };
const ALL = { ...FLAGS, nemesis: ['combined,kill,power,partition,pause,disk'] };

/** Returns the selected faults, each after its predecessor. */
async function listPairs(select: (fault: Fault) => unknown): Promise<(readonly [Fault, Fault])[]> {
  return (await planSeeds(ALL, undefined, {}, 200))
    .map(listActions)
    .flatMap((faults) =>
      faults.flatMap((fault, i) => (select(fault) ? [[faults[i - 1]!, fault] as const] : [])),
    );
}

const isInterruption = (fault: Fault): unknown =>
  findWait(fault, 'operation')?.onNode && !findRecoveryNs(fault);

test('every kind follows every kind on the same node, without waiting for recovery', async () => {
  const pairs = await listPairs(isInterruption);
  expect(new Set(pairs.map(([a, b]) => `${a.kind} ${b.kind}`)).size).toBe(25);
  for (const [a, b] of pairs) {
    expect([b.nodes, b.atNs, a.healing?.awaitsRestart]).toEqual([a.nodes, a.atNs + a.forNs, false]);
    expect(b.nodes).toHaveLength(1);
    expect(b.links.every((link) => link.includes(b.nodes[0] as string))).toBe(true);
  }
});

test('most kills that start an episode are followed by a power loss once the node serves again', async () => {
  const afterKill = (await listPairs(isInterruption)).filter(
    ([a]) => a.kind === 'kill' && findRecoveryNs(a) !== undefined,
  );
  const late = afterKill.filter(
    ([, b]) => b.kind === 'power' && findWait(b, 'operation')!.timeoutNs > 3e9,
  );
  expect(late.length / afterKill.length).toBeGreaterThan(0.5);
});

test('a new leader is faulted after its first update, and killed only if its data is durable', async () => {
  const pairs = await listPairs(({ due }) => due.type === 'preempting');
  expect(new Set(pairs.map(([a, b]) => [a.nodes, b.nodes, findTrigger(b)?.type].join()))).toEqual(
    new Set(['leader,leader,operation']),
  );
  const listOnLeader = async (declarations: object, more?: Partial<PlanContext>) =>
    listKinds(
      (await planSeeds(ALL, declarations, more))
        .flatMap(listActions)
        .filter(({ nodes }) => nodes === 'leader'),
    );
  expect(await listOnLeader({ survives: undefined })).toEqual(['partition', 'pause']);
  const capabilities = { ...SUPPORTED, 'kill:leader': 'it has no leader' };
  expect(await listOnLeader({}, { capabilities })).toEqual([]);
});

test('a slow disk is the only disk fault of its run, and is certain if the user named no other', async () => {
  const listDisks = async (kinds: string) =>
    (await planSeeds({ ...FLAGS, nemesis: ['combined', kinds] })).map(({ faults }) =>
      faults.flatMap(({ kind, shape }) => (kind === 'disk' ? shape : [])),
    );
  expect(new Set((await listDisks('kill,disk:slow')).map(String))).toEqual(new Set(['slow']));
  const runs = await listDisks('kill,disk:slow,disk:torn');
  const slow = runs.filter((shapes) => shapes.includes('slow'));
  expect(new Set(slow.map(String))).toEqual(new Set(['slow']));
  expect(runs.flat()).toContain('torn');
});

test('accepts only shapes that affect one node', async () => {
  const plan = (kinds: string, nodes = 3) =>
    planOne({ ...FLAGS, nodes, nemesis: ['combined', kinds] });
  await expect(plan('kill:all')).rejects.toThrow('cannot use kill:all');
  await expect(plan('kill,loss')).rejects.toThrow('cannot use loss');
  expect((await plan('kill:all', 1)).faults.length).toBeGreaterThan(1);
});
