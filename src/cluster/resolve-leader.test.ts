import { expect, test } from 'vitest';
import type { Injection } from '../nemesis/fault.ts';
import type { NodeInfo } from './target/node-info.ts';
import { resolveLeader } from './resolve-leader.ts';
import { mostFrequentId } from '../nemesis/cluster-state.ts';

const infos = ['n1', 'n2', 'n3'].map((name) => ({ name }) as NodeInfo);
const supervisor = { call: () => Promise.reject(new Error('only a project is described')) };
const fault: Injection = {
  id: 1,
  kind: 'partition',
  shape: 'leader',
  atNs: 0,
  forNs: 0,
  nodes: 'leader',
  links: [],
  params: {},
};

test('substitutes the current leader and all of its links at injection time', async () => {
  const leader = async (): Promise<string> => 'n2';
  const resolved = await resolveLeader(fault, { leader }, infos, supervisor);
  expect(resolved.nodes).toEqual(['n2']);
  expect(resolved.links.map((link) => link.join('>')).toSorted()).toEqual([
    'n1>n2',
    'n2>n1',
    'n2>n3',
    'n3>n2',
  ]);
  const kill = { ...fault, kind: 'kill' } as const;
  expect(await resolveLeader(kill, { leader }, infos, supervisor)).toMatchObject({
    nodes: ['n2'],
    links: [],
  });
});

test('leaves other faults unchanged and rejects if there is no leader', async () => {
  const other = { ...fault, nodes: ['n3'] };
  expect(await resolveLeader(other, {}, infos, supervisor)).toBe(other);
  await expect(resolveLeader(fault, {}, infos, supervisor)).rejects.toThrow(
    'no node reports a leader',
  );
  const nobody = async (): Promise<undefined> => undefined;
  await expect(resolveLeader(fault, { leader: nobody }, infos, supervisor)).rejects.toThrow(
    'no node reports a leader',
  );
});

test('picks the node that most nodes name as leader, and the lowest on a tie', () => {
  expect(mostFrequentId([undefined, null])).toBeUndefined();
  expect(mostFrequentId([2, 1, 2, null])).toBe(2);
  expect(mostFrequentId([2, 1])).toBe(1);
});
