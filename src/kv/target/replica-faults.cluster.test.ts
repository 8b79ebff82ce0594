import { expect, test } from 'vitest';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { buildFault } from '../../nemesis/fault-site.case.ts';
import { startReplicas } from '../server/replicas.case.ts';
import { FAULTS } from './replica-faults.ts';

test('a replica rejects a fault that arrives after its healing, but not a later one with the same id', async () => {
  await using cluster = await startReplicas(1, ['--fault-points']);
  const node = { name: 'n1', host: '127.0.0.1', port: cluster.nodes[0]?.port } as NodeInfo;
  const { signal } = new AbortController();
  const fault = buildFault(1, { kind: 'clock', shape: 'skew', params: { offsetMs: 5000 } });
  await FAULTS.undo(node, fault, signal);
  await expect(FAULTS.apply(node, fault, signal)).rejects.toThrow('has already been healed');
  expect(await FAULTS.undo(node, fault, signal)).not.toHaveProperty('wallMovedMs');
  expect(await FAULTS.apply(node, { ...fault }, signal)).toMatchObject({ wallMovedMs: 5000 });
});
