/** Loads the built-in store by path, like any other target, so that runs of other systems never load its code. */
import { extname } from 'node:path';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Subject } from '../../runner/plan/subject.ts';
import type { Target } from '../target.ts';
import type { TargetSecret } from './target-spec.ts';

export interface BuiltInStore {
  /** Creates the description of the built-in store for planning a run. Throws a `UserError` for an unknown protocol. */
  createSubject(request: Pick<PlanRequest, 'protocol' | 'bugs'>): Subject;
  /** Recreates the target of a running cluster from the options that its supervisor stored. */
  restoreTarget(options: Readonly<Record<string, unknown>>, secret?: TargetSecret): Target;
}

export async function loadBuiltInStore(): Promise<BuiltInStore> {
  const url = new URL(`../../kv/target${extname(import.meta.url)}`, import.meta.url);
  return ((await import(url.href)) as { default: BuiltInStore }).default;
}
