/** The flags of `hermes bench`. */
import { Flags, type Parsed } from '../oclif.ts';

export const BENCH_FLAGS = {
  protocol: Flags.string({
    description:
      'built-in protocols and their modes, such as hermes,craq,zab:local (default hermes)',
  }),
  target: Flags.string({
    description:
      'third-party stores: redis, etcd, zookeeper; each is measured with and without syncing to disk',
  }),
  sync: Flags.option({
    options: ['on', 'off', 'both'] as const,
    description: 'whether the stores sync writes to disk',
  })(),
  nodes: Flags.string({ description: 'replicas per cluster, or a list such as 3,5,7 (default 5)' }),
  regions: Flags.string({
    description:
      'place the replicas in regions and delay their links: a CSV matrix of round-trip times in ms, or example for five built-in regions',
  }),
  writes: Flags.string({
    description: 'percentage of writes, or a list such as 1,5,20,50,100 (default 5)',
  }),
  rmws: Flags.string({ description: 'percentage of atomic read-modify-writes' }),
  ycsb: Flags.string({ description: 'YCSB workload: a, b, c, d or f' }),
  'request-file': Flags.string({
    description:
      'replay the requests in this file: one request per line, redis-cli MONITOR output, or a history',
  }),
  keys: Flags.integer({ min: 1, max: 10_000_000, description: 'number of keys (default 100,000)' }),
  'key-dist': Flags.string({
    description: 'key distribution: uniform (default), zipf:0.99 or latest, or a list of them',
  }),
  'value-size': Flags.integer({
    min: 0,
    max: 1_000_000,
    description: 'value size in bytes (default 32)',
  }),
  concurrency: Flags.integer({
    min: 1,
    max: 10_000,
    default: 50,
    description: 'number of clients, spread evenly over the replicas',
  }),
  pipeline: Flags.string({
    char: 'P',
    default: '16',
    description: 'requests in flight per client, or a list such as 1,16',
  }),
  rate: Flags.string({
    char: 'r',
    description:
      'open-loop rate in requests per second, or a list such as 1000,5000; with --request-file, "recorded" follows its timestamps',
  }),
  cpus: Flags.string({
    description:
      'CPU limit per replica in cores, or none (default in a comparison: equal shares of two thirds of the machine)',
  }),
  time: Flags.string({
    description: 'measurement time per store and round, in seconds (default 3)',
  }),
  'warm-up': Flags.string({
    description: 'warm-up time per store and round, in seconds (default 1)',
  }),
  rounds: Flags.integer({
    min: 1,
    max: 1000,
    description: 'number of rounds, each of which measures every store once (default 5)',
  }),
  crash: Flags.option({
    options: ['leader', 'follower'] as const,
    description: 'kill a replica under load and measure the outage',
  })(),
  figures: Flags.option({
    options: ['paper', 'wan'] as const,
    description:
      'paper simulates and measures Figures 5 to 9 of the Hermes paper, and compares them with it; wan compares the latency of all protocols across regions',
  })(),
  runtime: Flags.option({
    options: ['sim', 'process'] as const,
    description: 'whether --figures wan runs in the simulator (default) or on real sockets',
  })(),
  quick: Flags.boolean({ description: 'use fewer and shorter rounds' }),
  page: Flags.string({ description: 'write an HTML report with charts to this file' }),
  compare: Flags.string({
    multiple: true,
    description:
      'compare two --json results, the older first. Exits with 0 if nothing regressed, 1 if something did, and 2 if there is too little data',
  }),
};

export type BenchFlags = Parsed<typeof BENCH_FLAGS, 'concurrency' | 'pipeline'>;
