/** Checks exactly-once commands on real processes and sockets. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect as dial, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { extract } from 'tar';
import { describe, expect, test, vi } from 'vitest';
import { Definite } from '../../base/operation.ts';
import { freePorts } from '../../cluster/ports.ts';
import { RespClient } from '../../cluster/target/resp-client.ts';
import { MAX_UNACKNOWLEDGED } from '../protocols/rsm/client-table.ts';
import { COMPACT_AFTER } from '../protocols/rsm/log.ts';
import { LOG_PROTOCOLS } from '../protocols/rsm/log-protocols.ts';
import { pause, show, startReplicas } from '../server/replicas.case.ts';
import { type ConnectOptions, type Connection, connect } from './connect.ts';
import { Counter, type CounterCluster, startCounters } from './counter.case.ts';
import { parseAddress } from './parse-address.ts';
import { serve } from './serve.ts';

type Client = Connection<number, number, null, number> & Disposable;

/** The default timeout is long, because a busy machine responds slowly. */
function open(addresses: readonly string[], options: ConnectOptions = {}): Client {
  const client = connect<number, number, null, number>(addresses, {
    exactlyOnce: true,
    timeoutMs: 30_000,
    ...options,
  });
  return { ...client, [Symbol.dispose]: client.close };
}

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  await vi.waitUntil(condition, { timeout: 60_000, interval: 20 });
}

async function findLeader(cluster: CounterCluster): Promise<number> {
  let leader = -1;
  await until(async () => {
    const reports = await Promise.all([0, 1, 2].map(cluster.report));
    leader = reports.findIndex(({ role }) => role === 'leader');
    return leader >= 0;
  });
  return leader;
}

