import { expect, test } from 'vitest';
import { fromKeys } from '../base/from-keys.ts';
import { random } from '../base/random.ts';
import { buildSchedule } from './schedules/classic-schedule.case.ts';
import { aimAtGroups, listUnfaulted, type NodeGroups, placeholderNodes } from './groups.ts';
import { FAULT_KINDS } from './kinds.ts';
import { parseNemesis } from './nemesis.ts';

const DB = ['db1', 'db2', 'db3', 'db4', 'db5'];
const ETCD = ['etcd1', 'etcd2', 'etcd3'];
const ALL = [...DB, ...ETCD, 'proxy'];
const LAYOUT: NodeGroups = { groups: [DB, ETCD, ['proxy']], aimed: ALL, spared: ['grafana'] };

function draw(nemesis: string, layout = LAYOUT) {
  const support = fromKeys(FAULT_KINDS, () => true as const);
  const options = { durationNs: undefined, intervalNs: undefined, unknownSystem: true };
  return Array.from({ length: 40 }, (_, seed) => {
    const { faults } = buildSchedule(
      random(seed),
      parseNemesis([nemesis]),
      placeholderNodes(layout),
      support,
      options,
    );
    return aimAtGroups(random(seed), faults, layout, ['proxy']);
  }).flat();
}

test('every group is faulted, and a spared service never is', () => {
  const faults = draw('partition:[one,bridge,links],pause,kill:one,loss,disconnect');
  expect(new Set(faults.flatMap(({ nodes, links }) => [nodes, ...links].flat()))).toEqual(
    new Set(ALL),
  );
});

test('a minority is a minority of one group', () => {
  const sizes = draw('pause:minority').map(({ nodes }) => {
    const group = [DB, ETCD].find((each) => [nodes].flat().every((node) => each.includes(node)));
    return `${nodes.length} of ${group?.length}`;
  });
  expect(new Set(sizes)).toEqual(new Set(['1 of 5', '2 of 5', '1 of 3']));
});

test('a partition cuts an aimed node off from all groups', () => {
  const faults = draw('partition:one', { ...LAYOUT, aimed: DB });
  expect(new Set(faults.flatMap(({ nodes }) => nodes))).toEqual(new Set(DB));
  for (const { nodes, links } of faults)
    expect(links.filter(([from]) => from === nodes[0]).map(([, to]) => to)).toEqual(
      ALL.filter((node) => node !== nodes[0]),
    );
});

test('services that are alone in their groups can be partitioned and killed', () => {
  const layout = { groups: [['primary'], ['standby']], aimed: ['primary'], spared: [] };
  const faults = draw('partition:halves,kill:one', layout);
  expect(
    new Set(faults.map(({ kind, nodes, links }) => `${kind} ${nodes} ${links.length}`)),
  ).toEqual(new Set(['partition primary 2', 'kill primary 0']));
});

test('faults begin with the endpoint, reach every group in turn, and the rest is reported', () => {
  const faults = draw('kill:one');
  expect(faults[0]?.nodes).toEqual(['proxy']);
  expect(listUnfaulted(faults.slice(0, 1), LAYOUT)).toEqual([...DB, ...ETCD]);
  expect(listUnfaulted(faults.slice(0, 3), LAYOUT)).toEqual([]);
});

test('a network fault on two standbys always includes a link to their primary', () => {
  const layout = {
    groups: [['primary'], ['standby1', 'standby2']],
    aimed: ['standby1', 'standby2'],
    spared: [],
  };
  for (const { links } of draw('partition:[links,one-way,one],disconnect,loss', layout))
    expect(links.flat()).toContain('primary');
});

test('a leader fault is resolved later, and a restart or a rolling kill stays in one group', () => {
  for (const { nodes } of draw('partition:leader,kill:leader')) expect(nodes).toBe('leader');
  for (const { nodes, links, shape, params } of draw('partition:restart,kill:rolling')) {
    expect([DB, ETCD]).toContainEqual([...new Set([nodes, ...links].flat())].toSorted());
    expect(params['inGroup']).toBe(shape === 'restart' ? 1 : undefined);
  }
});
