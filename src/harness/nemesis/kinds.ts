/**
 * Every kind of fault. To add one, write its record into a file of `kinds/` and name it in both lists here. It then
 * works on simulated and on real clusters.
 */
import type { NodeName } from '../../base/operation.ts';
import type { KindOfFault, LinkEffects, ShapeOfFault } from './kind.ts';
import { clock } from './kinds/clock.ts';
import { disconnect } from './kinds/disconnect.ts';
import { disk } from './kinds/disk.ts';
import { kill } from './kinds/kill.ts';
import { link } from './kinds/link.ts';
import { loss } from './kinds/loss.ts';
import { member } from './kinds/member.ts';
import { messages } from './kinds/messages.ts';
import { partition } from './kinds/partition.ts';
import { pause } from './kinds/pause.ts';
import { throttle } from './kinds/throttle.ts';
import type { Struck } from './strike.ts';

export const FAULT_KINDS = [
  'partition',
  'pause',
  'kill',
  'disconnect',
  'loss',
  'link',
  'messages',
  'clock',
  'disk',
  'member',
  'throttle',
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

export const KINDS: Readonly<Record<FaultKind, KindOfFault>> = {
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
};

/** Names of a kind's shapes, in a fixed order. */
export function shapeNames(kind: FaultKind): readonly string[] {
  return Object.keys(KINDS[kind].shapes);
}

type Named = Pick<Struck, 'shape'> & { readonly kind: FaultKind };

/** Undefined: a fault of a user's own nemesis, with a shape that hermes does not know. */
export function shapeOf({ kind, shape }: Named): ShapeOfFault | undefined {
  return KINDS[kind].shapes[shape];
}

/** What the fault does to `from → to`, one of its links; undefined: it is no fault of links. */
export function onLink(
  fault: Struck & Named,
  from: NodeName,
  to: NodeName,
): LinkEffects | undefined {
  return KINDS[fault.kind].onLink?.(fault, from, to);
}
