/** The target for etcd 3.4 and later, accessed through its JSON gateway. */
import {
  Definite,
  type Knobs,
  type Mode,
  type NodeInfo,
  type Op,
  type Program,
  type StartOptions,
  type Target,
  type Value,
} from '../src/cluster/target-api.ts';
import {
  type Access,
  call,
  encodeValue,
  type EtcdResponse,
  Gateway,
  keyName,
  readFreeQuota,
  runRange,
  decodeRange,
} from './etcd/client.ts';
import { etcdSetting } from './etcd/flags.ts';
import { LeaseLocks, revokeLeases } from './etcd/locks.ts';
import { findLeader, findPlace, getUrl, members } from './etcd/members.ts';
import { EtcdWatch } from './etcd/watch.ts';
import { findLeader as findClaimant } from './shared/find-leader.ts';
import { onAnyNode } from './shared/run-namespace.ts';

const LOCK_CAVEAT =
  'The lock workload checks mutual exclusion, which etcd does not guarantee: a lease can expire while its client still uses the lock.';

const GUARANTEES = 'https://etcd.io/docs/v3.6/learning/api_guarantees/';

const MODES: readonly Mode[] = [
  {
    name: 'linearizable',
    promises: ['linearizable'],
    documented: {
      linearizable: `[linearizability](${GUARANTEES})`,
      'strict-serializable': 'strict serializability',
      watch: `[watches are ordered, unique, reliable, atomic and resumable](${GUARANTEES}#watch-apis)`,
    },
    about: "reads are confirmed by a quorum (etcd's default)",
    workloadCaveats: { lock: LOCK_CAVEAT },
  },
  {
    name: 'serializable',
    promises: ['linearizable-updates', 'session-guarantees', 'serializable'],
    documented: {
      'linearizable-updates': `[only reads may be stale](${GUARANTEES})`,
      'session-guarantees': 'not documented',
    },
    unconditional: ['linearizable-updates'],
    about: "reads are served from the member's own copy and may be stale",
    caveat:
      'etcd documents no session guarantees for serializable reads; hermes expects them because each client stays on one member.',
    workloadCaveats: { lock: LOCK_CAVEAT },
  },
];

/**
 * The interval of watch progress notifications is set through the environment, because etcd versions without the
 * setting ignore an unknown variable but reject an unknown flag.
 */
const PROGRESS_INTERVAL = 'ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL';

export default etcd('linearizable');

function etcd(mode: string): Target {
  return {
    ...etcdClient(mode, {}),
    needs: [{ program: 'etcd', package: 'etcd-server', version: ['--version'] }],
    inMode: etcd,
    usualNodes: 3,
    dataFiles: ['etcd/member/wal/*.wal', 'etcd/member/snap/*'],
    ports: ['peer'],
    monotonicJumps: true,
    knobs,
    members,
    leader: findLeader,
    program,
    async settled(nodes) {
      if ((await findLeader(nodes)) === undefined) throw new Error('there is no leader');
    },
  };
}

