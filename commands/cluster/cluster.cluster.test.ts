/** End-to-end tests of the cluster commands. Each command runs in its own process. */
import { utf8Text } from '../../src/base/encodings.ts';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import {
  netnsSkipReason,
  eventually,
  usePrivateStateDirectory,
  findClusterProcesses,
} from '../../src/cluster/lab.case.ts';
import { stopAllClusters } from '../../src/cli/cluster/down.ts';
import { RespClient } from '../../src/cluster/target/resp-client.ts';
import { type Ended, start as program } from '../../src/cli/start.case.ts';

const state = usePrivateStateDirectory();
afterEach(async () => {
  await stopAllClusters();
  expect(await eventually(() => findClusterProcesses(state.root).length === 0, 20_000)).toBe(true);
});
afterAll(() => state.remove());

const start = (...words: string[]) =>
  program(['cluster', ...words], { HERMES_RUNTIME: 'process', NO_COLOR: '1' });
const hermes = (...words: string[]): Promise<Ended> => start(...words).ended;

/** Runs a command that must succeed and returns its stdout. */
async function runOk(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await hermes(...words);
  expect(stderr.replaceAll(/^cluster .*$\n/gm, '')).toBe('');
  expect(code).toBe(0);
  return stdout;
}

/** Sends one RESP request over TCP and returns the text of the reply. */
async function send(address: string, ...args: string[]): Promise<string> {
  const [host = '', port] = address.split(':');
  const client = await RespClient.open({ host, port: Number(port) }, AbortSignal.timeout(2_000));
  const reply = await client.request(args);
  client.close();
  if (reply.type === 'error') return `-${reply.code}`;
  if (reply.type === 'bulk') return utf8Text(reply.value);
  return reply.type === 'simple' ? reply.text : reply.type;
}

interface Report {
  readonly nodes: readonly { name: string; address: string; state: string }[];
  readonly faults: readonly { kind: string }[];
}

const report = async (name: string): Promise<Report> =>
  JSON.parse(await runOk('status', '--name', name, '--json')) as Report;
const states = async (name: string): Promise<string[]> =>
  (await report(name)).nodes.map((node) => `${node.name} ${node.state}`);

/** Polls until `ask` returns the expected value. On timeout, fails with the last value. */
async function pollUntil(send: () => Promise<string>, expected: string): Promise<void> {
  let output = '';
  for (let i = 0; i < 200 && output !== expected; i++) {
    if (i > 0) await new Promise((resolve) => setTimeout(resolve, 50));
    output = await send();
  }
  expect(output).toBe(expected);
}

/** Each poll starts a process, which would slow down the nodes if the interval were short. */
const STATUS_POLL = { interval: 500, timeout: 30_000 };

/** Waits until the cluster consists of exactly these nodes and all of them are serving. */
async function serve(name: string, nodes: readonly string[]): Promise<void> {
  const expected = nodes.map((node) => `${node} serving`);
  await expect.poll(() => states(name), STATUS_POLL).toEqual(expected);
}

// The runtimes have their own conformance suite, so each scenario here runs on only one of them.

