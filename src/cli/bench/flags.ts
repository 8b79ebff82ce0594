/** The flags of `hermes bench`. */
import { Flags, type Parsed } from '../oclif.ts';

export const BENCH_FLAGS = {
  protocol: Flags.string({
    description: 'what our replicas run, and how: hermes,craq,zab:local (default hermes)',
  }),
  target: Flags.string({
    description:
      'stores of others: redis, etcd, zookeeper; each as shipped, and without syncing its disk',
  }),
  sync: Flags.option({
    options: ['on', 'off', 'both'] as const,
    description: 'whether writes wait for the disk, where a store has its data there',
  })(),
  nodes: Flags.string({ description: 'replicas of a cluster; several: 3,5,7 (default 5)' }),
  writes: Flags.string({
    description: 'percent of the requests; several: 1,5,20,50,100 (default 5)',
  }),
  rmws: Flags.string({ description: 'percent that read and change a key in one step' }),
  ycsb: Flags.string({ description: 'a workload of YCSB: a, b, c, d or f' }),
  trace: Flags.string({
    description: 'ask for what was recorded: a request a line, redis-cli MONITOR, or a history',
  }),
  keys: Flags.integer({ min: 1, max: 10_000_000, description: 'default 100,000' }),
  'key-dist': Flags.string({ description: 'uniform (default), zipf:0.99 or latest; several' }),
  'value-size': Flags.integer({ min: 0, max: 1_000_000, description: 'bytes (default 32)' }),
  concurrency: Flags.integer({
    min: 1,
    max: 10_000,
    default: 50,
    description: 'clients, spread evenly over the replicas',
  }),
  pipeline: Flags.string({
    char: 'P',
    default: '16',
    description: 'requests that a client has open at a time; several: 1,16',
  }),
  rate: Flags.string({
    char: 'r',
    description:
      'open loop: so many requests a second fall due, answered or not; several: 1000,5000. With --trace also: recorded',
  }),
  cpus: Flags.string({
    description:
      'cores of each replica, or none: no limit (default where stores are compared: two thirds of the machine, in equal parts)',
  }),
  time: Flags.string({ description: 'seconds for which each turn is measured (default 3)' }),
  'warm-up': Flags.string({ description: 'seconds before that (default 1)' }),
  rounds: Flags.integer({ min: 1, max: 1000, description: 'turns of each store (default 5)' }),
  crash: Flags.option({
    options: ['leader', 'follower'] as const,
    description: 'kill a replica in the midst of the load, and show what clients got meanwhile',
  })(),
  figures: Flags.option({
    options: ['paper'] as const,
    description: 'all figures of the Hermes paper; says first how long it takes',
  })(),
  quick: Flags.boolean({ description: 'shorter turns and fewer of them' }),
  page: Flags.string({ description: 'write the figures as a page with drawings to this file' }),
  compare: Flags.string({
    multiple: true,
    description:
      'two files that --json wrote, the older first: what changed beyond the noise. Ends with 0 if nothing got worse, 1 if something did, 2 if that cannot be told',
  }),
};

export type BenchFlags = Parsed<typeof BENCH_FLAGS, 'concurrency' | 'pipeline'>;
