/** The flags of `hermes explore`. */
import { Flags, type Parsed } from '../oclif.ts';

export const EXPLORE_FLAGS = {
  protocol: Flags.string({ description: 'whose machines (default hermes)' }),
  config: Flags.string({
    description:
      'a configuration by name: 3-w110-r001-rem1 (nodes, writes, read-modify-writes, removals), tla-3x2-rmw (the TLA+ specification)',
  }),
  nodes: Flags.integer({ min: 1, max: 9, description: 'replicas (default 3)' }),
  keys: Flags.integer({
    min: 1,
    max: 9,
    description: 'keys; an update may be of any (default 1)',
  }),
  writes: Flags.string({
    description: 'blind writes at each node: 1,1,0 (default, without rmws: 1,1)',
  }),
  rmws: Flags.string({ description: 'read-modify-writes at each node: 0,0,1' }),
  reads: Flags.string({
    description:
      'reads at each node, for protocols that send messages for them; elsewhere all reads are made',
  }),
  removals: Flags.integer({ min: 0, description: 'members that a view change may remove' }),
  restarts: Flags.integer({
    min: 0,
    description: 'restarts with loss of memory; a node that restarted may join again',
  }),
  loss: Flags.integer({
    min: 0,
    description:
      'messages that may be lost (default, without dup: any, and any number of times repeated)',
  }),
  dup: Flags.integer({ min: 0, description: 'messages that may arrive twice' }),
  resends: Flags.integer({
    min: 0,
    description: 'how often something may be sent again (default: as many as may be lost)',
  }),
  replays: Flags.option({
    options: ['any', 'orphans'] as const,
    description: 'a reader waits everywhere, or only updates of removed writers are replayed',
  })(),
  bug: Flags.string({
    multiple: true,
    description: 'plant bugs, by name or number (hermes bugs)',
  }),
  rules: Flags.option({
    options: ['ours', 'published'] as const,
    description: 'the rules of the paper and its specification, or those mended (default)',
  })(),
  option: Flags.string({ multiple: true, description: 'options of the protocol: name=value,…' }),
  invariant: Flags.string({
    multiple: true,
    description: 'check these only: I2,I6, or linearizable (default: all)',
  }),
  order: Flags.option({
    options: ['bfs', 'dfs', 'random'] as const,
    default: 'bfs',
    description: 'breadth first (shortest counterexample), depth first, or random walks',
  })(),
  seed: Flags.integer({ default: 1, description: 'of the random walks' }),
  walks: Flags.integer({ min: 1, description: 'random walks (default: no end)' }),
  symmetry: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'take nodes without updates for one another, where that is sound',
  }),
  reduce: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'leave out states that another one with more messages stands for',
  }),
  'max-states': Flags.integer({ min: 1, description: 'distinct states' }),
  'max-depth': Flags.integer({ min: 1, description: 'steps from the start (random walks: 200)' }),
  memory: Flags.string({
    description: '512m, 8g for the states (default: a quarter of the machine)',
  }),
  dot: Flags.string({ description: 'write the states as a graph for Graphviz to this file' }),
  step: Flags.boolean({ description: 'walk by hand: choose every step' }),
  path: Flags.string({ description: 'with --step: numbers of the first steps, as 1,4,2' }),
};

export type ExploreFlags = Parsed<typeof EXPLORE_FLAGS, 'symmetry' | 'reduce' | 'order' | 'seed'>;
