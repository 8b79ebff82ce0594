/**
 * Runs the load generator's clients against real third-party stores and reads the data back with a different client.
 */
import { utf8Text } from '../base/encodings.ts';
import { expect, test } from 'vitest';
import type { NodeInfo } from '../cluster/target/node-info.ts';
import { b64, call } from '../../targets/etcd/client.ts';
import { RespClient } from '../cluster/target/resp-client.ts';
import { ZooKeeper } from '../../targets/zookeeper/client.ts';
import { loadExternalSubject } from './external-subject.ts';
import { Generators } from './generators.ts';
import { DEFAULT_MIX } from './mix.ts';
import { Store } from './store.ts';
import { fillStore, measureOnce } from './turn.ts';

const KEY = 'k0000042';
const { signal } = new AbortController();

const READ: Readonly<Record<string, (node: NodeInfo) => Promise<string>>> = {
  async redis(node) {
    const client = await RespClient.open(node, signal);
    const reply = await client.request(['GET', KEY]);
    client.close();
    return reply.type === 'bulk' ? utf8Text(reply.value) : reply.type;
  },
  async etcd(node) {
    const { kvs = [] } = await call(node, 'kv/range', { key: b64(KEY) }, signal);
    return Buffer.from(kvs[0]?.value ?? '', 'base64').toString();
  },
  async zookeeper(node) {
    const client = await ZooKeeper.open(node, signal);
    const { data } = await client.get(`/${KEY}`);
    client.close();
    return data;
  },
};

const subjects = await Promise.all(
  Object.keys(READ).map(async (name) => ({
    name,
    subject: await loadExternalSubject(name, false).catch((error: Error) => error.message),
  })),
);

for (const { name, subject } of subjects) {
  const missing = typeof subject === 'string' ? ` (skipped: ${subject})` : '';
  test.skipIf(missing !== '')(`${name} stores the generated writes${missing}`, async () => {
    if (typeof subject === 'string') return;
    const mix = {
      ...DEFAULT_MIX,
      keys: 100,
      writes: 50,
      rmws: subject.rmws ? 10 : 0,
      valueBytes: 200,
    };
    const times = { warmMs: 100, measureMs: 500 };
    const load = { mix, clients: 4, depth: 3, rate: undefined, cores: undefined, ...times };
    const generators = new Generators();
    generators.add();
    const store = await Store.open(subject, { nodes: 3, timeScale: 1 }, undefined, signal);
    try {
      await fillStore(store, load, generators, signal);
      const node = store.nodes[0] as NodeInfo;
      expect(await READ[name]?.(node)).toMatch(/^[a-z]{200}$/);
      const turn = await measureOnce(store, load, generators, signal);
      expect(turn).toMatchObject({ failed: 0, error: undefined });
      expect(turn.perSecond).toBeGreaterThan(0);
      expect(await READ[name]?.(node)).toMatch(/^[a-z]{200}$/);
    } finally {
      generators.stop();
      await store.stop();
    }
  });
}
