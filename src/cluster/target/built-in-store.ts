/** Loads the built-in store by path, like any other target, so that runs of other systems never load its code. */
import { extname } from 'node:path';
import type { Target } from '../target.ts';
import type { TargetSecret } from './target-spec.ts';

export interface ClusterStorage {
  /** Set if the running cluster that a request names is not durable, so that no default fault may kill its last copy. */
  readonly isInMemory?: boolean | undefined;
}

/** `Subject` is the runner's description of a system under test. */
export interface BuiltInStore<Subject> {
  /** Creates the description of the built-in store for planning a run. Throws a `UserError` for an unknown protocol. */
  createSubject(
    request: ClusterStorage & {
      readonly protocol?: string | undefined;
      readonly bugs?: readonly string[] | undefined;
      readonly options?: readonly string[] | undefined;
    },
  ): Subject;
  /** Recreates the target of a running cluster from the options that its supervisor stored. */
  restoreTarget(options: Readonly<Record<string, unknown>>, secret?: TargetSecret): Target;
}

export async function loadBuiltInStore<Subject>(): Promise<BuiltInStore<Subject>> {
  const url = new URL(`../../kv/target${extname(import.meta.url)}`, import.meta.url);
  return ((await import(url.href)) as { default: BuiltInStore<Subject> }).default;
}
