/** Makes the target of a running cluster again, from how its first process described it. */
import type { Target } from '../target.ts';
import { importFile } from '../../base/modules/import-file.ts';
import { usedAs } from './used-as.ts';
import { isReplica, type TargetSecret, type TargetSpec } from './target-spec.ts';
import { loadBuiltInStore } from './built-in-store.ts';

/**
 * Undefined: nobody said how, or the user's file no longer has it. Without the cluster's `secret` it
 * can talk to programs that run, and start none.
 */
export async function targetOfSpec(
  spec: TargetSpec,
  secret?: TargetSecret,
): Promise<Target | undefined> {
  if (isReplica(spec)) return (await loadBuiltInStore()).restoreTarget(spec.options, secret);
  if (spec.kind === 'other') return undefined;
  const loaded = (await importFile(spec.path).catch(() => ({}))) as {
    default?: Target;
  };
  return loaded.default === undefined ? undefined : usedAs(loaded.default, spec);
}

/** What people call the target. */
export function nameOfSpec(spec: TargetSpec): string {
  if (isReplica(spec)) return spec.options['protocol'] as string;
  return spec.name;
}

/** The way of use that somebody chose. */
export function modeOfSpec(spec: TargetSpec): { readonly mode?: string } {
  const { mode } = (isReplica(spec) ? spec.options : spec) as { readonly mode?: string };
  return mode === undefined ? {} : { mode };
}
