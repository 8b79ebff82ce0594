/**
 * Records how a target was created, so that later processes can recreate it. Commands such as `hermes cluster restart`
 * and `fuzz --cluster` operate on clusters that another process started.
 */
import type { Target } from '../target.ts';
import { FRAME_FORMAT } from '../wire/frames.ts';
import type { DriverConfig } from '../driver.ts';
import type { Build } from '../runtime.ts';

/** Identifies a target so that another process can recreate it. It contains no secrets. */
export type TargetSpec =
  | { readonly kind: 'replica'; readonly options: Readonly<Record<string, unknown>> }
  | ModuleSpec
  | {
      readonly kind: 'url';
      readonly name: string;
      readonly flags: UrlFlags;
      readonly mode?: string;
    }
  | { readonly kind: 'other'; readonly name: string };

/** The flags that configure a URL's client. All but `address` are paths. */
export interface UrlFlags {
  readonly address: string;
  readonly client?: string | undefined;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** A target that is loaded from a file, with the chosen mode and build. */
export interface ModuleSpec {
  readonly kind: 'module';
  readonly path: string;
  readonly name: string;
  /** The consistency mode. The default is the target's first mode. */
  readonly mode?: string;
  /** The build to run. The default is the installed program, or the one in the image. */
  readonly build?: Build;
  /** Extra arguments for the target's program. */
  readonly args?: readonly string[];
}

/**
 * The secrets that a cluster's nodes share, which are passed only to its supervisor. The entry `cluster` is the
 * cluster's identity and is not confidential.
 */
export type TargetSecret = Readonly<Record<string, string>>;

const specs = new WeakMap<Target, TargetSpec>();
const secrets = new WeakMap<Target, TargetSecret>();

/** Records how a target was created, and returns the target. */
export function withSpec<T extends Target>(target: T, spec: TargetSpec, secret?: TargetSecret): T {
  specs.set(target, spec);
  if (secret !== undefined) secrets.set(target, secret);
  return target;
}

export function getSecret(target: Target): TargetSecret | undefined {
  return secrets.get(target);
}

/** Returns the identity that the cluster's nodes use, if they have one. */
export function getClusterId(secret: TargetSecret | undefined): string | undefined {
  return secret?.['cluster'];
}

type ReplicaSpec = Extract<TargetSpec, { readonly kind: 'replica' }>;

/** Returns whether a spec refers to the built-in store. */
export function isReplica(spec: TargetSpec): spec is ReplicaSpec {
  return spec.kind === 'replica';
}

export function getSpec(target: Target): TargetSpec {
  return specs.get(target) ?? { kind: 'other', name: target.name };
}

/** Describes the target's frame format for a link proxy in another process. */
export function getFramesSpec(target: Target): DriverConfig['frames'] {
  if (target.frames === undefined) return null;
  if (target.frames === FRAME_FORMAT) return 'replica';
  const spec = getSpec(target);
  return spec.kind === 'module' ? { module: spec.path } : null;
}
