/** Tests two runs that share one real server, as they do with `--address`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { outcomeFromResponse, outcomeFromError } from '../src/base/client-outcome.ts';
import type { Outcome, Value } from '../src/base/operation.ts';
import type { ClusterSystem } from '../src/cluster/cluster-system.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { parseAddresses } from '../src/cluster/open-unmanaged.ts';
import { processRuntime } from '../src/cluster/local/local-runtime.ts';
import { b64, call } from './etcd/client.ts';
import { resolveBuild, findProgram } from '../src/cluster/target/find-program.ts';
import { keyPrefix } from './shared/key-prefix.ts';
import { request, flattenReply } from './redis/operations.ts';
import { RespClient } from '../src/cluster/target/resp-client.ts';
import { configureTarget } from '../src/cluster/target/configure-target.ts';
import { ZooKeeper } from './zookeeper/client.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import type { Target } from '../src/cluster/target.ts';
import etcd from './etcd.ts';
import redis from './redis.ts';
import zookeeper from './zookeeper.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const { signal } = new AbortController();
const KEY = 1_000_000_000;

interface Run {
  readonly node: NodeInfo;
  invoke(f: string, key: number, value?: Value): Promise<Outcome>;
  peek(key: number): Promise<Value | undefined>;
  teardown(): Promise<void>;
}

function isInstalled({ needs = [] }: Target): boolean {
  return needs.every((need) => findProgram(need) !== undefined);
}

/** Starts one node, writes a register in each of two runs, and checks what all targets have in common. */
async function twoRuns(target: Target, args: readonly string[] = []): Promise<readonly [Run, Run]> {
  const used = configureTarget(target, { build: await resolveBuild(target, undefined), args });
  const options = { name: 'shared', nodes: ['n1'], links: 'direct', logDir: state.root } as const;
  const system = (await processRuntime.open(used, options, () => {}, signal)) as ClusterSystem;
  onTestFinished(async () => {
    await system.stop();
  });
  const address = system.infos.map(({ host, port }) => `${host}:${port}`).join();
  const own = await run(target, address, 'run-1');
  const other = await run(target, address, 'run-10');
  expect(await own.peek(KEY)).toBe(null);
  await own.invoke('write', KEY, 1);
  await other.invoke('write', KEY, 2);
  expect(await own.invoke('cas', KEY, [2, 3])).toEqual({
    type: 'fail',
    error: 'mismatch',
    observed: 1,
  });
  expect(await own.invoke('cas', KEY, [1, 3])).toMatchObject({ type: 'ok' });
  expect([await own.peek(KEY), await other.peek(KEY)]).toEqual([3, 2]);
  return [own, other];
}

async function run(target: Target, address: string, name: string): Promise<Run> {
  const node = parseAddresses(address, name, target)[0] as NodeInfo;
  const client = await target.connect(node, signal);
  onTestFinished(() => client.close());
  return {
    node,
    invoke: (f, key, value = null) =>
      client.invoke({ f, key, value }, signal).then(
        (response) => outcomeFromResponse({ f, key, value }, response),
        (error: Error) => outcomeFromError({ f, key, value }, error),
      ),
    peek: async (key) => (await target.peek?.(node, key, signal))?.value,
    teardown: async () => target.teardown?.([node], signal),
  };
}

test.runIf(isInstalled(etcd))(
  'etcd: teardown removes only the keys and leases of its run',
  async () => {
    const [own, other] = await twoRuns(etcd);
    const copy = await etcd.peek?.(own.node, KEY, signal);
    expect(copy?.ts).toBe('mod_revision 4, version 2');
    const watch = (): Promise<Outcome> => own.invoke('watch', 0, 1);
    await expect.poll(watch, { timeout: 20_000 }).toMatchObject({
      result: [
        [2, KEY, 1],
        [4, KEY, 3],
      ],
    });
    await own.invoke('txn', 0, [['append', 1, 7]]);
    expect(await own.peek(1)).toEqual([7]);
    expect(await own.invoke('acquire', 2)).toMatchObject({ type: 'ok' });
    expect(await own.invoke('acquire', 2)).toEqual({ type: 'fail', error: 'held' });
    await own.teardown();
    expect(await call(own.node, 'lease/leases', {}, signal)).not.toHaveProperty('leases');
    const all = await call(own.node, 'kv/range', { key: b64('\0'), range_end: b64('\0') }, signal);
    expect(all.kvs).toMatchObject([{ key: b64(`${keyPrefix(other.node)}/${KEY}`) }]);
  },
);

test.runIf(isInstalled(redis))('redis: teardown removes only the keys of its run', async () => {
  const [own, other] = await twoRuns(redis);
  await own.invoke('append', 1, 7);
  await own.invoke('add', 2, -4);
  expect([await own.peek(1), await own.peek(2)]).toEqual([[7], -4]);
  const rival = await run(redis, `${own.node.host}:${own.node.port}`, 'run-1');
  expect(await own.invoke('acquire', 3)).toMatchObject({ type: 'ok' });
  expect(await rival.invoke('acquire', 3)).toEqual({ type: 'fail', error: 'held' });
  expect(await rival.invoke('release', 3)).toEqual({ type: 'fail', error: 'not held' });
  expect(await own.invoke('release', 3)).toMatchObject({ type: 'ok' });
  expect(await rival.invoke('acquire', 3)).toMatchObject({ type: 'ok' });
  await own.teardown();
  const client = await RespClient.open(own.node, signal);
  onTestFinished(() => client.close());
  const send = async (...words: string[]): Promise<string> =>
    flattenReply(await request(client, words)).join(' ');
  expect(await send('KEYS', '*')).toBe(`${keyPrefix(other.node)}:${KEY}`);
  expect(await send('INFO', 'memory')).toContain('number_of_cached_scripts:0');
  expect(await send('CONFIG', 'GET', 'appendfsync')).toBe('appendfsync always');
});

test.runIf(isInstalled(zookeeper))(
  'zookeeper: --arg reaches the JVM, a write precedes a read, and teardown removes only the znodes of its run (nightly)',
  async () => {
    const [own, other] = await twoRuns(zookeeper, ['-Dzookeeper.snapshotSizeFactor=-1']);
    expect(readFileSync(join(state.root, 'n1.log'), 'utf8')).toContain('snapshotSizeFactor = -1');
    const zk = await ZooKeeper.open(own.node, signal);
    onTestFinished(() => zk.close());
    const parent = `/${keyPrefix(own.node)}`;
    const { version } = await zk.get(parent);
    await own.invoke('read', KEY);
    expect(await zk.get(parent)).toMatchObject({ version: version + 1 });
    const copy = await zookeeper.peek?.(own.node, KEY, signal);
    expect(copy?.ts).toMatch(/^mzxid 0x[\da-f]{1,9}, version 1$/);
    await own.teardown();
    await own.teardown();
    expect((await zk.children('/')).toSorted()).toEqual([keyPrefix(other.node), 'zookeeper']);
    expect(await other.peek(KEY)).toBe(2);
  },
);
