import { expect, test } from 'vitest';
import rmw from '../../../workloads/rmw.ts';
import { fromKeys } from '../../base/from-keys.ts';
import type { Target } from '../../cluster/target.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { FAULT_KINDS, findLastId } from '../../nemesis/fault.ts';
import type { Workload } from '../clients/workload.ts';
import { makePlan } from './make-plan.ts';
import type { PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

/** Plans a run of the built-in Raft without its `peek`. */
async function plan(
  flags: PlanRequest,
  more: Partial<PlanContext> = {},
  members: Partial<Target> = {},
) {
  const { request, context } = await prepareTest({
    runtime: 'process',
    protocol: 'raft',
    ...flags,
  });
  const capabilities = fromKeys(FAULT_KINDS, () => true as const);
  const { peek: _, ...target } = context.subject.target;
  const subject = { ...context.subject, target: { ...target, ...members } };
  return makePlan(request, 1, { ...context, capabilities, subject, ...more });
}

test('the final partitions cut off one minority per node, and consecutive ones are disjoint', async () => {
  const { faults, final } = await plan({ nodes: 5 });
  expect(final.tour?.map(({ nodes }) => String(nodes))).toEqual([
    'n1,n2',
    'n3,n4',
    'n1,n5',
    'n2,n3',
    'n4,n5',
  ]);
  const kinds = new Set(faults.map(({ kind }) => kind));
  expect(final.tour?.[0]?.id).toBeGreaterThan(findLastId(faults) + kinds.size);
});

test('only replicas are cut off, also from the other services, and never the only node with clients', async () => {
  const groups = [['db1', 'db2', 'db3'], ['proxy']];
  const services = { groups, aimed: groups.flat(), spared: [], jobs: [], copied: [], images: [] };
  const listFinalPartitions = async (nodes: string[]) =>
    (await plan({}, { services, nodes })).final.tour;
  const behindProxy = await listFinalPartitions(['proxy']);
  expect(behindProxy?.map(({ nodes }) => String(nodes))).toEqual(['db1', 'db2', 'db3']);
  expect(behindProxy?.[0]?.links).toContainEqual(['proxy', 'db1']);
  expect((await listFinalPartitions(['db1']))?.map(({ nodes }) => String(nodes))).toEqual([
    'db2',
    'db3',
  ]);
});

test.each<[string, ...Parameters<typeof plan>]>([
  ['in the simulator', { runtime: 'sim' }],
  ['with peek', {}, {}, { peek: async () => ({ value: null }) }],
  ['with the classic schedule', { nemesis: ['classic'] }],
  ['if the data is in memory', { protocol: 'hermes' }],
  ['with a dynamic quorum', {}, { dynamicQuorum: true }],
  [
    'if the workload has its own final reads',
    {},
    { workload: { ...(rmw as Workload), final: () => [] } },
  ],
])('there are no final partitions %s', async (_, ...args) => {
  expect((await plan(...args)).final.tour).toBeUndefined();
});
