/** Vault with integrated storage. A cluster is initialized once, and each node is unsealed after every start. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeInfo, NodePlace, Target } from '../../src/api.ts';
import { call, invoke } from './client.ts';

const MANUAL = 'https://developer.hashicorp.com/vault/docs/enterprise/consistency';

export default {
  name: 'vault',
  needs: [{ program: 'vault', package: 'vault', from: 'conda-forge', version: ['version'] }],
  operations: ['read', 'write', 'cas'],
  modes: [
    {
      name: 'default',
      about: 'the leader serves reads, which may be stale during a failover',
      promises: ['linearizable-updates'],
      documented: { 'linearizable-updates': `[Only reads may be stale](${MANUAL})` },
    },
    {
      name: 'linearizable',
      about: 'the same requests, of which the reads are checked too',
      promises: ['linearizable'],
      caveat: 'Vault does not guarantee linearizable reads.',
    },
  ],
  ports: ['peer'],
  usualNodes: 3,
  failoverMs: 6_000,
  survives: { data: 'disk' },
  monotonicJumps: true,

  program: (node, { settings = {} }) => ({
    command: 'vault',
    args: ['server', '-config=vault.json'],
    configFiles: { 'vault.json': JSON.stringify(configure(node, settings), null, 2) },
    notAsRoot: true,
  }),

  knobs: () => ({
    snapshots: [
      { settings: { snapshot_threshold: 20, trailing_logs: 5, snapshot_interval: '1s' } },
    ],
  }),

  async afterStart(node, signal) {
    const { clusterState, places = [] } = node;
    if (node.name === places[0]?.name && clusterState.get('rootToken') === undefined) {
      const shares = { secret_shares: 1, secret_threshold: 1 };
      const { keys, root_token } = await call(node, 'PUT', 'sys/init', shares, signal);
      await clusterState.set('unsealKey', keys[0]);
      await clusterState.set('rootToken', root_token);
    }
    const key = clusterState.get('unsealKey');
    if (key === undefined) throw new Error('the cluster is not initialized yet');
    const { sealed } = await call(node, 'PUT', 'sys/unseal', { key }, signal);
    if (sealed) throw new Error('the node is still sealed');
  },

  async ready(node, signal) {
    await call(node, 'GET', 'sys/health?standbyok=true', undefined, signal);
  },

  /** A standby forwards this request, so it succeeds only if the node has found the leader. */
  async settled(nodes, signal) {
    await Promise.all(nodes.map((node) => call(node, 'GET', 'sys/mounts', undefined, signal)));
  },

  async setup(nodes, signal) {
    const [first] = nodes as [NodeInfo];
    await call(first, 'POST', 'sys/mounts/secret', { type: 'kv-v2' }, signal);
    // A node that has joined gets its vote only after it has been stable for 10 s.
    while ((await countVoters(first, signal)) < nodes.length) await sleep(200);
  },

  /** A deposed leader may still claim its role, so two claims name no leader. */
  async leader(nodes) {
    const claims = await Promise.all(nodes.map(claimsToLead));
    const leaders = nodes.filter((_, i) => claims[i]);
    return leaders.length === 1 ? leaders[0]?.name : undefined;
  },

  async connect(node) {
    return { invoke: (op, signal) => invoke(node, op, signal), close: async () => {} };
  },
} satisfies Target;

function configure({ name, dataDir, places = [] }: NodeInfo, settings: object): object {
  const self = places.find((place) => place.name === name) as NodePlace;
  const address = ({ host, ports }: NodePlace, port: string): string => `${host}:${ports[port]}`;
  const api = address(self, 'client');
  const peer = address(self, 'peer');
  const retry_join = places
    .filter((place) => place !== self)
    .map((place) => ({ leader_api_addr: `http://${address(place, 'client')}` }));
  return {
    api_addr: `http://${api}`,
    cluster_addr: `https://${peer}`,
    disable_mlock: true,
    listener: { tcp: { address: api, cluster_address: peer, tls_disable: true } },
    // Vault's manual recommends this multiplier for production.
    storage: {
      raft: { path: dataDir, node_id: name, performance_multiplier: 1, retry_join, ...settings },
    },
  };
}

async function countVoters(node: NodeInfo, signal: AbortSignal): Promise<number> {
  const { data } = await call(node, 'GET', 'sys/storage/raft/configuration', undefined, signal);
  return data.config.servers.filter(({ voter }: { voter: boolean }) => voter).length;
}

/** A paused node never responds, so the request needs a timeout. */
function claimsToLead(node: NodeInfo): Promise<boolean> {
  return call(node, 'GET', 'sys/leader', undefined, AbortSignal.timeout(1_000)).then(
    ({ is_self }) => is_self,
    () => false,
  );
}
