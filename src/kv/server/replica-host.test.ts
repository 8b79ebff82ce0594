import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { hermes } from '../protocols/hermes/hermes.ts';
import { encodeRequest } from '../../cluster/wire/resp.ts';
import { createDataDirectory, nextIncarnation } from './identity.ts';
import { ledger, ledgers, type LedgerState } from './ledger-protocol.case.ts';
import { openLog } from './log.ts';
import { encodeGroup } from './log-file.ts';
import { ReplicaHost } from './replica-host.ts';
import { freePorts } from '../../cluster/ports.ts';
import { Connection, eventually, show } from './replicas.case.ts';

let dir: string;
let hosts: ReplicaHost[];
let lines: string[];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'hermes-host-'));
  hosts = [];
  lines = [];
  ledgers.length = 0;
});
afterEach(async () => {
  await Promise.all(hosts.map((host) => host.stop()));
  rmSync(dir, { recursive: true });
});

interface Overrides {
  readonly secret?: string;
  readonly cluster?: string;
  readonly inc?: number;
  readonly onFatal?: (error: Error) => void;
}

/** Starts fully connected ledger replicas in this process. */
async function start(count: number, overrides: readonly Overrides[] = []): Promise<LedgerState[]> {
  const ports = await freePorts('127.0.0.1', count);
  const from = ledgers.length;
  for (let id = 0; id < count; id++) {
    const {
      secret = 'word',
      cluster = 'c',
      inc = 1,
      onFatal = (error: Error): void => void lines.push(`fatal ${error.message}`),
    } = overrides[id] ?? {};
    const peers = ports.flatMap((port, i) =>
      i === id ? [] : [[i, { host: '127.0.0.1', port }] as const],
    );
    hosts.push(
      await ReplicaHost.start({
        protocol: ledger,
        self: { id, inc },
        cluster,
        secret: Buffer.from(secret),
        listen: { host: '127.0.0.1', port: 0 },
        socket: join(dir, `n${id + 1}.sock`),
        peerListen: { host: '127.0.0.1', port: ports[id] as number },
        peers: new Map(peers),
        dataDir: await directory(id),
        timeScale: 1,
        opTimeoutMs: 1000,
        bugs: new Set(),
        options: {},
        seed: 1,
        log: openLog(`n${id + 1}`, 2, (text) => lines.push(...text.trim().split('\n'))),
        onFatal,
      }),
    );
  }
  return ledgers.slice(from);
}

async function directory(id: number): Promise<string> {
  const path = join(dir, `n${id + 1}`);
  await createDataDirectory(path);
  return path;
}

const client = (i: number): Promise<Connection> => Connection.open(hosts[i]?.port as number);
const linked = (i: number, count: number): Promise<void> =>
  eventually(async () => hosts[i]?.status().links.length === count);

describe('an interrupted first boot', () => {
  const n1 = { id: 0, cluster: 'c', protocol: 'hermes' };

  /** Boots a single-node replica in a directory, as its process would. */
  async function boot(bootstrap: boolean): Promise<ReplicaHost> {
    const host = await ReplicaHost.start({
      protocol: hermes,
      self: { id: 0, inc: await nextIncarnation(await directory(0), n1, bootstrap, Date.now()) },
      cluster: 'c',
      secret: Buffer.from('word'),
      listen: undefined,
      socket: undefined,
      peerListen: undefined,
      peers: new Map(),
      dataDir: join(dir, 'n1'),
      timeScale: 1,
      opTimeoutMs: 1000,
      bugs: new Set(),
      options: {},
      seed: 1,
      log: openLog('n1', 0, (text) => lines.push(text)),
      onFatal: (error) => void lines.push(`fatal ${error.message}`),
    });
    hosts.push(host);
    return host;
  }

  const incarnation = (): string => readFileSync(join(dir, 'n1', 'incarnation'), 'utf8');

  /** Returns the log of a completed first boot. */
  async function wholeLog(): Promise<Buffer> {
    await (await boot(true)).stop();
    const bytes = readFileSync(join(dir, 'n1', 'log'));
    rmSync(join(dir, 'n1'), { recursive: true });
    return bytes;
  }

  test.each([
    ['a crash before any write', () => undefined],
    ['a crash during the first record', (log: Buffer) => log.subarray(0, log.length - 3)],
    ['a crash before its completion was recorded', (log: Buffer) => log],
  ])('is repeated after %s, and the acceptor votes', async (_when, left) => {
    const log = left(await wholeLog());
    expect(await nextIncarnation(await directory(0), n1, true, Date.now())).toBe(1);
    expect(incarnation()).toBe('0 n1 c hermes/1\n');
    if (log !== undefined) writeFileSync(join(dir, 'n1', 'log'), log);
    const host = await boot(false);
    expect(host.status()).toMatchObject({ incarnation: 1, vote: 'yes' });
    expect(incarnation()).toBe('1 n1 c hermes/3\n');
    await eventually(async () => host.status().state === 'serving');
  });

  test('treats a later boot without a log as an acceptor that lost its disk', async () => {
    await wholeLog();
    expect((await boot(false)).status()).toMatchObject({ vote: 'lost' });
  });
});

