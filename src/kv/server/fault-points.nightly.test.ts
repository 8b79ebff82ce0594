/** Tests fault injection in real replicas: recovery after disk faults, and that injection is disabled by default. */
import { expect, test } from 'vitest';
import { Connection, waitUntilServing, startReplicas, type TestReplica } from './replicas.case.ts';

type Three = [TestReplica, TestReplica, TestReplica];

test('rejects HERMES FAULT without --fault-points', async () => {
  await using cluster = await startReplicas(1);
  await using client = await Connection.open((cluster.nodes[0] as TestReplica).port);
  expect(await client.command('HERMES FAULT DISK FULL')).toMatch(
    /start the replica with --fault-points/,
  );
});

test.each([
  ['DISK LOSE NOW', /SIGKILL/],
  ['DISK TORN NOW', /SIGKILL/],
  ['DISK EIO SYNC NOW', /254|255/],
  ['DISK FULL NOW', /254/],
])(
  '%s terminates a replica, which recovers from that disk without losing data',
  async (words, end) => {
    await using cluster = await startReplicas(3, ['--fault-points']);
    const [n1, n2] = cluster.nodes as Three;
    await using writer = await Connection.open(n2.port);
    expect(await writer.command('SET kept 1')).toBe('OK');
    {
      await using broken = await Connection.open(n1.port);
      expect(await broken.command(`HERMES FAULT ${words}`)).toMatch(/"syncsFailed"/);
      expect(String(await n1.exited())).toMatch(end);
    }
    await n1.restart();
    await waitUntilServing(n1);
    await using reader = await Connection.open(n1.port);
    expect(await reader.command('GET kept')).toBe('1');
  },
);
