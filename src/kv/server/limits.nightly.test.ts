import { expect, test } from 'vitest';
import {
  Connection,
  eventually,
  show,
  startReplicas,
  status,
  waitUntilServing,
} from './replicas.case.ts';

const MIB = 1024 * 1024;
/** A busy machine must not evict a replica that is copying megabytes. */
const SLOW_TIMERS = ['--time-scale', '4'];

test('a replica without the data answers as a loading Redis does, until it has copied a value of the maximum size', async () => {
  await using cluster = await startReplicas(2, [...SLOW_TIMERS, '-v']);
  await using writer = await Connection.open(cluster.nodes[0]!.port);
  await using client = await Connection.open(cluster.nodes[1]!.port);
  await writer.call('SET', 'config', 'x'.repeat(2000));
  for (let i = 0; i < 2; i++) await writer.call('APPEND', 'log', 'x'.repeat(4 * MIB));
  expect(cluster.nodes[0]!.stderr()).toContain(`"${4 * MIB} bytes"`);
  expect(await client.command('PING')).toBe('PONG');
  expect(await client.command('HERMES LEAVE')).toBe('OK');
  expect(await client.command('PING')).toMatch(/^-LOADING /);
  expect(await client.command('INFO persistence')).toMatch(/^loading:1/m);
  expect(await client.command('HERMES JOIN')).toBe('OK');
  expect(await client.command('PING')).toBe('PONG');
  expect(await client.command('INFO persistence')).toMatch(/^loading:0/m);
  expect(await client.command('STRLEN log')).toBe(`:${8 * MIB}`);
}, 60_000);

test('a Raft replica without a leader is loading only if it has not served since its start', async () => {
  await using cluster = await startReplicas(2, ['--protocol', 'raft']);
  const n1 = cluster.nodes[0]!;
  cluster.nodes[1]!.kill('SIGKILL');
  await eventually(async () => (await status(n1)).state === 'no-lease');
  await using before = await Connection.open(n1.port);
  expect(await before.command('PING')).toBe('PONG');
  n1.kill('SIGKILL');
  await n1.exited();
  await n1.restart();
  await using after = await Connection.open(n1.port);
  expect(await after.command('PING')).toMatch(/^-LOADING /);
}, 60_000);

test.each<[string, number]>([
  ['hermes', 4000],
  ['craq', 100_000],
])(
  'a full %s replica rejects new values of %i bytes, but recovers, reads and deletes',
  async (protocol, size) => {
    await using cluster = await startReplicas(2, [
      ...SLOW_TIMERS,
      '--protocol',
      protocol,
      '--max-memory-mb',
      '64',
    ]);
    const n2 = cluster.nodes[1]!;
    await using client = await Connection.open(cluster.nodes[0]!.port);
    const keys: string[] = [];
    let response = 'OK';
    while (response === 'OK' && keys.length * size < 128 * MIB) {
      const batch = Array.from({ length: 400_000 / size }, (_, i) => `k${keys.length + i}`);
      response = show(
        await client.call('MSET', ...batch.flatMap((key) => [key, 'x'.repeat(size)])),
      );
      if (response === 'OK') keys.push(...batch);
    }
    expect(response).toMatch(/^-OOM /);
    // The data alone exceeds this limit, which must not affect the state transfer.
    n2.kill('SIGKILL');
    await n2.exited();
    await n2.restart(['--max-memory-mb', '1']);
    await waitUntilServing(n2);
    await using full = await Connection.open(n2.port);
    await eventually(async () => (await full.command('SETNX k0 1')).startsWith('-OOM '));
    for (const line of ['SET a 1', 'INCR a', 'RPUSH a 1'])
      expect(await full.command(line)).toMatch(/^-OOM /);
    expect(await full.command('STRLEN k0')).toBe(`:${size}`);
    expect(show(await full.call('DEL', 'absent', ...keys))).toBe(`:${keys.length}`);
    const counter = protocol === 'hermes' ? 'freedRecords' : 'keys_deleted';
    await eventually(async () =>
      (await full.command('INFO')).includes(`${counter}:${keys.length}\r`),
    );
    await eventually(async () => (await client.command('SET a 1')) === 'OK');
    expect(await full.command('GET a')).toBe('1');
  },
  90_000,
);

test.each(['raft', 'paxos'])(
  'overwriting one key does not fill a %s replica with its log',
  async (protocol) => {
    await using cluster = await startReplicas(1, ['--protocol', protocol, '--max-memory-mb', '80']);
    await using client = await Connection.open(cluster.nodes[0]!.port);
    for (let i = 0; i < 200; i++)
      expect(show(await client.call('SET', 'a', 'x'.repeat(MIB / 2)))).toBe('OK');
  },
  60_000,
);
