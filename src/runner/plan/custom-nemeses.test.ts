import { expect, test } from 'vitest';
import type { FaultSpec } from '../../nemesis/custom-schedule.ts';
import { guardNemesis } from '../setup/guard-nemesis.ts';
import { ETCD, planOne } from './make-plan.case.ts';
import type { Plan } from './plan.ts';

function planKill(members: Partial<FaultSpec>): Promise<Plan> {
  const kill = { kind: 'kill', atNs: 1e9, forNs: 1e9, nodes: ['n1'], ...members } as FaultSpec;
  const mine = guardNemesis({ name: 'mine', schedule: () => [kill] }, './mine.ts');
  const nemeses = new Map([['./mine.ts', mine]]);
  return planOne({ ...ETCD, nemesis: ['./mine.ts'] }, undefined, { nemeses });
}

test('a custom fault may name any operation of the system', async () => {
  const { faults } = await planKill({ after: 'compact', maintenance: 'defragment' });
  expect(faults).toMatchObject([
    { waits: [{ name: 'compact' }], during: [{ name: 'defragment' }] },
  ]);
});

test.each([
  [{ after: 'wrte' }, 'operation "wrte"', 'write'],
  [{ maintenance: 'defragmnt' }, 'maintenance operation "defragmnt"', 'defragment'],
])('a custom fault with %j is rejected', async (members, text, suggestion) => {
  await expect(planKill(members)).rejects.toMatchObject({
    message: `./mine.ts, fault 1: etcd has no ${text}.`,
    hint: expect.stringContaining(`Did you mean ${suggestion}?`),
  });
});
