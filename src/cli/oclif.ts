/** Re-exports the parts of oclif that hermes uses. oclif's own index would load 50 % more. */
import type { InferredFlags } from '@oclif/core/interfaces';

export * as Args from '@oclif/core/args';
export { Command } from '@oclif/core/command';
export { Config } from '@oclif/core/config';
export * as Flags from '@oclif/core/flags';
export { CommandHelp, Help, loadHelpClass } from '@oclif/core/help';
export type * as Interfaces from '@oclif/core/interfaces';
export { run } from '@oclif/core/run';

/** The parsed values of flags. Those in `Always` have a default, and the others are optional. */
export type Parsed<F, Always extends keyof InferredFlags<F>> = Partial<InferredFlags<F>> &
  Pick<InferredFlags<F>, Always>;
