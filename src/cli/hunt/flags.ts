import { OPTIONS } from '../../runner/options/option-table.ts';
import { Flags, type Parsed } from '../oclif.ts';
import { toFlags } from '../option-flags.ts';

type Options = typeof OPTIONS;
type HuntTable = {
  [
    Field in keyof Options as Options[Field] extends { singleRun: true } ? never : Field
  ]: Options[Field];
};

const huntOptions = Object.fromEntries(
  Object.entries(OPTIONS).filter(([, option]) => !('singleRun' in option)),
) as HuntTable;

export const HUNT_FLAGS = {
  ...toFlags(huntOptions),
  for: Flags.string({
    default: '10m',
    description: 'time budget, including the reduction of failures: 90s, 10m, 8h',
  }),
  jobs: Flags.integer({
    char: 'j',
    min: 1,
    max: 256,
    description:
      'maximum number of clusters at once (default: as many as the idle processors and memory allow, or one per core in the simulator)',
  }),
  shrink: Flags.boolean({
    allowNo: true,
    default: true,
    description: 'reduce the failures to recipes, or shrink them in the simulator and with --exact',
  }),
  seed: Flags.integer({ description: 'seed from which the runs are drawn (default: random)' }),
  shard: Flags.string({
    description:
      'draw runs that no other shard draws, for example 2/6; hermes merge combines the --json outputs',
  }),
};

export type HuntFlags = Parsed<typeof HUNT_FLAGS, 'for' | 'store' | 'shrink'>;
