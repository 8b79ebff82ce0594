/**
 * Checks that each key of etcd is a linearizable register during partitions and membership changes. With
 * SERIALIZABLE=1, a member serves reads from its own copy, which may be stale.
 */
import { type CustomFault, Definite, defineTest, mix, partition, reserve } from 'hermes';

const serializable = process.env['SERIALIZABLE'] === '1';

/** The JSON gateway of etcd encodes keys and values in base64. */
const encode = (value: string | number): string => btoa(String(value));

interface Member {
  readonly ID: string;
  /** A member has no name until it has joined. */
  readonly name?: string;
  readonly peerURLs: readonly string[];
}

const replaceMember: CustomFault<unknown> = {
  name: 'replace a member',
  duration: '3s',
  async start({ http, random, kill }) {
    const { members } = await http.post<{ members: Member[] }>('/v3/cluster/member/list', {});
    // The previous replacement must be complete, or else the cluster could lose its quorum.
    if (members.filter(({ name }) => name !== undefined).length < 5) return undefined;
    const { ID, name, peerURLs } = random.pick(members) as Required<Member>;
    await kill(name, { wipe: true });
    return { ID, name, peerURLs };
  },
  // hermes retries this function until it succeeds, so each step first checks whether it is still needed.
  async stop({ http }, { ID, peerURLs }: Member) {
    const { members } = await http.post<{ members: Member[] }>('/v3/cluster/member/list', {});
    const current = members.find((member) => member.peerURLs[0] === peerURLs[0]);
    if (current?.ID === ID) await http.post('/v3/cluster/member/remove', { ID });
    else if (current !== undefined) return;
    await http.post('/v3/cluster/member/add', { peerURLs });
  },
};

export default defineTest({
  compose: 'compose.yaml',
  address: 'http://etcd*:2379',
  concurrency: 10,
  opsPerKey: 100,
  inputs: {
    write: (random) => random.below(5),
    cas: (random) => [random.below(5), random.below(5)] as const,
  },
  actions: {
    async read({ http, key }) {
      const { kvs } = await http.post('/v3/kv/range', { key: encode(key), serializable });
      return kvs === undefined ? null : Number(atob(kvs[0].value));
    },
    async write({ http, key, input }) {
      await http.post('/v3/kv/put', { key: encode(key), value: encode(input) });
    },
    async cas({ http, key, input: [expected, next] }) {
      const { succeeded } = await http.post('/v3/kv/txn', {
        compare: [{ key: encode(key), target: 'VALUE', value: encode(expected) }],
        success: [{ requestPut: { key: encode(key), value: encode(next) } }],
      });
      if (!succeeded) throw new Definite('mismatch');
    },
  },
  // Writers block on a partitioned member, so each member also gets a client that only reads.
  generator: reserve(5, 'read', mix({ write: 1, cas: 2 })),
  checks: ['linearizable'],
  model: 'cas-register',
  faults: [partition('etcd*', '5s'), replaceMember],
});
