import { OPTIONS } from '../../runner/options/option-table.ts';
import { Args, type Parsed } from '../oclif.ts';
import { toFlags } from '../option-flags.ts';

export const TEST_ARGUMENT = {
  test: Args.string({
    description: 'test file with your own actions and assertions, such as orders.hermes.ts',
    // oclif would otherwise take piped input, such as the manifests of `--kubernetes -`, for this argument.
    ignoreStdin: true,
  }),
};

export const FUZZ_FLAGS = toFlags(OPTIONS);

export type FuzzFlags = Parsed<typeof FUZZ_FLAGS, 'runs' | 'store'>;
