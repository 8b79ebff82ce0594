import type { HeapProfiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { encodeRequest } from '../../cluster/wire/resp.ts';
import { craq } from '../protocols/craq/craq.ts';
import { hermesDataPath } from '../protocols/hermes/data-path.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { zab } from '../protocols/zab/zab.ts';
import { startHosts, type TestHosts } from './hosts.case.ts';
import { eventually } from './replicas.case.ts';

let cluster: TestHosts;
beforeAll(async () => {
  cluster = await startHosts(hermesDataPath, [{}, {}, {}]);
  await eventually(async () => cluster.hosts.every((host) => host.status().links.length === 2));
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** A pipeline of requests, and the replies that a sequential store gives. */
class Pipeline {
  readonly requests: Uint8Array[] = [];
  replies = '';
  readonly #values = new Map<string, string>();

  disableOrder(): void {
    this.requests.push(encodeRequest(['HERMES', 'ORDER', 'OFF']));
    this.replies += '+OK\r\n';
  }

  set(key: string, value: string): void {
    this.requests.push(encodeRequest(['SET', key, value]));
    this.#values.set(key, value);
    this.replies += '+OK\r\n';
  }

  incr(key: string): void {
    const value = String(Number(this.#values.get(key) ?? 0) + 1);
    this.requests.push(encodeRequest(['INCR', key]));
    this.#values.set(key, value);
    this.replies += `:${value}\r\n`;
  }

  get(key: string): void {
    const value = this.#values.get(key);
    this.requests.push(encodeRequest(['GET', key]));
    this.replies += value === undefined ? '$-1\r\n' : `$${value.length}\r\n${value}\r\n`;
  }

  /** Sends the requests that were added since the last call, and checks their replies. */
  async run(node: number, { hosts } = cluster): Promise<void> {
    await using socket = connect(hosts[node]?.port as number, '127.0.0.1');
    socket.write(Buffer.concat(this.requests.splice(0)));
    let received = '';
    for await (const piece of socket.setEncoding('latin1').iterator({ destroyOnReturn: false }))
      if ((received += piece as string).length >= this.replies.length) break;
    expect(received).toBe(this.replies);
    this.replies = '';
  }
}

/** Checks the replies to random pipelines, which go to the first `nodes` replicas in turn. */
async function checkRandomPipelines(
  replicas: TestHosts,
  nodes: number,
  rounds: number,
): Promise<void> {
  const source = random(1);
  const pipeline = new Pipeline();
  const keys = Array.from({ length: 200 }, (_, i) =>
    `${i}`.padEnd(source.pick([3, 28, 29, 200]), 'k'),
  );
  for (let round = 0; round < rounds; round++) {
    const abandoned = connect(replicas.hosts[round % 3]?.port as number, '127.0.0.1');
    const writes = keys.map((key) => encodeRequest(['SET', `other ${key}`, 'abandoned']));
    abandoned.on('error', () => {}).write(Buffer.concat(writes), () => abandoned.resetAndDestroy());
    for (let i = 0; i < 1000; i++) {
      const length = source.pick([0, 3, 20, 256, 257, 4096, 4097]);
      if (source.chance(2, 3)) pipeline.get(source.pick(keys));
      else pipeline.set(source.pick(keys), `${round}.${i} `.repeat(length).slice(0, length));
    }
    await pipeline.run(round % nodes, replicas);
  }
}

test('reused requests keep their keys, values and order, also after other clients disconnect', () =>
  checkRandomPipelines(cluster, 3, 9));

/** The size of a boxed number. Only code that is not optimized yet allocates them, so they are not counted. */
const NUMBER_BYTES = 16;
/** The same for the 64-bit words that `copyRange` moves. */
const WORD_BYTES = 24;

/** Returns the number of objects that each function of the sources allocates, including those of built-in functions. */
async function countAllocations(action: () => Promise<void>): Promise<Map<string, number>> {
  const session = new Session();
  session.connect();
  const parameters = {
    samplingInterval: 1,
    includeObjectsCollectedByMinorGC: true,
    includeObjectsCollectedByMajorGC: true,
  };
  await session.post('HeapProfiler.startSampling', parameters);
  await action();
  const { profile } = await session.post('HeapProfiler.stopSampling');
  session.disconnect();
  const functions = new Map<number, string>();
  const visit = (node: HeapProfiler.SamplingHeapProfileNode, caller: string): void => {
    const { url, functionName } = node.callFrame;
    const name = url === '' ? caller : `${functionName} ${url}`;
    functions.set((node as unknown as { id: number }).id, name);
    for (const child of node.children) visit(child, name);
  };
  visit(profile.head, '');
  const counts = new Map<string, number>();
  for (const { nodeId, size } of (profile as unknown as { samples: Sample[] }).samples) {
    const name = functions.get(nodeId) ?? '';
    if (
      size > (name.startsWith('copyRange ') ? WORD_BYTES : NUMBER_BYTES) &&
      /\/src\/(?!.*\.test\.ts)/.test(name)
    )
      counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

interface Sample {
  readonly nodeId: number;
  readonly size: number;
}

const REQUESTS = 400;

/** Expects that the last round allocates no object per request. The earlier rounds fill the pools. */
async function expectNoAllocations(prepare: () => () => Promise<void>): Promise<void> {
  for (let round = 0; round < 10; round++) await prepare()();
  const counts = await countAllocations(prepare());
  // Each read from a socket and each batch allocates a few objects.
  expect(counts.size).toBeGreaterThan(0);
  expect([...counts].filter(([, count]) => count >= REQUESTS / 2)).toEqual([]);
}

test('three replicas allocate no object per GET, SET or message', async () => {
  const pipeline = new Pipeline();
  await expectNoAllocations(() => {
    for (let i = 0; i < REQUESTS; i++) pipeline.get(`key ${i}`);
    // Ordered writes of one connection would take one socket call each.
    pipeline.disableOrder();
    for (let i = 0; i < REQUESTS; i++) pipeline.set(`key ${i}`, 'v'.repeat(i % 100));
    return () => pipeline.run(0);
  });
});

test('three replicas allocate no object per INCR of a hot key', async () => {
  const pipeline = new Pipeline();
  await expectNoAllocations(() => {
    for (let i = 0; i < REQUESTS; i++) pipeline.incr('counter');
    return () => pipeline.run(0);
  });
});

/** Starts three replicas for the tests of a suite, and returns a function that gives them. */
function useReplicas(protocol: Protocol, mode: string): () => TestHosts {
  let replicas: TestHosts;
  beforeAll(async () => {
    replicas = await startHosts(protocol, [{}, {}, {}], { mode, timeScale: 5 });
    await eventually(async () => replicas.hosts.every((host) => host.status().state === 'serving'));
  });
  afterAll(() => replicas[Symbol.asyncDispose]());
  return () => replicas;
}

const CRAQ = { protocol: craq.dataPath as Protocol, mode: 'linearizable', nodes: 3 };
// A local read of ZAB may be stale on another replica, so its pipelines all go to one.
const LOCAL_ZAB = { protocol: zab as Protocol, mode: 'local', nodes: 1 };
const ZAB = { protocol: zab as Protocol, mode: 'linearizable', nodes: 3 };

describe('craq', () => {
  const getReplicas = useReplicas(CRAQ.protocol, CRAQ.mode);

  test('a read of a dirty key queries the tail', async () => {
    const replicas = getReplicas();
    const countQueries = (): number => replicas.hosts[0]!.status().counters['asked']!;
    const before = countQueries();
    const pipeline = new Pipeline();
    pipeline.set('dirty', 'v');
    await pipeline.run(0, replicas);
    pipeline.disableOrder();
    pipeline.set('dirty', 'v');
    pipeline.get('dirty');
    await pipeline.run(0, replicas);
    expect(countQueries()).toBe(before + 1);
  });
});

describe.each([CRAQ, LOCAL_ZAB])('the local reads of $protocol.name', ({ protocol, mode }) => {
  const getReplicas = useReplicas(protocol, mode);

  test('allocates no object per GET', async () => {
    const replicas = getReplicas();
    const pipeline = new Pipeline();
    for (let i = 0; i < REQUESTS; i++) pipeline.set(`key ${i}`, 'v'.repeat(i % 100));
    await pipeline.run(0, replicas);
    await expectNoAllocations(() => {
      // An ordered read is a batch of its own, and reading the clock allocates until it is optimized.
      pipeline.disableOrder();
      for (let i = 0; i < REQUESTS; i++) pipeline.get(`key ${i}`);
      return () => pipeline.run(0, replicas);
    });
  });
});

describe.each([CRAQ, LOCAL_ZAB, ZAB])(
  '$protocol.name with $mode reads',
  ({ protocol, mode, nodes }) => {
    const getReplicas = useReplicas(protocol, mode);

    test('borrowed reads keep their keys, values and order', () =>
      checkRandomPipelines(getReplicas(), nodes, 2));
  },
);
