import { OPTIONS } from '../../harness/options/option-table.ts';
import type { Parsed } from '../oclif.ts';
import { toFlags } from '../option-flags.ts';

export const FUZZ_FLAGS = toFlags(OPTIONS);

export type FuzzFlags = Parsed<typeof FUZZ_FLAGS, 'runs' | 'store'>;
