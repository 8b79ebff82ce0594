/** Describes a cluster that `hermes cluster` starts or resumes. */
import type { Runtime, RuntimeOptions } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';

export interface UpRequest extends Pick<
  RuntimeOptions,
  'name' | 'nodes' | 'basePort' | 'links' | 'timeScale' | 'record'
> {
  readonly runtime: Runtime;
  /** The reason why this runtime was chosen. */
  readonly why: string;
  readonly target: Target;
}
