import { expect, test } from 'vitest';
import { ETCD as SYSTEM, planSeeds } from '../runner/plan/make-plan.case.ts';
import type { Fault } from './fault.ts';
import { listUnfaulted, type NodeGroups } from './groups.ts';

const DB = ['db1', 'db2', 'db3', 'db4', 'db5'];
const ETCD = ['etcd1', 'etcd2', 'etcd3'];
const ALL = [...DB, ...ETCD, 'proxy'];
const LAYOUT: NodeGroups = { groups: [DB, ETCD, ['proxy']], aimed: ALL, spared: ['grafana'] };

async function draw(nemesis: string, layout = LAYOUT): Promise<Fault[]> {
  const flags = { ...SYSTEM, nemesis: [nemesis], timeLimitS: 60, knobs: false };
  const plans = await planSeeds(
    flags,
    undefined,
    { services: { ...layout, jobs: [], copied: [], images: [] }, nodes: ['proxy'] },
    40,
  );
  return plans.flatMap(({ faults }) => faults);
}

test('every group is faulted, and a spared service never is', async () => {
  const faults = await draw('partition:[one,bridge,links],pause,kill:one,loss,disconnect');
  expect(new Set(faults.flatMap(({ nodes, links }) => [nodes, ...links].flat()))).toEqual(
    new Set(ALL),
  );
});

test('a minority is a minority of one group', async () => {
  const sizes = (await draw('pause:minority')).map(({ nodes }) => {
    const group = [DB, ETCD].find((each) => [nodes].flat().every((node) => each.includes(node)));
    return `${nodes.length} of ${group?.length}`;
  });
  expect(new Set(sizes)).toEqual(new Set(['1 of 5', '2 of 5', '1 of 3']));
});

test('a partition cuts an aimed node off from all groups', async () => {
  const faults = await draw('partition:one', { ...LAYOUT, aimed: DB });
  expect(new Set(faults.flatMap(({ nodes }) => nodes))).toEqual(new Set(DB));
  for (const { nodes, links } of faults)
    expect(links.filter(([from]) => from === nodes[0]).map(([, to]) => to)).toEqual(
      ALL.filter((node) => node !== nodes[0]),
    );
});

test('services that are alone in their groups can be partitioned and killed', async () => {
  const layout = { groups: [['primary'], ['standby']], aimed: ['primary'], spared: [] };
  const faults = await draw('partition:halves,kill:one', layout);
  expect(
    new Set(faults.map(({ kind, nodes, links }) => `${kind} ${nodes} ${links.length}`)),
  ).toEqual(new Set(['partition primary 2', 'kill primary 0']));
});

test('faults begin with the endpoint, reach every group in turn, and the rest is reported', async () => {
  const faults = await draw('kill:one');
  expect(faults[0]?.nodes).toEqual(['proxy']);
  expect(listUnfaulted(faults.slice(0, 1), LAYOUT)).toEqual([...DB, ...ETCD]);
  expect(listUnfaulted(faults.slice(0, 3), LAYOUT)).toEqual([]);
});

test('a network fault on two standbys always includes a link to their primary', async () => {
  const layout = {
    groups: [['primary'], ['standby1', 'standby2']],
    aimed: ['standby1', 'standby2'],
    spared: [],
  };
  for (const { links } of await draw('partition:[links,one-way,one],disconnect,loss', layout))
    expect(links.flat()).toContain('primary');
});

test('a leader fault is resolved later, and a restart or a rolling kill stays in one group', async () => {
  for (const { nodes } of await draw('partition:leader,kill:leader')) expect(nodes).toBe('leader');
  for (const { nodes, links, shape, params } of await draw('partition:restart,kill:rolling')) {
    expect([DB, ETCD]).toContainEqual([...new Set([nodes, ...links].flat())].toSorted());
    expect(params['inGroup']).toBe(shape === 'restart' ? 1 : undefined);
  }
});
