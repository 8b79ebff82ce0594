import { expect, test } from 'vitest';
import { topology } from './topology.ts';

const nodes = ['n0', 'n1', 'n2', 'n3', 'n4'];

test('builds grid, line, tree and total topologies', () => {
  expect(topology('grid', nodes)).toEqual({
    n0: ['n3', 'n1'],
    n1: ['n4', 'n2', 'n0'],
    n2: ['n1'],
    n3: ['n0', 'n4'],
    n4: ['n1', 'n3'],
  });
  expect(topology('line', nodes)['n1']).toEqual(['n0', 'n2']);
  expect(topology('tree3', nodes)).toMatchObject({ n0: ['n1', 'n2', 'n3'], n1: ['n0', 'n4'] });
  expect(topology('total', nodes)['n2']).toEqual(['n0', 'n1', 'n3', 'n4']);
});

test.each(['grid', 'line', 'tree', 'tree4', 'total'])('%s is symmetric', (name) => {
  const all = topology(
    name,
    Array.from({ length: 25 }, (_, i) => `n${i}`),
  );
  for (const [node, near] of Object.entries(all))
    for (const other of near) expect(all[other]).toContain(node);
});
