/** Tests `GETDEL`, `DELIFEQ` and `DELEX` on real replicas. The expected replies are those of Redis 8.8 and Valkey 9.1. */
import { expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { Connection, startReplicas, waitUntilServing } from './replicas.case.ts';

const WRONG_TYPE = '-WRONGTYPE Operation against a key holding the wrong kind of value';
const REPLIES = [
  ['GETDEL k', 'nil'],
  ['DELIFEQ k ', ':0'],
  ['SET k v', 'OK'],
  ['DELIFEQ k w', ':0'],
  ['DELEX k IFEQ w', ':0'],
  ['GETDEL k', 'v'],
  ['DELIFEQ k v', ':0'],
  ['SET k ', 'OK'],
  ['DELEX k IFEQ ', ':1'],
  ['EXISTS k', ':0'],
  ['RPUSH l a', ':1'],
  ['GETDEL l', WRONG_TYPE],
  ['DELIFEQ l a', WRONG_TYPE],
  ['DELEX l IFEQ a', '-ERR Key should be of string type if conditions are specified'],
  ['DELEX l', ':1'],
  ['MSET kept 1 taken 2 released 3', 'OK'],
  ['DELIFEQ kept 2', ':0'],
  ['GETDEL taken', '2'],
  ['DELIFEQ released 3', ':1'],
] as const;

const PROTOCOLS = selectVariants(
  PROTOCOL_NAMES.filter((name) => loadProtocol(name)?.operations.includes('delete')),
  (name) => name === 'hermes' || name === 'raft',
);

test.each(PROTOCOLS)('%s applies each deletion atomically and durably', async (protocol) => {
  await using cluster = await startReplicas(3, ['--protocol', protocol, '--time-scale', '3']);
  await using stack = new AsyncDisposableStack();
  const open = async (i: number): Promise<Connection> =>
    stack.use(await Connection.open(cluster.nodes[i % 3]!.port));
  const clients = await Promise.all([0, 1, 2, 3, 4, 5].map(open));
  for (const [i, [line, reply]] of REPLIES.entries())
    expect(await clients[i % 3]!.command(line), line).toBe(reply);

  for (let round = 0; round < 30; round++) {
    expect(await clients[round % 3]!.command('SET lock old')).toBe('OK');
    const lines = ['GETDEL lock', 'DELIFEQ lock old', 'DELEX lock IFEQ old'];
    const deletions = await Promise.all(clients.map((each, i) => each.command(lines[i >> 1]!)));
    expect(deletions.filter((reply) => reply !== ':0' && reply !== 'nil')).toHaveLength(1);
    // A release that compared and deleted in two steps could remove the value of the next owner.
    await clients[0]!.command('SET lock old');
    const race = ['DELIFEQ lock old', 'SET lock new', 'DELEX lock IFEQ old'];
    await Promise.all(race.map((line, i) => clients[(round + i) % 3]!.command(line)));
    expect(await clients[0]!.command('GET lock')).toBe('new');
  }

  if (loadProtocol(protocol)?.survives?.data !== 'disk') return;
  for (const node of cluster.nodes) node.kill('SIGKILL');
  await Promise.all(cluster.nodes.map((node) => node.exited()));
  await Promise.all(cluster.nodes.map((node) => node.restart()));
  await Promise.all(cluster.nodes.map(waitUntilServing));
  expect(await (await open(2)).command('MGET kept taken released')).toBe('[1 nil nil]');
});