/** Returns the part of the target that does not depend on who started the cluster. */
export function etcdClient(mode: string, access: Access): Target {
  return {
    name: 'etcd',
    operations: [
      'read',
      'write',
      'cas',
      'getset',
      'txn',
      'acquire',
      'release',
      'put',
      'watch',
      'compact',
    ],
    // A compare-and-set carries two values, and `--max-request-bytes` is 1.5 MiB by default.
    maxValueBytes: 780_000,
    freeBytes: (node, signal) => readFreeQuota(node, signal, access),
    storeWide: ['compact'],
    modes: MODES,
    failoverMs: 3_000,
    survives: { data: 'disk' },
    ready: async (node, signal) => {
      await call(node, 'kv/range', { key: keyName(node, 0) }, signal, access);
    },
    teardown: (nodes, signal) =>
      onAnyNode(nodes, async (node) => {
        const gateway = new Gateway(node, access);
        try {
          await gateway.call('kv/deleterange', runRange(node), signal);
          await revokeLeases(gateway, signal);
        } finally {
          gateway.close();
        }
      }),
    // A compaction is an operation of the workload instead, because it discards the history that watches read.
    maintenance: {
      defragment: (node, signal) => call(node, 'maintenance/defragment', {}, signal, access),
    },
    leader: (nodes) => leader(nodes, access),
    async peek(node, key, signal) {
      const range = { key: keyName(node, key), serializable: true };
      const response = await call(node, 'kv/range', range, signal, access);
      const [entry] = response.kvs ?? [];
      // etcd's own corruption check hashes both fields, and a compaction changes neither.
      const ts = entry ? `mod_revision ${entry.mod_revision}, version ${entry.version}` : null;
      return { value: decodeRange(response), ts };
    },
    async connect(node) {
      const gateway = new Gateway(node, access);
      const locks = new LeaseLocks(gateway);
      const watch = new EtcdWatch(gateway);
      return {
        invoke(op, signal) {
          if (op.f === 'acquire' || op.f === 'release') return locks.invoke(op, signal);
          if (op.f === 'watch') return watch.take(Number(op.value));
          return new Request(gateway, mode === 'serializable', signal).invoke(op);
        },
        async close() {
          locks.close();
          watch.close();
          gateway.close();
        },
      };
    },
  };
}

function knobs(version: string | undefined): Knobs {
  const batchLimit = etcdSetting('--experimental-compaction-batch-limit', version);
  return {
    snapshots: [1, 100].map((count) => ({ args: [`--snapshot-count=${count}`] })),
    compaction: [1, 10].map((count) => ({ args: [`${batchLimit}=${count}`] })),
    elections: [{ args: ['--election-timeout=500', '--heartbeat-interval=50'], failoverMs: 1_500 }],
  };
}

function program(node: NodeInfo, { version, joining }: StartOptions): Program {
  const env = { [etcdSetting(PROGRESS_INTERVAL, version)]: '1s' };
  return { command: 'etcd', args: buildFlags(node, joining), env, notAsRoot: true };
}

function buildFlags(node: NodeInfo, joining: StartOptions['joining']): readonly string[] {
  const { name, run, dataDir, places = [] } = node;
  const self = findPlace(node);
  // A joining node exits unless this list equals that of the cluster.
  const cluster = places.filter((place) => joining?.members.includes(place.name) ?? true);
  const flags = {
    name,
    'data-dir': `${dataDir}/etcd`,
    'listen-client-urls': getUrl(self, 'client'),
    'advertise-client-urls': getUrl(self, 'client'),
    'listen-peer-urls': getUrl(self, 'peer'),
    'initial-advertise-peer-urls': getUrl(self, 'peer'),
    'initial-cluster': cluster.map((each) => `${each.name}=${getUrl(each, 'peer')}`).join(','),
    'initial-cluster-token': run,
    ...(joining && { 'initial-cluster-state': 'existing' }),
    // The check protects only availability. It rejects every change until the members have been connected for 5 s.
    'strict-reconfig-check': false,
    logger: 'zap',
  };
  return Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
}

function leader(nodes: readonly NodeInfo[], access: Access): Promise<string | undefined> {
  return findClaimant(nodes, async (node, signal) => {
    const status = await call(node, 'maintenance/status', {}, signal, access);
    return status.leader !== undefined && status.leader === status.header?.member_id;
  });
}

/** Executes one operation through etcd's JSON gateway. */
class Request {
  readonly #gateway: Gateway;
  readonly #serializable: boolean;
  readonly #signal: AbortSignal;

  constructor(gateway: Gateway, serializable: boolean, signal: AbortSignal) {
    this.#gateway = gateway;
    this.#serializable = serializable;
    this.#signal = signal;
  }

