/**
 * Validates a view before an acceptor accepts it. Every chosen view was validated by a majority, so these conditions
 * hold for the whole sequence of views (L3).
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeRef } from '../../../base/operation.ts';
import { type View, includesRef, isHeir, isMember, isSweep } from '../membership.ts';

/** Returns the reason why `next` is not a valid successor of `chosen`, if there is one. */
export function validateView(chosen: View, next: View): string | undefined {
  const first = chosen.epoch === 0;
  const members = [...next.full, ...next.shadow];
  if (next.epoch !== chosen.epoch + 1) return 'not the next epoch';
  if (next.full.length === 0) return 'no full member';
  if (new Set(members.map((ref) => ref.id)).size !== members.length)
    return 'two members have the same id';
  if (!first && !next.full.some((ref) => includesRef(chosen.full, ref) || isHeir(chosen, ref)))
    return 'no full member of the previous view remains, so all data would be lost';
  for (const ref of next.full)
    if (!first && !isMember(chosen, ref) && !isHeir(chosen, ref))
      return `${nodeName(ref.id)} became a full member without having been a shadow`;
  for (const ref of next.shadow)
    if (includesRef(chosen.full, ref))
      return `${nodeName(ref.id)} was demoted from full member to shadow`;
  return (
    members.map((ref) => validateMember(chosen, next, ref)).find((error) => error !== undefined) ??
    validateMaxIncarnations(chosen, next, members)
  );
}

/** Checks that `maxInc` is the previous table, raised to the incarnations of the members. */
function validateMaxIncarnations(
  chosen: View,
  next: View,
  members: readonly NodeRef[],
): string | undefined {
  const ids = Object.keys({ ...chosen.maxInc, ...next.maxInc }).map(Number);
  const invalidId = ids.find((id) => {
    const inc = members.find((ref) => ref.id === id)?.inc ?? 0;
    return next.maxInc[id] !== Math.max(chosen.maxInc[id] ?? 0, inc);
  });
  return invalidId === undefined
    ? undefined
    : `the highest incarnation of ${nodeName(invalidId)} is wrong`;
}

/** Checks the generation and incarnation of one member. */
function validateMember(chosen: View, next: View, ref: NodeRef): string | undefined {
  const name = nodeName(ref.id);
  if (isMember(chosen, ref))
    return next.gen[ref.id] === chosen.gen[ref.id] || isValidSweep(chosen, next)
      ? undefined
      : `the generation of ${name} changed`;
  if (ref.inc <= (chosen.maxInc[ref.id] ?? 0))
    return `this incarnation of ${name} has already been in a view`;
  if (includesRef(next.full, ref) && isHeir(chosen, ref))
    return next.gen[ref.id] === chosen.gen[ref.id]
      ? undefined
      : `the heir of ${name} has another generation`;
  return next.gen[ref.id] === next.epoch
    ? undefined
    : `the generation of ${name} is not the epoch in which it joins`;
}

/** A sweep changes the generations of all members and nothing else, and involves no shadow (D-4). */
function isValidSweep(chosen: View, next: View): boolean {
  const hasShadow = chosen.shadow.length + next.shadow.length > 0;
  return isSweep(next) && !hasShadow && next.full.length === chosen.full.length;
}
