import { formatEffect } from '../../nemesis/effect-text.ts';
import { expect, test } from 'vitest';
import { parseNodeNames, buildFault } from './faults.ts';

const NODES = ['n1', 'n2', 'n3'];
const request = (
  text: string,
  more: Partial<Parameters<typeof buildFault>[0]> = {},
  nodes: readonly string[] = NODES,
) => buildFault({ text, nodes: [], params: {}, seed: 1, ...more }, nodes);

test("accepts only the cluster's nodes and removes duplicates", () => {
  expect(parseNodeNames(['n2,n1', 'n2'], NODES)).toEqual(['n2', 'n1']);
  expect(() => parseNodeNames(['n4'], NODES)).toThrow('unknown node n4');
});

test('derives unspecified choices from the seed alone', () => {
  expect(request('messages')).toEqual(request('messages'));
  expect(request('partition:halves')).toMatchObject({ id: 0, kind: 'partition', shape: 'halves' });
  expect(request('pause').nodes).not.toHaveLength(0);
});

test('uses the nodes and parameters that are specified', () => {
  const fault = request('messages:lose', { nodes: ['n2'], params: { percent: 7 } });
  expect(fault).toMatchObject({ kind: 'messages', shape: 'lose', params: { percent: 7 } });
  expect(fault.links).toEqual([
    ['n1', 'n2'],
    ['n2', 'n1'],
    ['n2', 'n3'],
    ['n3', 'n2'],
  ]);
  expect(request('pause:one', { nodes: ['n3', 'n1'] })).toMatchObject({ nodes: ['n3', 'n1'] });
});

test.each([
  ['meteor', /Unknown fault "meteor"/],
  ['partition:sideways', /no shape "sideways"/],
  ['pause,kill', /one kind/],
  ['none', /one kind/],
  ['all', /one kind/],
  ['kill:minority', /is not possible with 2 nodes/],
])('rejects the request %s', (text, message) => {
  const nodes = text.includes('minority') ? NODES.slice(0, 2) : NODES;
  expect(() => request(text, {}, nodes)).toThrow(message);
});

test("describes a fault's effect from its counters", () => {
  const counters = { framesLost: 1200, connectionsRefused: 0, stopped: 2 };
  expect(formatEffect({ counters })).toBe('1,200 frames lost, 2 stopped');
  expect(formatEffect({ counters: {} })).toBe('no effect');
  const views = { epochBefore: 4, left: 1, returned: 0, epochAfter: 5 };
  expect(formatEffect({ counters: views })).toBe('1 left, epoch 4 → 5');
});
