/** The flags of `hermes fuzz`. */
import { Flags, type Parsed } from '../oclif.ts';

/** What a running cluster has settled already. */
const HOW_MADE = [
  ...['nodes', 'node', 'protocol', 'mode', 'bug', 'option', 'time-scale', 'trace', 'bin', 'arg'],
  ...['runtime', 'hosts', 'image', 'docker-host', 'cpus', 'memory'],
];

export const FUZZ_FLAGS = {
  workload: Flags.string({
    char: 'w',
    description:
      'rmw, register, append, list-append, rw-register, set, counter, unique-ids, mutex, session (docs/checkers.md), or a file: ./mine.ts',
  }),
  nodes: Flags.string({
    description: 'how many nodes, or n1,n2,… (default 5)',
    exclusive: ['node'],
  }),
  node: Flags.string({
    char: 'n',
    multiple: true,
    description: 'a node; may be repeated, as in Jepsen',
  }),
  concurrency: Flags.string({ description: 'clients: 5, or 2n for twice the number of nodes' }),
  ops: Flags.integer({
    description:
      'total operations (default 2000; with --time-limit and faults, at least 100 a second)',
  }),
  'time-limit': Flags.integer({ description: 'seconds for which clients and faults go on' }),
  rate: Flags.string({
    char: 'r',
    description: 'operations per second, flat; or max: back to back',
  }),
  keys: Flags.integer({ description: 'keys in use at one time (default 10)' }),
  'ops-per-key': Flags.integer({
    description: 'operations after which a key is replaced; 0: never',
  }),
  mix: Flags.string({ description: 'weights of operations: read=50,write=30,cas=20' }),
  'key-dist': Flags.string({ description: 'uniform, or zipf:0.99' }),
  'value-size': Flags.integer({ description: 'bytes to which values are filled up' }),
  'max-txn-length': Flags.integer({
    min: 1,
    description:
      'micro-operations of a transaction, at most (list-append, rw-register; default 4 on systems with transactions; ours has none over several keys)',
  }),
  nemesis: Flags.string({
    multiple: true,
    description: 'faults: kind[:shape],…; none; all; swarm; or a file: ./faults.ts',
  }),
  'nemesis-interval': Flags.string({ description: 'mean seconds between faults' }),
  'nemesis-after': Flags.string({
    description: 'each fault waits for an operation of this name, and strikes right after it',
  }),
  'allow-missing-faults': Flags.boolean({
    description: 'a fault that never bit does not matter',
  }),
  'stop-on-violation': Flags.boolean({
    description: 'no further operation once the history so far is invalid',
  }),
  seed: Flags.integer({ description: 'everything random comes from it; printed first' }),
  seeds: Flags.string({
    description: 'several runs: a..b, up to the first that is not valid',
    exclusive: ['seed', 'runs'],
  }),
  shard: Flags.string({
    description: 'only this part of the seeds, as 2/6; hermes merge joins what --json prints',
    dependsOn: ['seeds'],
  }),
  runs: Flags.integer({
    aliases: ['test-count'],
    default: 1,
    min: 1,
    description: 'runs with the seeds S, S+1, …',
  }),
  protocol: Flags.string({ description: 'protocol of our own replicas (default hermes)' }),
  mode: Flags.string({
    description: 'way to use the system, where it has several: cheap reads that may be stale, say',
  }),
  expect: Flags.string({
    aliases: ['consistency-models'],
    multiple: true,
    description:
      'what the check asks for, whatever the system promises: linearizable, session-guarantees, snapshot-isolation, …',
  }),
  bug: Flags.string({
    multiple: true,
    description: 'plant bugs, by name or number (hermes bugs)',
  }),
  option: Flags.string({ multiple: true, description: 'options of the protocol: name=value,…' }),
  runtime: Flags.string({ description: 'auto, process, netns, docker or sim' }),
  hosts: Flags.string({
    description: 'other machines on which the nodes run, as ssh knows them: m1,m2,m3',
  }),
  'docker-host': Flags.string({
    description: 'Docker engine: a URL (default: DOCKER_HOST, then the context)',
  }),
  cpus: Flags.string({ description: 'containers: cores of each node' }),
  memory: Flags.string({ description: 'containers: memory of each node, as 256m' }),
  target: Flags.string({
    aliases: ['system'],
    description:
      'another system under test: etcd (hermes targets lists them), or a file: ./mine.ts',
  }),
  bin: Flags.string({ description: 'a build of your own of that system: ./bin/etcd' }),
  image: Flags.string({
    description: 'a container image with that system, as for --bin; the nodes are containers then',
    exclusive: ['bin'],
  }),
  arg: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description:
      "one more argument for that system's program, as --arg=--snapshot-count=1000 for etcd",
  }),
  against: Flags.string({
    description:
      'another build (with --image another image), run under the same plan: the two side by side',
    exclusive: ['cluster', 'seeds', 'runs', 'print-plan'],
  }),
  address: Flags.string({
    description:
      "nodes that somebody else started, by their clients' ports: host:port,host:port; nothing is broken there",
    exclusive: ['cluster', 'nodes', 'node', 'bin', 'image', 'arg', 'against', 'runtime', 'hosts'],
  }),
  'allow-store-wide': Flags.boolean({
    description:
      "with --address, allow operations that affect data beyond the run's keys, such as etcd's compaction",
  }),
  'skip-initial-check': Flags.boolean({
    description: 'do not run each operation alone before the workload to check the client',
  }),
  client: Flags.string({
    description: "a program of yours that makes the clients' requests (docs/targets.md)",
  }),
  cluster: Flags.string({
    description: 'work on a running cluster (hermes cluster up)',
    exclusive: HOW_MADE,
  }),
  'time-scale': Flags.string({ description: 'scale all timers of replicas and clients' }),
  store: Flags.string({ default: 'histories', description: 'folder for the recorded runs' }),
  'check-time-limit': Flags.integer({ min: 1, description: 'seconds that the check may take' }),
  'check-memory': Flags.integer({ min: 16, description: 'megabytes that the check may use' }),
  'log-pattern': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: "a regular expression that no line of the nodes' logs may match",
  }),
  'panic-pattern': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description:
      'a regular expression that replaces the default patterns for panics in node logs; none disables them',
  }),
  keep: Flags.boolean({
    aliases: ['leave-db-running'],
    description: 'leave the cluster running',
  }),
  'keep-on-failure': Flags.boolean({ description: 'leave it running when the run is not valid' }),
  'unknown-ok': Flags.boolean({ description: 'end with 0 where the verdict is unknown' }),
  figure: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'draw throughput.svg into the folder of the run',
  }),
  report: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'write report.html into the folder of the run',
  }),
  open: Flags.boolean({ description: 'show report.html in the browser at the end' }),
  trace: Flags.boolean({
    description: 'record what every replica does in trace.jsonl (hermes diagram)',
  }),
  junit: Flags.string({ description: 'write the results as JUnit XML to this file' }),
  'print-plan': Flags.boolean({ description: 'print the schedule of faults and end' }),
};

export type FuzzFlags = Parsed<typeof FUZZ_FLAGS, 'runs' | 'store'>;
