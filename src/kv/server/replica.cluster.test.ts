import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { freePorts } from '../../cluster/ports.ts';
import { encodeGroup } from './log-file.ts';
import { Pipe } from './pipe.case.ts';
import {
  Connection,
  eventually,
  waitForLinks,
  pause,
  runToEnd,
  show,
  startReplicas,
  status,
  type TestReplica,
} from './replicas.case.ts';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'hermes-replica-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

const three = (cluster: {
  nodes: readonly TestReplica[];
}): [TestReplica, TestReplica, TestReplica] =>
  cluster.nodes as [TestReplica, TestReplica, TestReplica];

describe('starting and stopping', () => {
  test.runIf(process.platform === 'linux' && process.getuid?.() === 0)(
    'with --drop-root, runs as nobody and still serves, traces and restarts in a private directory',
    async () => {
      const trace = join(dir, 'trace.jsonl');
      await using cluster = await startReplicas(1, ['--drop-root', '--trace', trace]);
      const [n1] = three(cluster);
      n1.kill('SIGKILL');
      await n1.exited();
      await n1.restart();
      expect(readFileSync(`/proc/${n1.pid}/status`, 'utf8')).toMatch(
        /^Uid:(\t65534){4}\nGid:(\t65534){4}$.*^Groups:\s*$.*^CapPrm:\t0+$/ms,
      );
      await using client = await Connection.open(n1.socket);
      expect(await client.command('HERMES TRACE OFF')).toContain(trace);
      const { size } = statSync(trace);
      await client.command('HERMES TRACE ON');
      await client.command('HERMES TRACE OFF');
      expect(size).toBeGreaterThan(0);
      expect(statSync(trace).size).toBeGreaterThan(size);
    },
  );

  test('exits cleanly on SIGTERM, SIGINT and the end of stdin', async () => {
    await using cluster = await startReplicas(3);
    const [n1, n2] = three(cluster);
    n1.kill('SIGTERM');
    n2.kill('SIGINT');
    expect(await n1.exited()).toBe(0);
    expect(await n2.exited()).toBe(0);
    const alone = ['--id', '1', '--data', join(dir, 'n1'), '--listen', 'none', '--secret-stdin'];
    expect(await runToEnd([...alone, '--bootstrap'])).toMatchObject({ code: 254 });
    const { code, stderr } = await runToEnd([...alone, '--bootstrap', '-v'], 'word\n');
    expect(code).toBe(0);
    expect(stderr).toContain('"end of stdin"');
    expect(stderr).not.toContain('word');
  });

  test('exits with 254 and one sentence when a port is in use, and starts once it is free', async () => {
    const [port] = await freePorts('127.0.0.1', 1);
    const taken = createServer().listen(port, '127.0.0.1');
    const args = [
      '--id',
      '1',
      '--data',
      join(dir, 'n1'),
      '--listen',
      `127.0.0.1:${port}`,
      '--bootstrap',
    ];
    const first = await runToEnd(args);
    expect(first).toEqual({
      code: 254,
      stderr: `Error: cannot listen for clients: port ${port} on 127.0.0.1 is already in use\n  Stop the process that uses the port, or choose another port.\n`,
    });
    await new Promise((done) => taken.close(done));
    expect((await runToEnd([...args, '--secret-stdin'], 's\n')).code).toBe(0);
    expect(await runToEnd(args)).toMatchObject({
      code: 254,
      stderr: expect.stringContaining('--bootstrap is only for the first start') as string,
    });
  });

  test('reports an invalid directory, invalid flags or a corrupt log in one sentence', async () => {
    writeFileSync(join(dir, 'file'), '');
    await using cluster = await startReplicas(1);
    const [n1] = three(cluster);
    n1.kill('SIGKILL');
    await n1.exited();
    // Damage at the end of a log is a torn write, so a valid group must follow it.
    const log = join(n1.data, 'log');
    writeFileSync(log, Buffer.concat([readFileSync(log).fill(0, 0, 4), encodeGroup([], 100)]));
    const cases: [string[], string][] = [
      [['--id', '1', '--data', n1.data, '--listen', 'none'], 'a group header is corrupt'],
      [['--id', '1', '--data', join(dir, 'file', 'x')], 'cannot write to the data directory'],
      [['--id', '1', '--data', '/proc/nowhere'], 'cannot write to the data directory'],
      [['--id', '99', '--data', dir], 'invalid --id "99": expected a number from 1 to 64'],
      [
        ['--id', '1', '--data', dir, '--peers', '2=10.1.1.1:1'],
        'need a secret to authenticate each other',
      ],
    ];
    for (const [args, message] of cases) {
      const { code, stderr } = await runToEnd(args);
      expect({ code, first: stderr.split('\n')[0] }).toEqual({
        code: 254,
        first: expect.stringContaining(message) as string,
      });
    }
  });

  test('tells a second process which process has locked the data directory', async () => {
    await using cluster = await startReplicas(1);
    const [n1] = three(cluster);
    const { code, stderr } = await runToEnd(['--id', '1', '--data', n1.data, '--listen', 'none']);
    expect({ code, stderr }).toEqual({
      code: 254,
      stderr: expect.stringContaining(`in use by process ${n1.pid}`) as string,
    });
    // In another PID namespace, the file with the pid names no process.
    rmSync(join(n1.data, 'lock'));
    const second = await runToEnd(['--id', '1', '--data', n1.data, '--listen', 'none']);
    expect(second.stderr).toContain('in use by another process');
    n1.kill('SIGKILL');
    await n1.exited();
    await n1.restart();
    expect((await status(n1)).incarnation).toBeGreaterThan(1);
  });
});

