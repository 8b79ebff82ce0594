import { Flags, type Parsed } from '../oclif.ts';

export const EXPLORE_FLAGS = {
  protocol: Flags.string({ description: 'protocol to explore (default: hermes)' }),
  config: Flags.string({
    description:
      'named configuration, such as 3-w110-r001-rem1 (nodes, writes, read-modify-writes, removals) or tla-3x2-rmw (the TLA+ specification)',
  }),
  nodes: Flags.integer({ min: 1, max: 9, description: 'number of replicas (default: 3)' }),
  keys: Flags.integer({
    min: 1,
    max: 9,
    description: 'number of keys; an update may target any of them (default: 1)',
  }),
  writes: Flags.string({
    description: 'blind writes per node, for example 1,1,0 (default without --rmws: 1,1)',
  }),
  rmws: Flags.string({ description: 'read-modify-writes per node, for example 0,0,1' }),
  reads: Flags.string({
    description:
      'reads per node, for protocols whose reads send messages; otherwise every possible read is checked',
  }),
  removals: Flags.integer({
    min: 0,
    description: 'maximum number of members that view changes may remove',
  }),
  restarts: Flags.integer({
    min: 0,
    description: 'maximum number of restarts with memory loss; a restarted node may rejoin',
  }),
  loss: Flags.integer({
    min: 0,
    description:
      'maximum number of lost messages (default without --dup: unlimited loss and duplication)',
  }),
  dup: Flags.integer({ min: 0, description: 'maximum number of duplicated messages' }),
  resends: Flags.integer({
    min: 0,
    description: 'maximum number of retransmissions (default: the value of --loss)',
  }),
  replays: Flags.option({
    options: ['any', 'orphans'] as const,
    description: 'which updates may be replayed: any, or only those whose coordinator was removed',
  })(),
  bug: Flags.string({
    multiple: true,
    description: 'inject a bug, by name or number (see hermes bugs)',
  }),
  rules: Flags.option({
    options: ['ours', 'published'] as const,
    description:
      'use the corrected rules (ours, the default) or those of the paper and its specification (published)',
  })(),
  option: Flags.string({ multiple: true, description: 'protocol options: name=value,…' }),
  invariant: Flags.string({
    multiple: true,
    description: 'check only these invariants, for example I2,I6 or linearizable (default: all)',
  }),
  order: Flags.option({
    options: ['bfs', 'dfs', 'random'] as const,
    default: 'bfs',
    description:
      'search order: breadth-first (finds a shortest counterexample), depth-first, or random walks',
  })(),
  seed: Flags.integer({ default: 1, description: 'seed for the random walks' }),
  walks: Flags.integer({ min: 1, description: 'number of random walks (default: unlimited)' }),
  symmetry: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'treat nodes without updates as interchangeable where that is sound',
  }),
  reduce: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'skip states that are subsumed by a state with more messages in flight',
  }),
  'max-states': Flags.integer({ min: 1, description: 'maximum number of distinct states' }),
  'max-depth': Flags.integer({
    min: 1,
    description: 'maximum number of steps from the initial state (default for random walks: 200)',
  }),
  'check-memory': Flags.string({
    description:
      "memory limit for states, such as 512m or 8g (default: a quarter of the machine's memory)",
  }),
  dot: Flags.string({ description: 'write the state graph to this Graphviz file' }),
  step: Flags.boolean({ description: 'choose each step interactively' }),
  path: Flags.string({ description: 'with --step, take these steps first, for example 1,4,2' }),
};

export type ExploreFlags = Parsed<typeof EXPLORE_FLAGS, 'symmetry' | 'reduce' | 'order' | 'seed'>;
