import { Flags, type Parsed } from '../oclif.ts';
import { yourClusterFlags } from '../cluster/your-cluster-flags.ts';

/** These flags conflict with `--cluster`, because they were fixed when that cluster was started. */
const CLUSTER_SETTINGS = [
  ...['nodes', 'node', 'protocol', 'mode', 'bug', 'option', 'time-scale', 'trace', 'bin', 'arg'],
  ...['runtime', 'hosts', 'image', 'docker-host', 'cpus', 'memory'],
];

/** Lists the flags under a heading of their own in `--help`. */
function group<T extends Record<string, { helpGroup?: string }>>(heading: string, flags: T): T {
  for (const flag of Object.values(flags)) flag.helpGroup = heading;
  return flags;
}

export const FUZZ_FLAGS = {
  ...group('SYSTEM', {
    target: Flags.string({
      aliases: ['system'],
      description:
        'system to test: a name from hermes targets, such as etcd, or a file such as ./mine.ts (default: the built-in store)',
    }),
    mode: Flags.string({
      description:
        'consistency mode, for systems that have several (see hermes targets); a list such as read-committed,serializable runs each',
    }),
    bin: Flags.string({ description: 'use this server executable instead of the installed one' }),
    image: Flags.string({
      description: 'run the nodes in containers from this image',
      exclusive: ['bin'],
    }),
    'upgrade-to': Flags.string({
      description:
        'during the run, replace the nodes one at a time with this image or server executable',
      exclusive: ['cluster', 'against'],
    }),
    arg: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description:
        'extra server argument, for example --arg=--snapshot-count=1000; may be repeated',
    }),
    against: Flags.string({
      description:
        'also run the same plan on this other executable or image, and compare the results',
      exclusive: ['cluster', 'seeds', 'runs', 'print-plan'],
    }),
    client: Flags.string({
      description:
        'an HTTP template (consul, nomad, vault, or a JSON or YAML file), or a program that sends the requests',
    }),
  }),
  ...group('YOUR CLUSTER', yourClusterFlags(['cluster', 'node', 'against', 'runtime'])),
  ...group('KUBERNETES', {
    kubernetes: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description:
        'apply these manifests to a new namespace: a file, a directory or - for stdin; may be repeated',
    }),
    context: Flags.string({
      description: 'kubectl context; the current one is never used implicitly',
      exclusive: ['compose', 'cluster', 'docker-host', 'cpus', 'memory'],
    }),
    namespace: Flags.string({
      description: 'namespace of the running pods, or the name of the new one',
    }),
    selector: Flags.string({ description: 'test the running pods with these labels: app=db' }),
    'agent-image': Flags.string({
      description: 'name under which the cluster finds the image of hermes agent-image',
      dependsOn: ['context'],
    }),
    yes: Flags.boolean({ description: 'inject faults into running pods without asking' }),
  }),
  ...group('CLUSTER', {
    nodes: Flags.string({
      description:
        'number of nodes, or a list such as n1,n2,n3 (default: 5, or what the target prefers)',
      exclusive: ['node'],
    }),
    node: Flags.string({
      char: 'n',
      multiple: true,
      description: 'name of a node; may be repeated, as in Jepsen',
    }),
    regions: Flags.string({
      description:
        'place the nodes in regions and delay their links: a CSV matrix of round-trip times in ms, or example for five built-in regions',
    }),
    runtime: Flags.string({
      description: 'where the nodes run: auto, process, netns, docker or sim',
    }),
    exact: Flags.boolean({
      description:
        'run everything in an emulated guest, so that hermes replay gives the same history',
      exclusive: ['keep', 'keep-on-failure', 'trace', 'against', 'max-outage'],
    }),
    'guest-file': Flags.string({
      multiple: true,
      description: 'copy this file or directory into the guest, at the same path',
      dependsOn: ['exact'],
    }),
    hosts: Flags.string({
      description: 'run the nodes on these SSH hosts: m1,m2,m3',
    }),
    'docker-host': Flags.string({
      description: 'URL of the Docker engine (default: DOCKER_HOST, then the current context)',
    }),
    cpus: Flags.string({ description: 'CPU limit of each container' }),
    memory: Flags.string({
      description: 'memory limit of each container, such as 256m, or of the guest (default: 2g)',
    }),
    cluster: Flags.string({
      description: 'test a cluster that hermes cluster up started',
      exclusive: CLUSTER_SETTINGS,
    }),
    'allow-store-wide': Flags.boolean({
      description:
        "with --address, allow operations that affect data beyond the run's keys, such as etcd's compaction",
    }),
    keep: Flags.boolean({
      aliases: ['leave-db-running'],
      description: 'leave the cluster running',
    }),
    'keep-on-failure': Flags.boolean({
      description: 'leave the cluster running unless the run is valid',
    }),
  }),
  ...group('WORKLOAD', {
    workload: Flags.string({
      char: 'w',
      description:
        'rmw (default), register, append, list-append, rw-register, set, counter, unique-ids, mutex, session, lock, long-fork, watch, bank, queue, log, crud, listing, or a file such as ./mine.ts',
    }),
    concurrency: Flags.string({ description: 'number of clients: 5, or 2n for two per node' }),
    ops: Flags.integer({
      description:
        'total number of operations (default: 2000; with --time-limit and faults, at least 100 per second)',
    }),
    'time-limit': Flags.integer({
      description: 'duration of the workload and the faults, in seconds',
    }),
    rate: Flags.string({
      char: 'r',
      description: 'operations per second, or max',
    }),
    races: Flags.boolean({
      description: 'make clients update a key from the same state at the same moment',
    }),
    keys: Flags.integer({ description: 'number of keys in use at a time (default: 10)' }),
    'ops-per-key': Flags.integer({
      description: 'replace a key after this many operations; 0 never replaces it',
    }),
    mix: Flags.string({
      description: 'relative weights of the operations: read=50,write=30,cas=20',
    }),
    'key-dist': Flags.string({ description: 'key distribution: uniform or zipf:0.99' }),
    'value-size': Flags.integer({ description: 'pad values to this many bytes' }),
    'max-txn-length': Flags.integer({
      min: 1,
      description: 'maximum number of micro-operations per transaction (default: 4)',
    }),
  }),
  ...group('FAULT', {
    nemesis: Flags.string({
      multiple: true,
      description:
        'faults to inject: kind[:shape],… (such as partition, kill, power, clock), none, all, swarm, fitted, sweep, combined, or a file such as ./faults.ts',
    }),
    group: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description:
        "services or pods that replicate each other, instead of the inferred groups: shard1='shard1*'",
    }),
    aim: Flags.string({
      multiple: true,
      description: "aim faults only at these services, pods or groups: db,'etcd*'",
    }),
    spare: Flags.string({
      multiple: true,
      description: 'keep all faults away from these services or pods',
    }),
    failover: Flags.string({
      description:
        'seconds that the system needs to replace a leader; faults last 1.2 to 2.5 times as long',
    }),
    'max-outage': Flags.string({
      description: 'fail the run if no client was served for this many seconds',
    }),
    'nemesis-interval': Flags.string({ description: 'mean time between faults, in seconds' }),
    'nemesis-after': Flags.string({
      description: 'inject each fault right after an operation with this name',
    }),
    adaptive: Flags.boolean({
      description:
        'heal each fault once the system has reacted to it, and end the run after the last one',
    }),
    'allow-missing-faults': Flags.boolean({
      description: 'allow a valid verdict even if a kind of fault never took effect',
    }),
    'time-scale': Flags.string({
      description:
        'multiply the timeouts of clients and built-in replicas by this factor (default: 1, or what --regions needs)',
    }),
  }),
  ...group('CHECK', {
    expect: Flags.string({
      aliases: ['consistency-models'],
      multiple: true,
      description:
        "check for these models instead of the system's own: linearizable, session-guarantees, snapshot-isolation, …",
    }),
    'stop-on-violation': Flags.boolean({
      description: 'stop the workload as soon as the history is invalid',
    }),
    'log-pattern': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: "report an anomaly if a line in a node's log matches this regular expression",
    }),
    'panic-pattern': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description:
        'a regular expression that replaces the default patterns for panics in node logs; none disables them',
    }),
    'skip-initial-check': Flags.boolean({
      description: 'do not run each operation alone before the workload to check the client',
    }),
    'check-time-limit': Flags.integer({
      min: 1,
      description: 'time limit for the check, in seconds',
    }),
    'check-memory': Flags.integer({
      min: 16,
      description: 'memory limit for the check, in megabytes',
    }),
    'unknown-ok': Flags.boolean({ description: 'exit with 0 if the verdict is unknown' }),
  }),
  ...group('SEED', {
    seed: Flags.integer({
      description: 'seed for the workload and the fault schedule (default: random)',
    }),
    seeds: Flags.string({
      description: 'run the seeds a..b, stopping at the first run that is not valid',
      exclusive: ['seed', 'runs'],
    }),
    runs: Flags.integer({
      aliases: ['test-count'],
      default: 1,
      min: 1,
      description: 'run this many consecutive seeds',
    }),
    shard: Flags.string({
      description:
        'run only a part of --seeds, for example 2/6; hermes merge combines the --json outputs',
      dependsOn: ['seeds'],
    }),
  }),
  ...group('BUILT-IN STORE', {
    protocol: Flags.string({ description: 'replication protocol (default: hermes)' }),
    bug: Flags.string({
      multiple: true,
      description: 'inject a bug, by name or number (see hermes bugs)',
    }),
    option: Flags.string({ multiple: true, description: 'protocol options: name=value,…' }),
    trace: Flags.boolean({
      description: "record every replica's steps in trace.jsonl, for hermes diagram",
    }),
  }),
  ...group('OUTPUT', {
    store: Flags.string({ default: 'histories', description: 'directory for recorded runs' }),
    report: Flags.boolean({
      allowNo: true,
      default: true,
      description: "write report.html to the run's directory",
    }),
    chart: Flags.boolean({
      aliases: ['figure'],
      allowNo: true,
      default: true,
      description: "write throughput.svg to the run's directory",
    }),
    open: Flags.boolean({ description: 'open report.html in a browser afterwards' }),
    junit: Flags.string({ description: 'write the results as JUnit XML to this file' }),
    'print-plan': Flags.boolean({ description: 'print the fault schedule and exit' }),
  }),
};

export type FuzzFlags = Parsed<typeof FUZZ_FLAGS, 'runs' | 'store'>;