test('a restarted replica rejects all requests until it has rejoined with all data', async () => {
  await using toN1 = await Pipe.open();
  await using toN2 = await Pipe.open();
  const pipes = [toN1, toN2];
  await using cluster = await startReplicas(3, ['--time-scale', '5'], (from, to, port) =>
    from === 2 ? (pipes[to] as Pipe).to(port) : port,
  );
  const [n1, , n3] = three(cluster);
  await using before = await Connection.open(n1.port);
  expect(await before.command('SET k old')).toBe('OK');
  n3.kill('SIGKILL');
  await n3.exited();
  // The replica cannot rejoin while its links are stalled, however long the requests below take.
  for (const pipe of pipes) pipe.hold();
  await n3.restart();
  expect(await status(n3)).toMatchObject({ state: 'not-member' });
  await using after = await Connection.open(n3.port);
  const rejected = [
    'GET k',
    'GET absent',
    'STRLEN k',
    'EXISTS k',
    'MGET k absent',
    'SET k new',
    'SET k new NX',
    'SET k new XX GET',
    'SET k new IFEQ old GET',
    'SETNX k new',
    'GETSET k new',
    'DEL k',
    'INCR n',
    'DECRBY n 2',
    'APPEND k x',
    'MSET a 1 b 2',
  ];
  for (const line of rejected) {
    expect(await after.command(line), line).toMatch(/^-NOTMEMBER /);
  }
  expect(await after.command('PING')).toMatch(/^-LOADING /);
  // The others continue without it as soon as they agree on its removal.
  expect(await before.command('GET k')).toBe('old');
  await eventually(async () => (await before.command('SET k newer')) === 'OK');
  expect(await status(n3)).toMatchObject({ state: 'not-member', links: [] });
  for (const pipe of pipes) {
    pipe.letGo();
    pipe.cut();
  }
  // Copying the data takes only milliseconds, and the reads must be frequent enough to overlap it.
  let response = '';
  await expect
    .poll(async () => (response = await after.command('GET k')), { interval: 1, timeout: 30_000 })
    .not.toMatch(/^-(NOTMEMBER|NOTSERVING) /);
  expect(response).toBe('newer');
  const { members } = await status(n1);
  expect(members.map((ref) => ref.inc > 1)).toEqual([false, false, true]);
}, 60_000);

test('an operation that cannot complete fails at its deadline', async () => {
  await using cluster = await startReplicas(3, ['--op-timeout-ms', '300', '--time-scale', '5']);
  const [n1, , n3] = three(cluster);
  await using client = await Connection.open(n1.socket);
  n3.kill('SIGSTOP');
  const started = performance.now();
  await using writer = await Connection.open(n1.socket);
  expect(await writer.command('SET k 1')).toMatch(/^-UNKNOWN /);
  await writer.closed;
  expect(await client.command('GET k')).toMatch(/^-EXPIRED /);
  expect(performance.now() - started).toBeGreaterThan(500);
  n3.kill('SIGCONT');
  await eventually(async () => (await client.command('GET k')) === '1');
});

