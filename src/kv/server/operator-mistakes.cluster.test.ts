/** Starts real replicas with the wrong flags or directories, and abandons their commands. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import { freePorts } from '../../cluster/ports.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { encodeGroup, readLog } from './log-file.ts';
import {
  Connection,
  eventually,
  pause,
  runToEnd,
  startReplicas,
  status,
  type TestReplica,
  waitForLinks,
  waitUntilServing,
} from './replicas.case.ts';

type Three = [TestReplica, TestReplica, TestReplica];

const PROTOCOLS = PROTOCOL_NAMES.filter((name) => name !== 'solo');
const start = (protocol: string, count = 3) =>
  startReplicas(count, ['--protocol', protocol, '--time-scale', '2']);

async function send(node: TestReplica, line: string): Promise<string> {
  await using client = await Connection.open(node.port);
  return await client.command(line);
}

const expectReply = (node: TestReplica, line: string, reply: string): Promise<void> =>
  eventually(async () => (await send(node, line)) === reply, node.stderr);

async function stop(...nodes: TestReplica[]): Promise<void> {
  for (const node of nodes) node.kill('SIGKILL');
  await Promise.all(nodes.map((node) => node.exited()));
}

/** Starts a replica with other flags, and returns the error with which it stops. */
async function expectRefusal(node: TestReplica, ...flags: string[]): Promise<string> {
  const { code, stderr } = await runToEnd([...node.args, ...flags]);
  expect(code, stderr).toBe(254);
  return stderr;
}

const readRecord = ({ data }: TestReplica): { initialMembers?: string[]; peers: object } =>
  JSON.parse(readFileSync(join(data, 'cluster'), 'utf8'));

const waitUntilKnown = (nodes: readonly TestReplica[]): Promise<void> =>
  eventually(async () =>
    nodes.every((node) => Object.keys(readRecord(node).peers).length === nodes.length - 1),
  );

/** Without this file, a directory has the origin `upgrade`. */
const makeOld = ({ data }: TestReplica): void => rmSync(join(data, 'cluster'));

