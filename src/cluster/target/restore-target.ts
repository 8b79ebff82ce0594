/** Recreates the target of a running cluster from the description that its first process stored. */
import type { Target } from '../target.ts';
import { importFile } from '../../base/modules/import-file.ts';
import { configureTarget } from './configure-target.ts';
import { isReplica, type TargetSecret, type TargetSpec } from './target-spec.ts';
import { loadUrlTarget } from './url-target.ts';
import { loadBuiltInStore } from './built-in-store.ts';

/**
 * Recreates a target from its stored description. Returns undefined if that is impossible or the user's file no longer
 * exports it. Without the cluster's `secret`, the target can connect to running nodes but cannot start any.
 */
export async function restoreTarget(
  spec: TargetSpec,
  secret?: TargetSecret,
): Promise<Target | undefined> {
  if (isReplica(spec)) return (await loadBuiltInStore()).restoreTarget(spec.options, secret);
  if (spec.kind === 'other') return undefined;
  // Without its password, the client is unavailable, but the cluster can still be controlled.
  if (spec.kind === 'url')
    return loadUrlTarget(spec.flags).then(
      (target) => configureTarget(target, spec),
      () => undefined,
    );
  const loaded = (await importFile(spec.path).catch(() => ({}))) as {
    default?: Target;
  };
  return loaded.default === undefined ? undefined : configureTarget(loaded.default, spec);
}

/** Returns the target's display name. */
export function nameOfSpec(spec: TargetSpec): string {
  if (isReplica(spec)) return spec.options['protocol'] as string;
  return spec.name;
}

/** Returns the mode that was chosen, if any. */
export function modeOfSpec(spec: TargetSpec): { readonly mode?: string } {
  const { mode } = (isReplica(spec) ? spec.options : spec) as { readonly mode?: string };
  return mode === undefined ? {} : { mode };
}
