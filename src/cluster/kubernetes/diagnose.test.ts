import { expect, test } from 'vitest';
import { diagnosePod } from './diagnose.ts';
import type { Pod } from './objects.ts';

const UNSCHEDULABLE: Pod = {
  metadata: { name: 'db-0', uid: '1' },
  spec: { containers: [{ name: 'db', image: 'store' }] },
  status: {
    phase: 'Pending',
    conditions: [{ type: 'PodScheduled', status: 'False', message: 'Insufficient cpu.' }],
  },
};

test.each([
  ['FailedScheduling', 60_000],
  ['TriggeredScaleUp', 300_000],
  ['NotTriggerScaleUp', 10_000],
])('after %s, an unschedulable pod has %d ms', (reason, graceMs) => {
  const event = { reason, metadata: { name: 'e' }, involvedObject: { uid: '1' } };
  expect(diagnosePod(UNSCHEDULABLE, [event])).toMatchObject([{ graceMs }]);
});