describe('the durability contract', () => {
  test('defers a response and a message until the sync, while other effects overtake them', async () => {
    const [one, two] = (await start(2)) as [LedgerState, LedgerState];
    await linked(0, 1);
    await using a = await client(0);
    await using b = await client(0);
    await Promise.all([a.command('PING'), b.command('PING')]);
    const output = [a.command('SET k 1'), b.command('HERMES tell first'), a.command('GET k')];
    expect(await Promise.all(output)).toEqual(['OK', 'first', '1']);
    await eventually(async () => two.heard.length === 2);
    expect(two.heard.map((h) => h.text)).toEqual(['first', 'k=1']);
    expect(two.heard[0]?.from).toEqual({ id: 0, inc: 1 });
    expect(one.durable.at(-1)).toBe(1);
    expect(readFileSync(join(dir, 'n1', 'log')).includes('k=1')).toBe(true);
  });

  test('recovers appended records after a restart, with a checkpoint replacing earlier ones', async () => {
    await start(1);
    await using a = await client(0);
    await Promise.all(['SET a 1', 'SET b 2'].map((line) => a.command(line)));
    expect(await a.command('HERMES forget')).toBe(':0');
    expect(await a.command('SET c 3')).toBe('OK');
    await hosts.pop()?.stop();
    const [again] = (await start(1)) as [LedgerState];
    expect([...again.values.keys()]).toEqual(['c']);
  });

  test('rejects a log that another protocol wrote', async () => {
    await directory(0);
    writeFileSync(join(dir, 'n1', 'log'), encodeGroup([Buffer.from([200, 1])], 1));
    await expect(start(1)).rejects.toThrow(/contains records that are not valid for ledger/);
  });
});

test('a removed node restarts with a higher incarnation, new links and its log', async () => {
  const [, two] = (await start(2)) as [LedgerState, LedgerState];
  await linked(0, 1);
  await using a = await client(0);
  await a.command('SET k 1');
  const pending = a.command('INCR k');
  await using other = await client(0);
  expect(await other.command('HERMES reborn')).toBe('OK');
  expect(await pending).toMatch(/^-UNKNOWN /);
  await eventually(async () => ledgers.length === 3);
  const reincarnated = ledgers[2] as LedgerState;
  expect(reincarnated.incarnation).toBeGreaterThan(1);
  expect([...reincarnated.values.keys()]).toEqual(['k']);
  expect(readFileSync(join(dir, 'n1', 'incarnation'), 'utf8')).toBe(
    `${reincarnated.incarnation} n1 c ledger/1\n`,
  );
  expect(
    await nextIncarnation(join(dir, 'n1'), { id: 0, cluster: 'c', protocol: 'ledger' }, false, 0),
  ).toBe(reincarnated.incarnation + 1);
  await eventually(
    async () => hosts[1]?.status().links[0]?.incarnation === reincarnated.incarnation,
  );
  expect(await other.command('HERMES tell back')).toBe('back');
  await eventually(async () => two.heard.at(-1)?.from.inc === reincarnated.incarnation);
});

