/** Makes the target of a running cluster again, from how its first process described it. */
import type { Target } from '../target.ts';
import { importFile } from '../../base/modules/import-file.ts';
import {
  replicaTarget,
  type ReplicaIdentity,
  type ReplicaTargetOptions,
} from '../../kv/target/replica.ts';
import { usedAs } from './used-as.ts';
import { isReplica, type TargetSecret, type TargetSpec } from './target-spec.ts';

/**
 * Undefined: nobody said how, or the user's file no longer has it. Without the cluster's `secret` it
 * can talk to programs that run, and start none.
 */
export async function targetOfSpec(
  spec: TargetSpec,
  secret?: TargetSecret,
): Promise<Target | undefined> {
  if (isReplica(spec))
    return replicaTarget(
      spec.options as unknown as ReplicaTargetOptions,
      secret as unknown as ReplicaIdentity | undefined,
    );
  if (spec.kind === 'other') return undefined;
  const loaded = (await importFile(spec.path).catch(() => ({}))) as {
    default?: Target;
  };
  return loaded.default === undefined ? undefined : usedAs(loaded.default, spec);
}

/** What people call the target. */
export function nameOfSpec(spec: TargetSpec): string {
  if (isReplica(spec)) return (spec.options as unknown as ReplicaTargetOptions).protocol;
  return spec.name;
}

/** The way of use that somebody chose. */
export function modeOfSpec(spec: TargetSpec): { readonly mode?: string } {
  const { mode } = (isReplica(spec) ? spec.options : spec) as { readonly mode?: string };
  return mode === undefined ? {} : { mode };
}