describe('links', () => {
  test('invalid data and unauthenticated peers cause one log line each and nothing else', async () => {
    await using cluster = await startReplicas(3, ['--time-scale', '5']);
    const [n1] = three(cluster);
    const before = n1.log().length;
    for (const garbage of ['GET / HTTP/1.1\r\n\r\n', '\x05\0\0\0\x01abcd', '\x01\0\0\0\x03']) {
      const socket = connect(n1.peerPort, '127.0.0.1');
      socket.on('error', () => {});
      socket.end(garbage);
      await new Promise((done) => socket.on('close', done));
    }
    const silent = connect(n1.peerPort, '127.0.0.1');
    await pause(200);
    silent.destroy();
    await eventually(async () => n1.log().length >= before + 3);
    await pause(200);
    const lines = n1.log().slice(before);
    expect(lines.map((line) => line.event)).toEqual(
      Array.from({ length: 3 }, () => 'peer connection closed'),
    );
    expect((await status(n1)).counters['linksMade']).toBe(2);
    await using client = await Connection.open(n1.port);
    expect(await client.command('SET k 1')).toBe('OK');
  });

  test('are not established with a different secret or cluster name', async () => {
    await using cluster = await startReplicas(2);
    const [n1] = three(cluster);
    writeFileSync(join(dir, 'secret'), 'another\n');
    const intruders: [string[], string, string][] = [
      [['--secret-file', join(dir, 'secret')], '2', 'wrong cluster secret'],
      [['--cluster', 'elsewhere'], '2', 'another cluster (\\"elsewhere\\")'],
    ];
    for (const [i, [flags, id, reason]] of intruders.entries()) {
      const [peerPort] = await freePorts('127.0.0.1', 1);
      const address = [
        '--peers',
        `1=127.0.0.1:${n1.peerPort}`,
        '--peer-listen',
        `127.0.0.1:${peerPort}`,
      ];
      const data = ['--id', id, '--data', join(dir, `x${i}`), '--listen', 'none'];
      await runToEnd([...data, ...address, ...flags], undefined, () =>
        eventually(async () => n1.stderr().includes(reason), n1.stderr),
      );
      expect(n1.stderr()).toContain(reason);
    }
    expect((await status(n1)).links).toEqual([
      { peer: 'n2', incarnation: 1, roundTripUs: expect.any(Number) as number },
    ]);
  }, 120_000);

  test('are re-established without data loss after they are closed or stalled', async () => {
    await using pipe = await Pipe.open();
    await using cluster = await startReplicas(3, ['-v'], (from, to, port) =>
      from === 1 && to === 0 ? pipe.to(port) : port,
    );
    const [n1, n2] = three(cluster);
    await using client = await Connection.open(n2.port);
    for (let i = 0; i < 10; i++) {
      pipe.cut();
      expect(await client.command(`SET k ${i}`)).toBe('OK');
      // A link that has been up for a while is redialled immediately, before any suspicion arises.
      await pause(300);
    }
    pipe.hold();
    const written = client.command('SET k held');
    // The side that notices first closes the connection, and the other side sees it close.
    await eventually(async () => [n1, n2].some((n) => n.stderr().includes('"link silent"')));
    pipe.letGo();
    const response = await written;
    expect(response).toMatch(/^(OK|-UNKNOWN )/);
    // The lease that n2 held during the stall may still expire, so only a read that it serves counts.
    let value: unknown;
    await eventually(async () => {
      value = await client.command('GET k');
      return !String(value).startsWith('-');
    }, n2.stderr);
    expect(value).toMatch(response === 'OK' ? /^held$/ : /^(held|9)$/);
    await waitForLinks(n1, 2);
    expect((await status(n2)).counters['linksMade']).toBeGreaterThan(3);
  });

  test('a paused replica reads pending data before it considers its peers silent', async () => {
    await using cluster = await startReplicas(2, ['-v', '--time-scale', '5']);
    const [n1, n2] = three(cluster);
    const count = (node: TestReplica, event: string): number =>
      node.log().filter((line) => line.event === event).length;
    const linksMade = count(n1, 'link up');
    n1.kill('SIGSTOP');
    await eventually(async () => count(n2, 'link silent') > 0);
    // One more ping interval ensures that n1's own timeout has passed too, while n2's pings wait in its socket.
    await pause(500);
    n1.kill('SIGCONT');
    await eventually(async () => count(n1, 'link up') > linksMade);
    expect(count(n1, 'link silent')).toBe(0);
  });
});

test('logs every message at -vv, and after HERMES VERBOSE 2', async () => {
  await using cluster = await startReplicas(2);
  const [n1] = three(cluster);
  await using client = await Connection.open(n1.port);
  await client.command('SET quiet 1');
  expect(n1.stderr()).not.toContain('quiet');
  expect(await client.command('HERMES VERBOSE 2')).toBe('OK');
  await client.command('SET loud 1');
  await eventually(async () =>
    n1
      .log()
      .some((line) => line.event === 'receive' && String(line['message']).startsWith('ACK loud ')),
  );
  expect(
    n1
      .log()
      .some((line) => line.event === 'send' && String(line['message']).startsWith('INV loud ')),
  ).toBe(true);
  expect(await client.command('HERMES VERBOSE 3')).toMatch(/^-ERR/);
  expect(show(await client.call('HERMES', 'PEEK', 'loud'))).toMatch(/"value":\{"utf8":"1"\}/);
});