test('fires timers once in local time, and never fires cancelled ones', async () => {
  const [one] = (await start(1)) as [LedgerState];
  await using a = await client(0);
  expect(await a.command('HERMES wait t1')).toBe('OK');
  expect(await a.command('HERMES wait t1')).toBe('OK');
  expect(one.timers).toEqual(['t1', 't1']);
  expect(await a.command('HERMES crash')).toBe('-ERR no');
});

test('notifies the state machine when a client resets its connection before the response', async () => {
  const [one] = (await start(1)) as [LedgerState];
  const a = await client(0);
  await a.command('HERMES ORDER OFF');
  void a.command('INCR k').catch(() => undefined);
  void a.command('MSET b 1 k 2').catch(() => undefined);
  await eventually(async () => lines.some((line) => line.includes('"machine asked","key":"b"')));
  a.socket.resetAndDestroy();
  await eventually(async () => one.gone.length > 0);
});

test('a restarted peer replaces its older link, and its earlier incarnation is rejected', async () => {
  await start(2, [{}, { inc: 7 }]);
  await linked(0, 1);
  expect(hosts[0]?.status().links).toMatchObject([{ peer: 'n2', incarnation: 7 }]);
  const [first] = hosts as [ReplicaHost];
  const late = await ReplicaHost.start({
    protocol: ledger,
    self: { id: 1, inc: 3 },
    cluster: 'c',
    secret: Buffer.from('word'),
    listen: undefined,
    socket: undefined,
    peerListen: undefined,
    peers: new Map([[0, { host: '127.0.0.1', port: first.peerPort as number }]]),
    dataDir: await directory(8),
    timeScale: 1,
    opTimeoutMs: 1000,
    bugs: new Set(),
    options: {},
    seed: 1,
    log: openLog('late', 0, () => {}),
    onFatal: () => {},
  });
  hosts.push(late);
  await eventually(async () => lines.some((line) => line.includes('an earlier incarnation of n2')));
  expect(late.status().links).toEqual([]);
  expect(hosts[0]?.status().links).toMatchObject([{ incarnation: 7 }]);
});

test.each([
  [{ secret: 'other' }, 'wrong cluster secret'],
  [{ cluster: 'other' }, 'another cluster'],
])('does not link with %o', async (override, reason) => {
  await start(2, [{}, override]);
  await eventually(async () => lines.some((line) => line.includes(reason)));
  expect(hosts.map((host) => host.status().links)).toEqual([[], []]);
});

test('messages for a peer without a link are dropped and counted', async () => {
  await start(2, [{}, { secret: 'other' }]);
  await using a = await client(0);
  await a.command('HERMES tell nobody');
  expect(hosts[0]?.status().counters['dropsDown']).toBe(1);
});

test('status, info and verbosity', async () => {
  await start(1);
  await using a = await Connection.open(join(dir, 'n1.sock'));
  const status = JSON.parse(await a.command('HERMES STATUS')) as Record<string, unknown>;
  expect(status).toMatchObject({
    name: 'n1',
    protocol: 'ledger',
    state: 'serving',
    clients: 1,
    links: [],
    version: expect.stringMatching(/^\d/) as string,
  });
  expect(status['memoryBytes']).toBeGreaterThan(1e6);
  expect(await a.command('INFO server hermes')).toMatch(/server_name:hermes[^]*lease_left_us:5/);
  expect(await a.command('INFO nothing')).toBe('');
  await a.command('SET k v');
  expect(await a.command('DBSIZE')).toBe(':1');
  expect(await a.command('HERMES PEEK k')).toBe('{"value":{"utf8":"v"},"ts":"0","state":"here"}');
  expect(show(await a.raw(encodeRequest(['SET', 'bin', Buffer.from([0xff])])))).toBe('OK');
  expect(await a.command('HERMES PEEK bin')).toContain('{"b64":"/w=="}');
  const before = lines.length;
  expect(await a.command('HERMES VERBOSE 0')).toBe('OK');
  await a.command('SET k w');
  expect(lines.length).toBe(before);
  expect(await a.command('HERMES VERBOSE x')).toMatch(/^-ERR/);
});