describe.each(selectVariants(PROTOCOLS, (name) => name === 'raft'))('%s', (protocol) => {
  const isStatic = loadProtocol(protocol)?.members === undefined;

  test('refuses flags that contradict the initial members, also in an old directory', async () => {
    await using cluster = await start(protocol);
    const [n1, , n3] = cluster.nodes as Three;
    await expectReply(n1, 'SET k 1', 'OK');
    await expectReply(n3, 'GET k', '1');
    await stop(n3);
    const differs = /initial members are n1 n2 n3, but --peers omits n1 n2\n +Pass --peers 1=/;
    expect(await expectRefusal(n3, '--peers', '')).toMatch(differs);
    const peers = `${n3.args[n3.args.indexOf('--peers') + 1]},4=127.0.0.1:1`;
    if (isStatic) expect(await expectRefusal(n3, '--peers', peers)).toMatch('--peers adds n4');
    else expect(await expectRefusal(n3, '--acceptors', '2,3,4')).toMatch('omits n1 and adds n4');

    makeOld(n3);
    // The assertion that it has always been alone is advised only if the log does not disprove it.
    const advice = /--acceptors 3\b/;
    if (protocol === 'raft') expect(await expectRefusal(n3, '--peers', '')).not.toMatch(advice);
    else await expectRefusal(n3, '--peers', '');
    await expectReply(n1, 'SET k 2', 'OK');
    await n3.restart();
    await expectReply(n3, 'GET k', '2');
    await eventually(async () => readRecord(n3).initialMembers?.join() === 'n1,n2,n3');
    if (isStatic) return;
    await stop(n3);
    await n3.restart(['--peers', peers]);
    await expectReply(n3, 'GET k', '2');
  });

  test('stops a majority that was bootstrapped again, before it serves', async () => {
    await using cluster = await start(protocol);
    const [n1, n2, n3] = cluster.nodes as Three;
    await expectReply(n1, 'SET k 1', 'OK');
    await waitUntilKnown(cluster.nodes);
    await stop(n1, n2);
    for (const { data } of [n1, n2]) rmSync(data, { recursive: true });
    // The two form a majority before n3 dials them.
    let isRunning = true;
    const replies = new Set<string>();
    const reading = (async () => {
      while (isRunning) replies.add(await send(n1, 'GET k').catch(() => pause(5).then(() => '-')));
    })();
    const errors = await Promise.all([n1, n2].map((node) => expectRefusal(node, '--bootstrap')));
    isRunning = false;
    await reading;
    expect(errors[0]).toMatch(/n3 knows n1 with another data directory.*\n.*new --cluster name/);
    expect([...replies]).not.toContain('nil');
    // A service manager would restart it. Its directory was emptied again unless it has met the other duplicate.
    const flags = readdirSync(n1.data).every((name) => name === '.lock') ? ['--bootstrap'] : [];
    expect(await expectRefusal(n1, ...flags)).toMatch('n3 knows n1 with another data directory');
    expect(n3.stderr()).toMatch(/"remote":"127.0.0.1:\d+","reason":"n1 has another data directory/);
  });

  test('accepts the original directory after a start in an empty one', async () => {
    await using cluster = await start(protocol);
    const [n1, , n3] = cluster.nodes as Three;
    await expectReply(n1, 'SET k 1', 'OK');
    await waitUntilKnown(cluster.nodes);
    await stop(n3);
    renameSync(n3.data, `${n3.data}.original`);
    await n3.restart();
    await waitForLinks(n3, 2);
    if (loadProtocol(protocol)?.survives.data === 'memory') await expectReply(n3, 'GET k', '1');
    await stop(n3);
    rmSync(n3.data, { recursive: true });
    renameSync(`${n3.data}.original`, n3.data);
    await n3.restart();
    await expectReply(n3, 'GET k', '1');
  });

  if (loadProtocol(protocol)?.survives.data === 'memory') return;

  test('opens the old directory of a replica that was alone', async () => {
    await using cluster = await start(protocol, 1);
    const n1 = cluster.nodes[0]!;
    await expectReply(n1, 'SET k 1', 'OK');
    await stop(n1);
    makeOld(n1);
    await n1.restart();
    await expectReply(n1, 'GET k', '1');
    expect(readRecord(n1).initialMembers).toEqual(['n1']);
  });
});

test('a second replica with the same id stops, as does a new one with other initial members', async () => {
  await using cluster = await start('hermes');
  const [n1, , n3] = cluster.nodes as Three;
  await waitUntilKnown(cluster.nodes);
  const [port, peerPort] = await freePorts('127.0.0.1', 2);
  const copy = (name: string): string[] =>
    `--data ${n3.data}.${name} --socket ${n3.socket}.${name} --listen ${port} --peer-listen ${peerPort}`.split(
      ' ',
    );
  expect(await expectRefusal(n3, ...copy('a'), '--bootstrap')).toMatch('have the same --id');
  expect(await expectRefusal(n3, ...copy('b'), '--id', '4')).toMatch(
    /initial members differ: n[12] has n1 n2 n3, but n4 has n1 n2 n4\n.*--acceptors/,
  );
  // The corrected flags must not contradict the rejected ones.
  expect(readdirSync(`${n3.data}.b`)).toEqual(['.lock']);
  await expectReply(n1, 'SET k 1', 'OK');
  await expectReply(n3, 'GET k', '1');
});

test('a node that joined later does not take a duplicate for the original', async () => {
  await using cluster = await start('raft');
  const [n1, n2, n3] = cluster.nodes as Three;
  await waitUntilKnown(cluster.nodes);
  await stop(n1);
  const n4 = await cluster.add();
  await waitForLinks(n4, 2);
  for (const node of [n2, n3]) node.kill('SIGSTOP');
  await n1.restart(['--bootstrap', '--data', `${n1.data}.duplicate`]);
  await waitForLinks(n1, 1);
  for (const node of [n2, n3]) node.kill('SIGCONT');
  expect(await n1.exited()).toBe(254);
  await stop(n4);
  await Promise.all([n1.restart(), n4.restart()]);
  await waitForLinks(n1, 3);
});

test('an upgraded replica survives a peer with wrong flags, and stays out of a later cluster', async () => {
  await using cluster = await start('raft');
  const [n1, n2, n3] = cluster.nodes as Three;
  await stop(n1, n2, n3);
  for (const node of cluster.nodes) makeOld(node);
  await n3.restart(['--peers', `2=${n2.peerPort}`]);
  await n2.restart();
  await eventually(async () => n2.stderr().includes('initial members differ'), n2.stderr);
  await n1.restart();
  await expectReply(n2, 'SET k 1', 'OK');

  await stop(n1, n2, n3);
  makeOld(n1);
  for (const { data } of [n2, n3]) rmSync(data, { recursive: true });
  await Promise.all([n2, n3].map((node) => node.restart(['--bootstrap'])));
  await n1.restart();
  await eventually(async () => n1.stderr().includes('belong to different clusters'), n1.stderr);
  expect((await status(n1)).links).toEqual([]);
});

test('an old leader that took every write stops when a follower connects', async () => {
  await using cluster = await start('abd');
  const [n1] = cluster.nodes as Three;
  await expectReply(n1, 'SET k 1', 'OK');
  await stop(n1);
  makeOld(n1);
  expect(await expectRefusal(n1, '--peers', '')).toMatch(/a connection from n[23] shows/);
  await n1.restart();
  await expectReply(n1, 'GET k', '1');
});

test('an old directory of another node than n1 is alone only if --acceptors says so', async () => {
  await using cluster = await start('abd');
  const [, , n3] = cluster.nodes as Three;
  await stop(...cluster.nodes);
  makeOld(n3);
  expect(await expectRefusal(n3, '--peers', '')).toMatch(/its id suggests.*\n.*--acceptors 3/);
  await n3.restart(['--peers', '', '--acceptors', '3']);
  await expectReply(n3, 'SET k 1', 'OK');
});

test('opens the old directory of a lone Raft replica that lacks its vote for itself', async () => {
  await using cluster = await start('raft', 1);
  const n1 = cluster.nodes[0]!;
  await expectReply(n1, 'SET k 1', 'OK');
  await stop(n1);
  makeOld(n1);
  const path = join(n1.data, 'log');
  const { records, last } = readLog(readFileSync(path));
  writeFileSync(path, encodeGroup(records.toSpliced(1, 1), last));
  await n1.restart();
  await expectReply(n1, 'GET k', '1');
});

test.each(selectVariants(['raft', 'hermes', 'paxos', 'zab', 'craq']))(
  'a damaged replica of %s keeps its log, and can be replaced as it says',
  async (protocol) => {
    await using cluster = await start(protocol);
    const [n1, n2, n3] = cluster.nodes as Three;
    await expectReply(n1, 'SET k 1', 'OK');
    await stop(n3);
    const path = join(n3.data, 'log');
    const damaged = readFileSync(path);
    damaged[damaged.length - 1]! ^= 1;
    writeFileSync(path, damaged);
    const error = await expectRefusal(n3);
    expect(readFileSync(path)).toEqual(damaged);
    let replacement = n3;
    if (loadProtocol(protocol)?.members?.mend === undefined) {
      expect(error).toMatch(/is corrupt.*\n.*HERMES REMOVE n3.*higher --id.*HERMES JOIN/);
      await eventually(async () =>
        (await Promise.all([n1, n2].map((node) => send(node, 'HERMES REMOVE n3')))).includes('OK'),
      );
      replacement = await cluster.add();
      expect(await send(replacement, 'HERMES JOIN')).toBe('OK');
    } else {
      expect(error).toMatch(/is corrupt.*\n.*an empty directory.*--acceptors/);
      await n3.restart(['--data', `${n3.data}.empty`, '--acceptors', '1,2,3']);
      await waitUntilServing(n3);
      await expectReply(n3, 'HERMES MEND', 'OK');
    }
    await stop(n1);
    await expectReply(replacement, 'SET other 1', 'OK');
    await expectReply(replacement, 'GET k', '1');
  },
);

test.each(
  selectVariants(
    ['raft', 'paxos', 'zab'].flatMap((name) => [[name, 5000] as const, [name, 5] as const]),
  ),
)(
  'a follower of %s that compacts every %i entries catches up after a restore from a backup',
  async (protocol, compact) => {
    const flags = `--protocol ${protocol} --time-scale 2 --option compact=${compact}`;
    await using cluster = await startReplicas(3, flags.split(' '));
    const { leader: id } = JSON.parse(await send(cluster.nodes[0]!, 'HERMES VIEW'));
    const leader = cluster.nodes[id]!;
    const [restored, other] = cluster.nodes.toSpliced(id, 1) as Three;
    cpSync(restored.data, `${restored.data}.backup`, { recursive: true });
    for (let i = 1; i <= 20; i++) await expectReply(leader, `SET k ${i}`, 'OK');
    await expectReply(restored, 'GET k', '20');
    await stop(restored);
    await restored.restart(['--data', `${restored.data}.backup`]);
    await expectReply(restored, 'GET k', '20');
    await stop(other);
    await expectReply(leader, 'SET k 21', 'OK');
  },
);

test('a forgotten replica of an earlier cluster does not stop its successor', async () => {
  await using cluster = await start('raft');
  const [n1, n2, n3] = cluster.nodes as Three;
  await waitUntilKnown(cluster.nodes);
  const n4 = await cluster.add();
  await eventually(async () => Object.keys(readRecord(n4).peers).length === 3);
  await stop(n1, n2, n3, n4);
  for (const { data } of cluster.nodes) renameSync(data, `${data}.old`);
  await Promise.all(cluster.nodes.map((node) => node.restart(['--bootstrap'])));
  await waitUntilKnown(cluster.nodes);
  await stop(n3);
  await n3.restart(['--data', `${n3.data}.old`]);
  await eventually(async () => n1.stderr().includes('belong to different clusters'), n1.stderr);
  await n4.restart();
  await eventually(async () => n1.stderr().includes('n4 and n1 belong to different'), n1.stderr);
  await expectReply(n1, 'SET k 1', 'OK');
  for (const node of [n3, n4])
    expect((await status(node)).links.map(({ peer }) => peer)).not.toContain('n1');
});

test('a replica names the peers that it cannot reach', async () => {
  await using cluster = await startReplicas(3, ['--time-scale', '0.5']);
  const [n1, , n3] = cluster.nodes as Three;
  await stop(n3);
  rmSync(n3.data, { recursive: true });
  await n3.restart(['--cluster', 'other', '--peers', `1=${n1.peerPort},2=127.0.0.1:1`]);
  const warnings = () => n3.log().filter(({ event }) => event === 'peer unreachable');
  await eventually(async () => warnings().length >= 2, n3.stderr);
  expect(warnings().slice(-2)).toMatchObject([
    { peer: 'n1', reason: expect.stringContaining('the same --cluster') },
    { peer: 'n2', address: '127.0.0.1:1', reason: 'ECONNREFUSED' },
  ]);
});

test.each(selectVariants(['raft', 'paxos', 'zab']))(
  '%s cancels a blocked LEAVE when its client disconnects, and names nodes',
  async (protocol) => {
    await using cluster = await startReplicas(3, [
      '--protocol',
      protocol,
      '--op-timeout-ms',
      '1000',
    ]);
    const [n1, n2, n3] = cluster.nodes as Three;
    await stop(n3);
    // A client that closes only its direction looks the same, and receives the outcome.
    const socket = connect(n2.port, '127.0.0.1').end('HERMES LEAVE\r\n');
    expect(Buffer.concat(await socket.toArray()).toString()).toMatch(/^-UNKNOWN .* cancelled/);
    // One that has waited is certainly gone, so n3 may return before the timeout.
    const waiting = connect(n2.port, '127.0.0.1');
    waiting.write('HERMES LEAVE\r\n');
    await pause(300);
    expect(Buffer.concat(await waiting.end().toArray()).toString()).toMatch(/ cancelled/);
    await n3.restart();
    await Promise.all(cluster.nodes.map(waitUntilServing));
    await expectReply(n2, 'SET k 1', 'OK');
    await pause(500);
    expect(JSON.parse(await send(n1, 'HERMES VIEW'))).toMatchObject({
      epoch: 0,
      memberNames: ['n1', 'n2', 'n3'],
      members: [{ id: 0 }, { id: 1 }, { id: 2 }],
    });
    expect(await send(n1, 'HERMES REMOVE 3')).toBe(
      '-ERR invalid arguments: expected HERMES REMOVE n1',
    );
  },
);
