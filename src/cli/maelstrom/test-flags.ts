/**
 * The flags shared by all Maelstrom test commands, with Maelstrom's names. Each command adds its own workload and
 * program flags.
 */
import { Flags } from '../oclif.ts';

const TOPOLOGIES = ['grid', 'line', 'total', 'tree', 'tree2', 'tree3', 'tree4'] as const;

export const TEST_FLAGS = {
  'node-count': Flags.integer({ summary: 'number of nodes, named n0, n1, …', min: 1 }),
  node: Flags.string({
    char: 'n',
    summary: 'node name; may be repeated (default: n1 to n5)',
    multiple: true,
    multipleNonGreedy: true,
  }),
  nodes: Flags.string({ summary: 'comma-separated node names' }),
  'nodes-file': Flags.string({ summary: 'file that lists the node names' }),
  concurrency: Flags.string({ summary: 'number of clients; 2n means two per node', default: '1n' }),
  'time-limit': Flags.integer({
    summary: 'duration of the workload, in seconds',
    default: 60,
    min: 0,
  }),
  rate: Flags.string({ summary: 'total requests per second across all clients', default: '5' }),
  nemesis: Flags.string({
    summary: 'comma-separated faults: partition, kill, pause (default: none)',
    multiple: true,
    multipleNonGreedy: true,
    default: [],
  }),
  'nemesis-interval': Flags.string({
    summary: 'mean interval between nemesis operations, in seconds',
    default: '10',
  }),
  latency: Flags.integer({ summary: 'mean latency between servers, in ms', default: 0, min: 0 }),
  'latency-dist': Flags.option({
    summary: 'latency distribution',
    options: ['constant', 'uniform', 'exponential'] as const,
    default: 'constant' as const,
  })(),
  availability: Flags.string({
    summary: 'minimum fraction of requests that must succeed: 0 to 1, or total',
  }),
  topology: Flags.option({
    summary: 'network topology to suggest to broadcast nodes',
    options: TOPOLOGIES,
    default: 'grid' as const,
  })(),
  'consistency-models': Flags.string({
    summary: 'comma-separated consistency models that transactions must satisfy',
    multiple: true,
    multipleNonGreedy: true,
    default: ['strict-serializable'],
  }),
  'key-count': Flags.integer({
    summary: 'number of keys in use at a time',
    default: 10,
    min: 1,
    max: 30,
  }),
  'max-txn-length': Flags.integer({
    summary: 'maximum number of operations per transaction',
    default: 4,
    min: 1,
  }),
  'max-writes-per-key': Flags.integer({
    summary: 'number of writes after which a key is replaced by a new one',
    default: 16,
    min: 1,
  }),
  'test-count': Flags.integer({
    summary: 'number of times to run the test; stops at the first run that is not valid',
    default: 1,
    min: 1,
  }),
  seed: Flags.string({ summary: 'seed for the requests, delays and partitions' }),
  'quick-recovery': Flags.boolean({
    summary: 'start the final reads as soon as the nodes stop sending messages',
  }),
  store: Flags.string({ summary: 'directory of recorded tests', default: 'store' }),
  'log-stderr': Flags.boolean({ summary: 'print what nodes write to stderr' }),
  'log-net-send': Flags.boolean({ summary: 'print messages as they are sent' }),
  'log-net-recv': Flags.boolean({ summary: 'print messages as they are received' }),
  'logging-json': Flags.boolean({ summary: 'write jepsen.log as JSON lines' }),
  // Maelstrom accepts Jepsen's flags for remote nodes, which have no effect there either.
  'leave-db-running': Flags.boolean({ hidden: true }),
  username: Flags.string({ hidden: true }),
  password: Flags.string({ hidden: true }),
  'strict-host-key-checking': Flags.boolean({ hidden: true }),
  'no-ssh': Flags.boolean({ hidden: true }),
  'ssh-private-key': Flags.string({ hidden: true }),
};