describe('hermes cluster, faults', () => {
  const kind = 'process';

  test('starts a cluster, injects and heals faults, and stops it', async () => {
    const up = JSON.parse(await runOk('up', '--runtime', kind, '--name', kind, '--json')) as Report;
    expect(up).toMatchObject({ name: kind, runtime: kind, protocol: 'hermes' });
    const [n1 = '', n2 = '', n3 = ''] = up.nodes.map(({ address }) => address);
    expect(n1).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(await states(kind)).toEqual(['n1 serving', 'n2 serving', 'n3 serving']);
    const table = await runOk('status');
    expect(table).toContain(`cluster ${kind} · hermes · ${kind} · up`);
    expect(table).toContain(`n2    serving  ${n2}`);

    expect(await send(n1, 'SET', 'greeting', 'hello')).toBe('OK');
    expect(await send(n3, 'GET', 'greeting')).toBe('hello');

    const cut = await runOk('partition', 'n1', '/', 'n2', 'n3', '--name', kind);
    expect(cut).toMatch(new RegExp(`to heal it: .* cluster heal --name ${kind}`));
    expect(await runOk('status', '--name', kind)).toMatch(/partition links \{n1 \| n2 n3\}/);
    // Once its lease expires, the node rejects requests immediately.
    expect(await send(n1, 'SET', 'lonely', 'cut')).toMatch(/^-(UNKNOWN|NOTSERVING|EXPIRED)$/);
    await pollUntil(() => send(n1, 'GET', 'greeting'), '-NOTSERVING');
    // The other nodes resume once they have committed a view without n1.
    await pollUntil(() => send(n3, 'SET', 'greeting', 'hello'), 'OK');
    expect(await runOk('heal', '--name', kind)).toMatch(/^#\d+ healed: .*frames lost/);
    expect(await runOk('heal', '--name', kind)).toBe('no active faults\n');

    await serve(kind, ['n1', 'n2', 'n3']);
    await runOk('pause', 'n2', '--name', kind);
    await expect
      .poll(() => states(kind), STATUS_POLL)
      .toEqual(['n1 serving', 'n2 paused', 'n3 serving']);
    expect(await runOk('resume', 'n2', '--name', kind)).toMatch(/^n2 resumed after \d+\.\d s\n$/);
    await serve(kind, ['n1', 'n2', 'n3']);

    const lost = await runOk(
      'fault',
      'messages:repeat',
      'n1',
      '--set',
      'percent=100',
      '--for',
      '200ms',
      '--name',
      kind,
    );
    expect(lost).toMatch(/^#\d+ messages repeat 100 % .*\n#\d+ healed: /);

    const killed = await runOk('kill', 'n3', '--name', kind, '--json');
    expect(JSON.parse(killed)).toEqual({ nodes: ['n3'] });
    expect((await states(kind))[2]).toBe('n3 down');
    await pollUntil(() => send(n1, 'SET', 'greeting', 'without n3'), 'OK');
    expect(await runOk('heal', '--name', kind)).toContain('still down: n3');
    expect(await runOk('restart', 'n3', '--name', kind)).toMatch(/^n3 restarted, incarnation \d+/);
    await serve(kind, ['n1', 'n2', 'n3']);
    expect(await send(n3, 'GET', 'greeting')).toBe('without n3');
    expect((await report(kind)).faults).toEqual([]);
    expect(await runOk('logs', 'n3', '-n', '100', '--name', kind)).toMatch(
      /"started"[^]*"started"/,
    );
    expect(await runOk('down', '--name', kind)).toContain(`✔ cluster ${kind} is down\n`);
    expect(findClusterProcesses(state.root)).toEqual([]);
  });
});

/** These tests assert exact views, so a busy machine must not cause a live replica to be suspected. */
const SLOW_TIMERS = ['--time-scale', '3'];

interface Membership extends Report {
  readonly view: { epoch: number; members: string[]; copying: string[] };
  readonly leader: string;
  readonly founders: readonly string[];
}

const membersRuntime = (await netnsSkipReason()) === undefined ? 'netns' : 'process';

describe('hermes cluster, members', () => {
  const kind = membersRuntime;

  test('updates the view and loses no data when nodes join, leave, rejoin or are replaced (nightly)', async () => {
    const up = JSON.parse(
      await runOk('up', '--runtime', kind, '--name', kind, '--json', ...SLOW_TIMERS),
    ) as Report;
    const n1 = up.nodes[0]?.address ?? '';
    const members = async (): Promise<Membership> =>
      JSON.parse(await runOk('status', '--name', kind, '--json')) as Membership;
    expect(await send(n1, 'SET', 'k', 'v')).toBe('OK');
    expect(await members()).toMatchObject({
      view: { epoch: 1, members: ['n1', 'n2', 'n3'], copying: [] },
      leader: 'n1',
      founders: ['n1', 'n2', 'n3'],
    });

    const joined = JSON.parse(await run(kind, 'join', '--json')) as {
      node: string;
      address: string;
    };
    expect(joined).toMatchObject({ node: 'n4', keys: 1, members: ['n1', 'n2', 'n3', 'n4'] });
    expect(await send(joined.address, 'GET', 'k')).toBe('v');
    expect(await run(kind, 'leave', 'n4')).toMatch(
      /^✔ n4 has left: view \d+ {n1 n2 n3} .*\n.*has stopped/,
    );
    expect(await states(kind)).toEqual(['n1 serving', 'n2 serving', 'n3 serving', 'n4 left']);
    expect(await run(kind, 'join', '--node', 'n4')).toMatch(/^✔ n4 has joined: .*n4}   1 key /);

    expect(await run(kind, 'leave', 'n1')).toMatch(/^✔ n1 has left: .*\n.*process keeps running/);
    expect(await send(n1, 'GET', 'k')).toBe('-NOTMEMBER');
    expect(await run(kind, 'join', '--node', 'n1')).toMatch(/^✔ n1 has joined/);
    expect(await send(n1, 'GET', 'k')).toBe('v');

    await runOk('kill', 'n2', '--name', kind);
    const replaced = await run(kind, 'replace', 'n2');
    expect(replaced).toMatch(/^✔ n5 has replaced n2: view \d+ {n1 n3 n4 n5}/);
    expect(replaced).toContain('2 of 3 voters remain (n1 n3): all of them must be up');
    const n5 = (await report(kind)).nodes.find(({ name }) => name === 'n5');
    expect(await send(n5?.address ?? '', 'GET', 'k')).toBe('v');
    const refused = await hermes('replace', 'n3', '--name', kind);
    expect(refused.code).toBe(254);
    expect(refused.stderr).toMatch(/lose quorum permanently.*\n.*restart n3/);
  });
});

describe('hermes cluster fault', () => {
  test('shows a member fault in the view and reverts it on heal', async () => {
    const kind = 'process';
    await runOk('up', '--runtime', kind, '--name', kind, ...SLOW_TIMERS);
    const view = async (): Promise<string[]> =>
      (JSON.parse(await runOk('status', '--name', kind, '--json')) as Membership).view.members;
    const fault = await run(kind, 'fault', 'member:leave', 'n2', '--json');
    expect(JSON.parse(fault)).toMatchObject({ nodes: ['n2'], bitten: true, counters: { left: 1 } });
    expect(await view()).toEqual(['n1', 'n3']);
    expect(await run(kind, 'heal')).toContain('1 rejoined');
    expect((await view()).toSorted()).toEqual(['n1', 'n2', 'n3']);

    await run(kind, 'fault', 'member:join');
    await run(kind, 'kill', 'n2');
    expect(await run(kind, 'heal')).toMatch(/^healing .* may wait for the restart of n2 .*\n#\d+ /);
  });
});

/** Runs a command that must succeed and returns its stdout. The command may print progress on stderr. */
async function run(cluster: string, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await hermes(...words, '--name', cluster);
  expect({ code, stderr: code === 0 ? '' : stderr }).toEqual({ code: 0, stderr: '' });
  return stdout;
}

describe('hermes cluster', () => {
  test('exits with 254 and suggests a fix on a usage error (nightly)', async () => {
    await runOk('up', '--nodes', '2');
    const wrong: [string[], RegExp][] = [
      [['up'], /a cluster "default" is already running.*\n.*cluster down/],
      [['up', '--name', '../x'], /Invalid cluster name/],
      [['up', '--name', 'b', '--protocol', 'gossip'], /Unknown protocol "gossip".*\n.*hermes/],
      [['up', '--name', 'b', '--runtime', 'moon'], /unknown runtime "moon"/],
      [['up', '--name', 'b', '--time-scale', '-1'], /expected a positive number/],
      [['status', '--name', 'b'], /no cluster named "b".*\n.*Running: default/],
      [['partition', 'n1', '/', 'n9'], /unknown node n9.*\n.*n1, n2/],
      [['partition'], /a group has no nodes/],
      [['pause'], /expected at least one node/],
      [['resume', 'n1'], /n1 is not paused/],
      [['restart', 'n1'], /n1 is already running/],
      [['fault', 'loss'], /does not support loss faults/],
      [['fault', 'messages:lose', '--set', 'percent'], /expected NAME=NUMBER/],
      [['heal', '7'], /fault 7 is not active/],
      [['logs', 'n4'], /unknown node n4/],
      [['join', '--node', 'n9'], /unknown node n9.*\n.*n1, n2.*add a new one/],
      [['join', '--node', 'n1'], /n1 is already a member/],
      [['leave', 'n9'], /unknown node n9/],
      [['replace', 'n9'], /unknown node n9/],
      [['reset'], /it serves 0 keys, and all of its data will be moved aside.*\n.*--yes/],
    ];
    for (const [words, message] of wrong) {
      const { code, stderr, stdout } = await hermes(...words);
      expect(stderr, words.join(' ')).toMatch(message);
      expect(stderr).not.toMatch(/\n\s+at /);
      expect({ code, stdout }, words.join(' ')).toEqual({ code: 254, stdout: '' });
    }
    expect(await runOk('down', '--all')).toBe('✔ cluster default is down\n');
    expect(await runOk('down', '--all')).toBe('no cluster is running\n');
    expect(await runOk('status')).toContain('no cluster is running');
  });

  test('cleans up when interrupted during startup', async () => {
    const { child, ended } = start('up', '--nodes', '5');
    // The four processes are the CLI, the supervisor, its watchdog and the first replica.
    expect(await eventually(() => findClusterProcesses(state.root).length >= 4, 20_000)).toBe(true);
    child.kill('SIGINT');
    const { stderr } = await ended;
    expect(child.signalCode).toBe('SIGINT');
    expect(stderr).toContain('stopped by SIGINT');
    expect(findClusterProcesses(state.root)).toEqual([]);
    expect(await runOk('down', '--all')).toBe('no cluster is running\n');
  });
});
