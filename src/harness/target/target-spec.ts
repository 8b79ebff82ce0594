/**
 * How a later process makes the same target again: `hermes cluster restart` and `fuzz --cluster` work
 * on clusters that another process started.
 */
import type { Target } from '../target.ts';
import { FRAME_FORMAT } from '../wire/frames.ts';
import type { Frames } from '../cluster/testbed/testbed.ts';
import type { Build } from './find-program.ts';

/** Names a target so that another process can make the same one, secrets left out. */
export type TargetSpec =
  | { readonly kind: 'replica' | 'hermes'; readonly options: Readonly<Record<string, unknown>> }
  | ModuleSpec
  | { readonly kind: 'other'; readonly name: string };

/** A target from a file, with the way of use and the build that were chosen. */
export interface ModuleSpec {
  readonly kind: 'module';
  readonly path: string;
  readonly name: string;
  /** Absent: the target's first. */
  readonly mode?: string;
  /** Absent: the program that is installed, or that its image has. */
  readonly build?: Build;
  /** Arguments of its program beside those of the target. */
  readonly args?: readonly string[];
}

/**
 * What the programs of one cluster share and nobody else may know: told to its holder alone. But for
 * `cluster`, the name that they know it by, which is no secret.
 */
export type TargetSecret = Readonly<Record<string, string>>;

const specs = new WeakMap<Target, TargetSpec>();
const secrets = new WeakMap<Target, TargetSecret>();

/** Notes how the target was made. Returns the target. */
export function withSpec<T extends Target>(target: T, spec: TargetSpec, secret?: TargetSecret): T {
  specs.set(target, spec);
  if (secret !== undefined) secrets.set(target, secret);
  return target;
}

export function secretOf(target: Target): TargetSecret | undefined {
  return secrets.get(target);
}

/** What the programs of this target's cluster know it by; undefined: they have no such name. */
export function clusterOf(secret: TargetSecret | undefined): string | undefined {
  return secret?.['cluster'];
}

type ReplicaSpec = Extract<TargetSpec, { readonly kind: 'replica' | 'hermes' }>;

/** Does it name replicas of our own? Older versions wrote `hermes` for them, whatever their protocol. */
export function isReplica(spec: TargetSpec): spec is ReplicaSpec {
  return spec.kind === 'replica' || spec.kind === 'hermes';
}

export function specOf(target: Target): TargetSpec {
  return specs.get(target) ?? { kind: 'other', name: target.name };
}

/** What the link proxy, in another process, must know of the target's frames. */
export function framesOf(target: Target): Frames {
  if (target.frames === undefined) return null;
  if (target.frames === FRAME_FORMAT) return 'replica';
  const spec = specOf(target);
  return spec.kind === 'module' ? { module: spec.path } : null;
}
