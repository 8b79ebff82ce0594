import { expect, test } from 'vitest';
import { status } from './fault-site.case.ts';
import { nodesWithData } from './cluster-state.ts';

test('counts only the current incarnations of full members of the latest view as having the data', () => {
  const names = ['n1', 'n2', 'n3'];
  expect(nodesWithData(names.map((name) => status(name)))).toEqual(names);
  expect(nodesWithData([status('n1', { epoch: 3 }), status('n2')])).toEqual(['n2']);
  expect(nodesWithData([status('n1', { incarnation: 2 }), status('n2')])).toEqual(['n2']);
  expect(nodesWithData([status('n1', { copying: [0] }), status('n2')])).toEqual(['n2']);
  expect(nodesWithData([status('n1', { state: 'no-lease' })])).toEqual(['n1']);
  expect(nodesWithData([status('n1', { state: 'lost' })])).toEqual([]);
});
