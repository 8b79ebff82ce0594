/** Flags of all tests of nodes, with Maelstrom's names. The command itself adds the workload and the program. */
import { Flags } from '../oclif.ts';

const TOPOLOGIES = ['grid', 'line', 'total', 'tree', 'tree2', 'tree3', 'tree4'] as const;

export const TEST_FLAGS = {
  'node-count': Flags.integer({ summary: 'nodes n0, n1, …', min: 1 }),
  node: Flags.string({
    char: 'n',
    summary: 'name of a node; give it several times (default: n1 to n5)',
    multiple: true,
    multipleNonGreedy: true,
  }),
  nodes: Flags.string({ summary: 'names of nodes, with commas' }),
  'nodes-file': Flags.string({ summary: 'a file with the names of nodes' }),
  concurrency: Flags.string({ summary: 'clients; 2n: two for each node', default: '1n' }),
  'time-limit': Flags.integer({ summary: 'seconds of load', default: 60, min: 0 }),
  rate: Flags.string({ summary: 'requests per second, all clients together', default: '5' }),
  nemesis: Flags.string({
    summary: 'faults, with commas: partition, kill, pause (default: none)',
    multiple: true,
    multipleNonGreedy: true,
    default: [],
  }),
  'nemesis-interval': Flags.string({
    summary: 'mean seconds between two steps of the nemesis',
    default: '10',
  }),
  latency: Flags.integer({ summary: 'mean latency between servers, ms', default: 0, min: 0 }),
  'latency-dist': Flags.option({
    summary: 'how latencies are spread',
    options: ['constant', 'uniform', 'exponential'] as const,
    default: 'constant' as const,
  })(),
  availability: Flags.string({
    summary: 'least share of requests that must succeed, 0 to 1, or total',
  }),
  topology: Flags.option({
    summary: 'whom broadcast nodes are told to talk to',
    options: TOPOLOGIES,
    default: 'grid' as const,
  })(),
  'consistency-models': Flags.string({
    summary: 'models that transactions must not refute, with commas',
    multiple: true,
    multipleNonGreedy: true,
    default: ['strict-serializable'],
  }),
  'key-count': Flags.integer({ summary: 'keys in use at a time', default: 10, min: 1, max: 30 }),
  'max-txn-length': Flags.integer({
    summary: 'steps in a transaction at most',
    default: 4,
    min: 1,
  }),
  'max-writes-per-key': Flags.integer({
    summary: 'writes after which a key gives way to a new one',
    default: 16,
    min: 1,
  }),
  'test-count': Flags.integer({
    summary: 'repeat the test; stops at the first that is not valid',
    default: 1,
    min: 1,
  }),
  seed: Flags.string({ summary: 'repeats requests, delays and cuts of a test' }),
  'quick-recovery': Flags.boolean({
    summary: 'end the pause before the last reads once the nodes are silent',
  }),
  store: Flags.string({ summary: 'folder of the recorded tests', default: 'store' }),
  'log-stderr': Flags.boolean({ summary: 'print what nodes write to stderr' }),
  'log-net-send': Flags.boolean({ summary: 'print messages as they are sent' }),
  'log-net-recv': Flags.boolean({ summary: 'print messages as they arrive' }),
  'logging-json': Flags.boolean({ summary: 'write jepsen.log as JSON lines' }),
  // Jepsen's flags for machines that it reaches by ssh: accepted, and ignored.
  'leave-db-running': Flags.boolean({ hidden: true }),
  username: Flags.string({ hidden: true }),
  password: Flags.string({ hidden: true }),
  'strict-host-key-checking': Flags.boolean({ hidden: true }),
  'no-ssh': Flags.boolean({ hidden: true }),
  'ssh-private-key': Flags.string({ hidden: true }),
};
