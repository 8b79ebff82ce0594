/**
 * Everything that the program uses of oclif. The build replaces this file, and the hundred and more that it imports, by
 * a single one (`scripts/bundle.js`): every start waits for each file that it reads. oclif's own index would load half as
 * much again.
 */
import type { InferredFlags } from '@oclif/core/interfaces';

export * as Args from '@oclif/core/args';
export { Command } from '@oclif/core/command';
export { Config } from '@oclif/core/config';
export * as Flags from '@oclif/core/flags';
export { flush } from '@oclif/core/flush';
export { CommandHelp, Help, loadHelpClass } from '@oclif/core/help';
export type * as Interfaces from '@oclif/core/interfaces';
export { run } from '@oclif/core/run';

/** Values of flags as oclif parses them. Those in `Always` have a default; the others may be left out. */
export type Parsed<F, Always extends keyof InferredFlags<F>> = Partial<InferredFlags<F>> &
  Pick<InferredFlags<F>, Always>;
