import { expect, test } from 'vitest';
import { trackChanges } from './changes.ts';
import { PLAN, progress } from './progress.case.ts';

test("reports each fault and each change of a node's state once", () => {
  const changes = trackChanges(PLAN);
  expect(changes(progress())).toEqual([
    '  0.0 s  start   partition one {n1 n2 | n3}',
    '  0.5 s  end     partition one {n1 n2 | n3}',
    '  1.0 s  start   partition one {n1 n2 | n3}',
    '  1.5 s  n1      serving, epoch 3',
    '  1.5 s  n2      serving, epoch 3',
    '  1.5 s  n3      silent',
  ]);
  const later = { ...progress(), timeNs: 2e9 };
  expect(changes(later)).toEqual([]);
  const back = new Map(later.status).set('n3', later.status.get('n1'));
  expect(changes({ ...later, status: back })).toEqual(['  2.0 s  n3      serving, epoch 3']);
});
