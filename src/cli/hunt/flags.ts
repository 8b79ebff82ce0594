import { FUZZ_FLAGS } from '../fuzz/flags.ts';
import { Flags, type Parsed } from '../oclif.ts';

/** The flags of `hermes fuzz` that select or keep a single run, and so do not apply to a hunt. */
const SINGLE_RUN_FLAGS = [
  'against',
  'upgrade-to',
  'keep',
  'keep-on-failure',
  'allow-missing-faults',
  'stop-on-violation',
  'trace',
  'seeds',
  'runs',
  'report',
  'chart',
  'print-plan',
] as const;

const fuzzFlags = Object.fromEntries(
  Object.entries(FUZZ_FLAGS).filter(([name]) => !SINGLE_RUN_FLAGS.some((each) => each === name)),
) as Omit<typeof FUZZ_FLAGS, (typeof SINGLE_RUN_FLAGS)[number]>;

export const HUNT_FLAGS = {
  ...fuzzFlags,
  for: Flags.string({
    default: '10m',
    description: 'time budget, including shrinking: 90s, 10m, 8h',
  }),
  jobs: Flags.integer({
    char: 'j',
    min: 1,
    max: 256,
    description:
      'maximum number of clusters at once (default: as many as the idle processors and memory allow, or one per core in the simulator)',
  }),
  known: Flags.string({
    description: 'a file of signatures that do not fail the hunt, one per line',
  }),
  shrink: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'spend up to 30% of the budget on shrinking the failures',
  }),
  seed: Flags.integer({ description: 'seed from which the runs are drawn (default: random)' }),
  shard: Flags.string({
    description:
      'draw runs that no other shard draws, for example 2/6; hermes merge combines the --json outputs',
  }),
};

export type HuntFlags = Parsed<typeof HUNT_FLAGS, 'for' | 'store' | 'shrink'>;
