/** Tests the client for Redis URLs against a primary, a replica, a sentinel and a cluster of two. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Value } from '../../src/base/operation.ts';
import { freePorts } from '../../src/cluster/ports.ts';
import { untilReady } from '../../src/cluster/until-ready.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { LoginError } from '../../src/cluster/target/login-error.ts';
import { RespClient } from '../../src/cluster/target/resp-client.ts';
import { flattenReply, request } from '../redis/operations.ts';
import { loadUrl, PASSWORD, type ServerContext, testUrlClient } from './url-client.case.ts';

const SERVER = 'redis-server';
const POLL = { timeout: 20_000 };
const signal = AbortSignal.timeout(100_000);

describe.runIf(findProgram({ program: SERVER, package: SERVER }))('redis', () => {
  let context: ServerContext;
  let primary: number, replica: number, sentinel: number;
  let members: number[];

  async function send(port: number, command: string): Promise<string> {
    const client = await RespClient.open({ host: '127.0.0.1', port }, signal);
    await client.request(['AUTH', PASSWORD]);
    const reply = await request(client, command.split(' ')).finally(() => client.close());
    return flattenReply(reply).join(' ');
  }

  function startServer(port: number, ...settings: string[]): void {
    const file = join(context.dir, `${port}.conf`);
    const lines = [`port ${port}`, 'bind 127.0.0.1', ...settings];
    writeFileSync(file, lines.join('\n'));
    context.run('cp', file, `${file}.own`); // A sentinel rewrites its file, so it must own it.
    context.spawn(SERVER, `${file}.own`, ...(port === sentinel ? ['--sentinel'] : []));
  }

  /** Runs the hooks and a write, and returns what a read then returns. */
  async function writeAndRead(address: string, mode = 'primary'): Promise<() => Promise<unknown>> {
    const { target: base, nodes } = await loadUrl({ address });
    const target = base.inMode?.(mode) ?? base;
    for (const node of nodes) await untilReady(target, node, signal);
    onTestFinished(() => target.teardown?.(nodes, signal));
    await target.setup?.(nodes, signal);
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close());
    await client.invoke({ f: 'write', key: 1, value: 7 }, signal);
    return () => client.invoke({ f: 'read', key: 1, value: null }, signal);
  }

  testUrlClient({
    rejection: /WRONGPASS/,
    commitRequest: /\r\nSET\r\n/,
    async start(given) {
      context = given;
      const ports = await freePorts('127.0.0.1', 8);
      const [tls = 0, ...buses] = ports.slice(5);
      [primary = 0, replica = 0, sentinel = 0, ...members] = ports.slice(0, 5);
      const common = ['save ""', `requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`];
      const limited = `user app on >${PASSWORD} ~hermes_* +@all -@dangerous`;
      startServer(
        primary,
        ...common,
        limited,
        'repl-diskless-sync-delay 0',
        'tls-auth-clients no',
        `tls-port ${tls}`,
        `tls-cert-file ${context.cert}`,
        `tls-key-file ${context.key}`,
      );
      await vi.waitFor(() => send(primary, 'ROLE'), POLL);
      startServer(replica, ...common, limited, `replicaof 127.0.0.1 ${primary}`);
      startServer(sentinel, `sentinel monitor main 127.0.0.1 ${primary} 1`);
      for (const [i, port] of members.entries()) {
        const cluster = [`cluster-port ${buses[i]}`, `cluster-config-file ${port}.nodes`];
        startServer(port, ...common, 'cluster-enabled yes', ...cluster, 'dbfilename none');
        await vi.waitFor(() => send(port, 'ROLE'), POLL);
      }
      await send(members[1] as number, 'CLUSTER ADDSLOTSRANGE 0 16383');
      await send(members[1] as number, `CLUSTER MEET 127.0.0.1 ${members[0]} ${buses[0]}`);
      await send(primary, 'SET other 1');
      return {
        ports: { tls, plain: primary },
        url: ({ port, password, tls }) => `redis${tls ? 's' : ''}://:${password}@127.0.0.1:${port}`,
        contents: () => send(primary, 'KEYS *'),
      };
    },
  });

  const url = (ports: readonly number[], user = ''): string =>
    `redis://${user}:${PASSWORD}@${ports.map((port) => `127.0.0.1:${port}`).join()}`;

  test.each<[string, () => string, string?]>([
    ['a replica comes first', () => url([replica, primary]), 'wait'],
    ['the user may not send ROLE', () => url([replica, primary], 'app')],
    ['a sentinel requires no password', () => url([sentinel], 'app')],
    ['another member of the cluster has the slot', () => url(members)],
  ])('finds the primary if %s', async (_, address, mode) => {
    const read = await writeAndRead(address(), mode);
    expect(await read()).toEqual({ type: 'ok', value: 7 });
  });

  test.each<[string, () => number, () => number]>([
    ['a replica that the URL does not name', () => sentinel, () => replica],
    ['the member of the cluster that has the slot', () => members[0] ?? 0, () => members[1] ?? 0],
  ])('reads the free memory of %s', async (_, addressed, limited) => {
    const { target, nodes } = await loadUrl({ address: url([addressed()]) });
    const read = async (): Promise<number | undefined> => target.freeBytes?.(nodes[0], signal);
    await expect.poll(read, POLL).toBe(Infinity);
    await send(limited(), 'CONFIG SET maxmemory 50000000');
    onTestFinished(async () => {
      await send(limited(), 'CONFIG SET maxmemory 0');
    });
    await expect.poll(read, POLL).toBeLessThan(50_000_000);
    expect(await read()).toBeGreaterThan(40_000_000);
  });

  test('uses the database of the URL, and reads from the replica in that mode', async () => {
    const read = await writeAndRead(`${url([replica, primary])}/3`, 'replica');
    await expect.poll(read, POLL).toEqual({ type: 'ok', value: 7 });
    expect(await send(replica, 'INFO commandstats keyspace')).toMatch(/cmdstat_get:.*db3:/s);
  });

  test('follows ASK while the slot migrates, and removes its keys from both nodes', async () => {
    const [importer = 0, owner = 0] = members;
    const { target, nodes } = await loadUrl({ address: url(members) });
    for (const node of nodes) await untilReady(target, node, signal);
    const early = await target.connect(nodes[0], signal);
    await early.invoke({ f: 'write', key: 1, value: 7 }, signal);
    await early.close();
    const slot = `CLUSTER SETSLOT ${await send(owner, 'CLUSTER KEYSLOT {slot}')}`;
    await send(importer, `${slot} IMPORTING ${await send(owner, 'CLUSTER MYID')}`);
    await send(owner, `${slot} MIGRATING ${await send(importer, 'CLUSTER MYID')}`);
    await target.setup?.(nodes, signal);
    const client = await target.connect(nodes[0], signal);
    const invoke = (f: string, key: number, value: Value = null) =>
      client.invoke({ f, key, value }, signal);
    await invoke('cas', 1, [7, 8]);
    await invoke('cas', 2, [null, 1]);
    await expect(invoke('cas', 2, [null, 2])).rejects.toThrow('mismatch');
    await invoke('acquire', 3);
    await invoke('release', 3);
    expect([await invoke('read', 1), await invoke('read', 2)]).toMatchObject([
      { value: 8 },
      { value: 1 },
    ]);
    expect(await send(importer, 'KEYS *')).toMatch(/:2\b/);
    await client.close();
    await target.teardown?.(nodes, signal);
    for (const port of members) await send(port, `${slot} STABLE`);
    expect([await send(owner, 'KEYS *'), await send(importer, 'KEYS *')]).toEqual(['', '']);
  });

  test('rejects settings that cannot work', async () => {
    await expect(writeAndRead(`${url([sentinel])}?master=x`)).rejects.toThrow('main, but not x');
    await expect(writeAndRead(`${url([primary])}/99`)).rejects.toThrow(LoginError);
    await expect(writeAndRead(`${url([primary])}?db=1`)).rejects.toThrow('parameter db');
    await expect(writeAndRead(url([sentinel]), 'replica')).rejects.toThrow('address of a replica');
    await expect(writeAndRead(url([primary, ...members]))).rejects.toThrow('different primaries');
  });

  // This test comes last, because the replica stays paused.
  test("connects although the client's own node does not respond", async () => {
    const { target, nodes } = await loadUrl({ address: url([replica, primary]) });
    await send(replica, 'CLIENT PAUSE 60000 ALL');
    await (await target.connect(nodes[0], AbortSignal.timeout(POLL.timeout))).close();
  });
});