function oneTo(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

test.each(LOG_PROTOCOLS)(
  '%s applies each increment once across leader crashes, snapshots, a pause and restarts',
  async (protocol) => {
    await using cluster = await startCounters(protocol);
    const clients = [0, 1, 2].map((first) =>
      open([...cluster.addresses.slice(first), ...cluster.addresses.slice(0, first)]),
    );
    const values: number[] = [];
    const errors: unknown[] = [];
    let isRunning = true;
    const increment = async (client: Client): Promise<void> => {
      while (isRunning) {
        values.push(await client.do(1));
        await pause(10);
      }
    };
    const workers = clients.flatMap((client) =>
      oneTo(30).map(() => increment(client).catch((error: unknown) => errors.push(error))),
    );
    const advance = async (count: number): Promise<void> => {
      const target = values.length + count;
      await until(() => values.length >= target || errors.length > 0);
      expect(errors).toEqual([]);
    };
    try {
      await advance(200);
      const crashed = await findLeader(cluster);
      await cluster.kill(crashed);
      // The others compact their logs meanwhile, so the restarted replica needs a snapshot from the leader.
      await advance(COMPACT_AFTER + 100);
      await cluster.start(crashed);
      await until(async () => (await cluster.report(crashed)).restores > 0);

      const paused = await findLeader(cluster);
      cluster.signal(paused, 'SIGSTOP');
      await advance(500);
      cluster.signal(paused, 'SIGCONT');

      await Promise.all([0, 1, 2].map(cluster.kill));
      await Promise.all([0, 1, 2].map((index) => cluster.start(index)));
      await advance(200);
      isRunning = false;
      await Promise.all(workers);

      expect(errors).toEqual([]);
      expect(values.toSorted((a, b) => a - b)).toEqual(oneTo(values.length));
      expect(await clients[0]?.ask(null)).toBe(values.length);
      for (const index of [0, 1, 2]) {
        await until(async () => (await cluster.report(index)).value === values.length);
        expect((await cluster.report(index)).restores).toBeGreaterThan(0);
      }
    } finally {
      isRunning = false;
      for (const client of clients) client.close();
    }
  },
);

interface Replica extends AsyncDisposable {
  readonly address: string;
  readonly counter: Counter;
}

/** Starts a one-replica cluster in this process, on a new data directory unless `existing` is given. */
async function serveCounter(
  protocol: (typeof LOG_PROTOCOLS)[number] = 'raft',
  existing?: string,
): Promise<Replica> {
  const data = existing ?? mkdtempSync(join(tmpdir(), 'hermes-once-'));
  const [address = '', peer = ''] = (await freePorts('127.0.0.1', 2)).map(
    (port) => `127.0.0.1:${port}`,
  );
  const counter = new Counter();
  const begin = existing === undefined;
  const served = await serve({
    id: 1,
    replicas: { 1: peer },
    listen: address,
    data,
    machine: counter,
    begin,
    protocol,
  });
  await until(() => served.status().role === 'leader');
  return {
    address,
    counter,
    async [Symbol.asyncDispose]() {
      await served.stop();
      if (begin) rmSync(data, { recursive: true });
    },
  };
}

interface Proxy extends Disposable {
  readonly address: string;
  /** The address to which new connections are forwarded. */
  target: string;
  /** Whether new connections are closed instead of forwarded. */
  isDown: boolean;
  /** Runs instead of forwarding the next response, after which the proxy closes that connection. */
  onLostResponse: (() => void) | undefined;
}

async function startProxy(target: string): Promise<Proxy> {
  const server = createServer((client) => {
    if (proxy.isDown) return void client.destroy();
    const upstream = dial(parseAddress(proxy.target));
    client.pipe(upstream);
    upstream.on('data', (bytes: Buffer) => {
      const { onLostResponse } = proxy;
      if (onLostResponse === undefined) return void client.write(bytes);
      proxy.onLostResponse = undefined;
      onLostResponse();
      client.destroy();
    });
    for (const socket of [client, upstream])
      socket
        .on('error', () => {})
        .on('close', () => [client, upstream].map((end) => end.destroy()));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const proxy: Proxy = {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    target,
    isDown: false,
    onLostResponse: undefined,
    [Symbol.dispose]: () => void server.close(),
  };
  return proxy;
}

async function rejection(promise: Promise<unknown>): Promise<[kind: string, message: string]> {
  const error = (await promise.then(
    () => expect.unreachable(),
    (thrown: unknown) => thrown,
  )) as Error;
  return [error instanceof Definite ? 'definite' : 'indeterminate', error.message];
}

describe('one replica', () => {
  test.for([
    { exactlyOnce: true, expected: 2 },
    { exactlyOnce: false, expected: 3 },
  ])(
    'a retry after a lost response returns $expected with exactlyOnce: $exactlyOnce',
    async ({ exactlyOnce, expected }) => {
      await using replica = await serveCounter();
      using proxy = await startProxy(replica.address);
      using client = open([proxy.address], { exactlyOnce });
      await client.do(1);
      proxy.onLostResponse = () => {};
      expect(await client.do(1).catch(() => client.do(1))).toBe(expected);
      expect(proxy.onLostResponse).toBeUndefined();
      expect(replica.counter.value).toBe(expected);
    },
  );

  test('the error of a rejected command is definite, even if its first response is lost', async () => {
    await using replica = await serveCounter();
    using proxy = await startProxy(replica.address);
    using client = open([proxy.address]);
    await client.do(1);
    proxy.onLostResponse = () => {};
    expect(await rejection(client.do(-1))).toEqual(['definite', 'the delta is negative']);
  });

  test('a retry after the lease has expired is indeterminate, and the client keeps working', async () => {
    await using replica = await serveCounter();
    using proxy = await startProxy(replica.address);
    using client = open([proxy.address], { leaseMs: 1_000 });
    await client.do(0);
    proxy.onLostResponse = () => (proxy.isDown = true);
    const lost = rejection(client.do(1));
    await pause(4_000);
    proxy.isDown = false;
    expect(await lost).toEqual(['indeterminate', expect.stringContaining('session expired')]);
    expect(await client.do(1)).toBe(2);
  });

  test('an idle client keeps working after its session has expired and its connection has failed', async () => {
    await using replica = await serveCounter();
    using proxy = await startProxy(replica.address);
    using client = open([proxy.address], { leaseMs: 1_000 });
    await client.do(1);
    await pause(3_000);
    proxy.onLostResponse = () => {};
    expect(await client.do(1)).toBe(2);
  });

  test('a first attempt in an unknown session moves to a new session', async () => {
    await using first = await serveCounter();
    await using second = await serveCounter();
    using proxy = await startProxy(first.address);
    using client = open([proxy.address]);
    using other = open([second.address]);
    expect([await client.do(1), await other.do(10)]).toEqual([1, 10]);
    // The query loses its connection, so the next command reaches a cluster whose first session is another client's.
    proxy.onLostResponse = () => (proxy.target = second.address);
    expect(await client.ask(null)).toBe(10);
    expect([await client.do(1), await other.do(10)]).toEqual([11, 21]);
  });

  test('commands beyond the window wait for their turn', async () => {
    await using replica = await serveCounter();
    using client = open([replica.address]);
    const expected = oneTo(3 * MAX_UNACKNOWLEDGED);
    const values = await Promise.all(expected.map(() => client.do(1)));
    expect(values.toSorted((a, b) => a - b)).toEqual(expected);
  });

  test('a timeout or close() is indeterminate only for a command that was sent', async () => {
    await using replica = await serveCounter();
    using proxy = await startProxy(replica.address);
    using client = open([proxy.address]);
    await client.do(1);
    proxy.onLostResponse = client.close;
    expect(await rejection(client.do(1))).toEqual(['indeterminate', 'The client is closed']);
    expect(await rejection(client.do(1))).toEqual(['definite', 'The client is closed']);

    using impatient = open([proxy.address], { timeoutMs: 3_000 });
    await impatient.do(1);
    // The retries are refused, which does not make the first attempt definite.
    proxy.onLostResponse = proxy[Symbol.dispose];
    expect((await rejection(impatient.do(1)))[0]).toBe('indeterminate');
    expect((await rejection(impatient.do(1)))[0]).toBe('definite');
    expect(replica.counter.value).toBe(4);
  });

  test('invalid requests and options are rejected', async () => {
    await using replica = await serveCounter();
    const client = await RespClient.open(
      parseAddress(replica.address),
      AbortSignal.timeout(30_000),
    );
    const send = async (line: string): Promise<string> =>
      show(await client.request(`HERMES SESSION ${line}`.split(' ')));
    for (const line of [
      '',
      'OPEN a',
      'OPEN a/b 1000',
      'APPLY s 1 0',
      'APPLY s -1 0 1',
      'APPLY s 1 x 1',
      'TICK s 0',
    ])
      expect(await send(line)).toContain('HERMES SESSION expects');
    expect(await send('OPEN a 999')).toContain('the lease must be from 1000 to 3600000 ms');
    client.close();
    expect(() => open([replica.address], { leaseMs: 10 })).toThrow('Invalid leaseMs 10');
    expect(() => open([replica.address], { timeoutMs: NaN })).toThrow('Invalid timeoutMs NaN');
  });

  test('a replica without support names the protocols that have it', async () => {
    await using cluster = await startReplicas(1, ['--protocol', 'solo']);
    using client = open([`127.0.0.1:${cluster.nodes[0]?.port}`]);
    expect(await rejection(client.do(1))).toEqual([
      'definite',
      expect.stringMatching(/protocols raft, paxos, zab; this one runs .* solo$/),
    ]);
  });

  // The commit that names the archive wrote each directory: a snapshot of 5,000 increments, and 10 more in the log.
  test.for(LOG_PROTOCOLS)('%s opens a data directory that predates sessions', async (protocol) => {
    const cwd = mkdtempSync(join(tmpdir(), 'hermes-stored-'));
    try {
      await extract({ file: join(import.meta.dirname, 'stored/fa9cec3.tar.gz'), cwd });
      for (const expected of [5_011, 5_012]) {
        await using replica = await serveCounter(protocol, join(cwd, protocol));
        using client = open([replica.address]);
        expect(await client.do(1)).toBe(expected);
        expect(replica.counter.restores).toBe(1);
      }
    } finally {
      rmSync(cwd, { recursive: true });
    }
  });
});