  async invoke({ f, key: number, value }: Op): Promise<Value> {
    const key = this.#key(number);
    if (f === 'txn') return this.#transact(value as readonly Micro[]);
    if (f === 'read') return decodeRange(await this.#call('kv/range', this.#range(key)));
    if (f === 'put') return this.#change(key, value);
    if (f === 'compact') return this.#compact(value);
    if (f === 'cas') return this.#cas(key, value as readonly [Value, Value]);
    const put = await this.#call('kv/put', {
      key,
      value: encodeValue(value),
      prev_kv: f === 'getset',
    });
    return f === 'getset' ? decodeRange({ kvs: put.prev_kv && [put.prev_kv] }) : value;
  }

  /**
   * Compacts the store up to a revision. With `physical`, etcd responds only after it has removed the old revisions
   * from its backend.
   */
  async #compact(revision: Value): Promise<Value> {
    await this.#call('kv/compaction', { revision, physical: true }).catch((error: Error) => {
      if (!error.message.includes('has been compacted')) throw error;
    });
    return null;
  }

  /**
   * Puts or deletes a key and returns the new revision, or null if nothing was deleted. A value of the form `[[key,
   * value], …]` writes several keys.
   */
  async #change(key: string, value: Value): Promise<Value> {
    if (Array.isArray(value)) {
      const puts = (value as readonly (readonly [number, Value])[]).map(([each, next]) => ({
        request_put: { key: this.#key(each), value: encodeValue(next) },
      }));
      return Number((await this.#call('kv/txn', { success: puts })).header?.revision);
    }
    const { header, deleted } =
      value === null
        ? await this.#call('kv/deleterange', { key })
        : await this.#call('kv/put', { key, value: encodeValue(value) });
    return value === null && deleted === undefined ? null : Number(header?.revision);
  }

  async #cas(key: string, [expected, next]: readonly [Value, Value]): Promise<Value> {
    const comparison =
      expected === null
        ? { target: 'CREATE', create_revision: 0 }
        : { target: 'VALUE', value: encodeValue(expected) };
    const { succeeded, responses } = await this.#call('kv/txn', {
      compare: [{ key, result: 'EQUAL', ...comparison }],
      success: [{ request_put: { key, value: encodeValue(next) } }],
      failure: [{ request_range: { key } }],
    });
    if (succeeded === true) return [expected, next];
    throw new Definite('mismatch', decodeRange(responses?.[0]?.response_range ?? {}));
  }

  /** Reads all keys at one revision, and then writes only if none of them has changed. */
  async #transact(micros: readonly Micro[]): Promise<Value> {
    const keys = [...new Set(micros.map(([, key]) => key))];
    const reads = keys.map((key) => ({ request_range: this.#range(this.#key(key)) }));
    const { responses = [] } = await this.#call('kv/txn', { success: reads }).catch(asDefinite);
    const ranges = keys.map((_, i) => responses[i]?.response_range ?? {});
    const values = new Map(keys.map((key, i) => [key, decodeRange(ranges[i] ?? {})]));
    const results = micros.map(([f, key, value]): Micro => {
      if (f === 'r') return [f, key, values.get(key) ?? null];
      const list = (values.get(key) ?? []) as readonly Value[];
      values.set(key, f === 'append' ? [...list, value] : value);
      return [f, key, value];
    });
    const writtenKeys = new Set(micros.flatMap(([f, key]) => (f === 'r' ? [] : [key])));
    if (writtenKeys.size === 0) return results;
    const { succeeded } = await this.#call('kv/txn', {
      compare: keys.map((key, i) => ({
        key: this.#key(key),
        target: 'MOD',
        mod_revision: ranges[i]?.kvs?.[0]?.mod_revision ?? 0,
      })),
      success: [...writtenKeys].map((key) => ({
        request_put: { key: this.#key(key), value: encodeValue(values.get(key) ?? null) },
      })),
    });
    if (succeeded === true) return results;
    throw new Definite('conflict');
  }

  #range(key: string): object {
    return { key, serializable: this.#serializable };
  }

  #key(key: number): string {
    return keyName(this.#gateway.node, key);
  }

  #call(method: string, body: object): Promise<EtcdResponse> {
    return this.#gateway.call(method, body, this.#signal);
  }
}

type Micro = readonly [f: 'r' | 'w' | 'append', key: number, value: Value];

/** A transaction that fails in its read phase has not sent any write. */
function asDefinite(error: Error): never {
  throw error instanceof Definite ? error : new Definite(error.message);
}
