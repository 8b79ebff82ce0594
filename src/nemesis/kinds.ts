/**
 * The registry of fault kinds. To add one, define it in a file under `kinds/` and append it to `DEFINITIONS`. It then
 * works on every cluster, simulated or real, that has the capability it needs.
 */
import type { Mode } from '../base/mode.ts';
import type { NodeName } from '../base/operation.ts';
import type { FaultKindSpec, LinkEffects, FaultShapeSpec, Requirement } from './kind.ts';
import { clock } from './kinds/clock.ts';
import { corrupt } from './kinds/corrupt.ts';
import { custom } from './kinds/custom.ts';
import { disconnect } from './kinds/disconnect.ts';
import { disk } from './kinds/disk.ts';
import { kill } from './kinds/kill.ts';
import { link } from './kinds/link.ts';
import { loss } from './kinds/loss.ts';
import { member } from './kinds/member.ts';
import { messages } from './kinds/messages.ts';
import { partition } from './kinds/partition.ts';
import { pause } from './kinds/pause.ts';
import { power } from './kinds/power.ts';
import { deletion, rollout } from './kinds/replace.ts';
import { restart } from './kinds/restart.ts';
import { throttle } from './kinds/throttle.ts';
import { upgrade } from './kinds/upgrade.ts';
import type { FaultFields, Selector } from './selection.ts';

const DEFINITIONS = {
  partition,
  pause,
  kill,
  disconnect,
  loss,
  link,
  messages,
  clock,
  disk,
  member,
  throttle,
  power,
  corrupt,
  upgrade,
  delete: deletion,
  rollout,
  custom,
  restart,
};

export const FAULT_KINDS = listKeys(DEFINITIONS);
export type FaultKind = (typeof FAULT_KINDS)[number];

export const KINDS: Readonly<Record<FaultKind, FaultKindSpec>> = DEFINITIONS;

/** Inferring the names, unlike `keyof typeof`, keeps the definitions out of the public declarations. */
function listKeys<K extends string>(record: Readonly<Record<K, unknown>>): readonly K[] {
  return Object.keys(record) as K[];
}

/** Returns the kinds that need one of these capabilities. */
export function listKindsNeeding(...requirements: readonly Requirement[]): FaultKind[] {
  return FAULT_KINDS.filter((kind) => requirements.includes(KINDS[kind].needs));
}

/** Returns the shapes of these kinds that aim at the leader, in the form `kind:leader`. */
export function listLeaderShapes(kinds: readonly FaultKind[]): `${FaultKind}:leader`[] {
  return kinds
    .filter((kind) => 'leader' in KINDS[kind].shapes)
    .map((kind) => `${kind}:leader` as const);
}

/** Returns the names of a kind's shapes in a fixed order. */
export function shapeNames(kind: FaultKind): readonly string[] {
  return Object.keys(KINDS[kind].shapes);
}

type KindAndShape = Pick<FaultFields, 'shape'> & { readonly kind: FaultKind };

/** Returns a fault's shape definition, or undefined for a custom shape from a user's nemesis. */
export function getShapeSpec({ kind, shape }: KindAndShape): FaultShapeSpec | undefined {
  return KINDS[kind].shapes[shape];
}

/** Returns the function that draws a fault's nodes and parameters. `external` means a system without injection points. */
export function getSelector(fault: KindAndShape, external = false): Selector | undefined {
  const spec = getShapeSpec(fault);
  return (external ? spec?.drawExternal : undefined) ?? spec?.draw;
}

/** Returns the fault's effect on the link `from → to`, or undefined if it is not a link fault. */
export function onLink(
  fault: FaultFields & KindAndShape,
  from: NodeName,
  to: NodeName,
): LinkEffects | undefined {
  return KINDS[fault.kind].onLink?.(fault, from, to);
}

/** The key in `faultCaveats` for a power loss that discards what a node has recovered from its page cache after a kill. */
export const KILL_THEN_POWER = 'kill+power';

/** Returns the mode's caveat for a shape of a fault, or else the one for its whole kind. */
export function findFaultCaveat(
  { faultCaveats = {} }: Mode,
  { kind, shape }: KindAndShape,
): string | undefined {
  const { sharesCaveatsWith = kind } = KINDS[kind];
  return faultCaveats[`${kind}:${shape}`] ?? faultCaveats[kind] ?? faultCaveats[sharesCaveatsWith];
}