describe('connection and server commands', () => {
  test.each([
    ['PING', 'PONG'],
    ['PING a b', "-ERR wrong number of arguments for 'ping' command"],
    ['ECHO x', 'x'],
    ['AUTH a b c', '-ERR syntax error'],
    ['AUTH bob x', /^-WRONGPASS/],
    ['AUTH x', /^-ERR AUTH <password> called without any password/],
    ['AUTH default x', 'OK'],
    ['SELECT x', '-ERR value is not an integer or out of range'],
    ['SELECT 0', 'OK'],
    ['SELECT 3', '-ERR DB index is out of range'],
    ['HELLO', /proto :2/],
    ['HELLO x', /^-ERR Protocol version/],
    ['HELLO 9', /^-NOPROTO/],
    ['HELLO 2 SETNAME me', /id :\d/],
    ['HELLO 3 AUTH default x SETNAME me', /proto=:3/],
    ['HELLO 3 SETNAME \u0007', /^-ERR Client names/],
    ['HELLO 3 WHAT', /^-ERR Syntax error in HELLO/],
    ['CLIENT ID', /^:\d+$/],
    ['CLIENT GETNAME', 'nil'],
    ['CLIENT SETNAME', /^-ERR wrong number/],
    ['CLIENT SETNAME \u0007', /^-ERR Client names/],
    ['CLIENT SETNAME me', 'OK'],
    ['CLIENT SETINFO lib-ver 1', 'OK'],
    ['CLIENT SETINFO lib-name \u0007', /^-ERR lib-name cannot/],
    ['CLIENT SETINFO what 1', /^-ERR Unrecognized option/],
    ['CLIENT SETINFO what', /^-ERR wrong number/],
    ['CLIENT LIST', /addr=127/],
    ['CLIENT INFO', /resp=2/],
    ['CLIENT NO-EVICT on', 'OK'],
    ['CLIENT HELP', /^\[CLIENT/],
    ['CLIENT WHAT', /^-ERR unknown subcommand/],
    ['CONFIG GET', /^-ERR wrong number/],
    ['CONFIG GET max*', '[maxmemory 0 maxmemory-policy noeviction]'],
    ['CONFIG SET a b', /^-ERR CONFIG SET is not supported/],
    ['CONFIG RESETSTAT', 'OK'],
    ['CONFIG HELP', /^\[CONFIG/],
    ['CONFIG WHAT', /^-ERR unknown subcommand/],
    ['COMMAND', /^\[\[get :2/],
    ['COMMAND COUNT', /^:\d+$/],
    ['COMMAND LIST', /^\[get set/],
    ['COMMAND INFO get what', /nil\]$/],
    ['COMMAND DOCS get what', /^\[get \[summary/],
    ['COMMAND DOCS', /mset/],
    ['COMMAND HELP', /^\[COMMAND/],
    ['COMMAND WHAT', /^-ERR unknown subcommand/],
    ['HERMES VIEW', '{"memberNames":[],"epoch":1,"state":"serving","members":[]}'],
    ['HERMES PEEK', /^-ERR wrong number/],
    ['HERMES HELP', /^\[HERMES WHO .*HERMES STATUS/],
    ['HERMES WHO', /^\{"cluster":"[^"]+","name":"n\d"\}$/],
    ['HERMES WHAT', /^-ERR unknown subcommand/],
    ['RESET', 'RESET'],
    ['QUIT', 'OK'],
    ['NOPE', /^-ERR unknown command/],
    ['MGET a b', '[nil nil]'],
  ])('%s', async (line, response) => {
    await start(1);
    await using a = await client(0);
    const got = await a.command(line);
    if (typeof response === 'string') expect(got).toBe(response);
    else expect(got).toMatch(response);
  });
});
