/** Implements `--adaptive` in a schedule. `runner/run/faults/conditions/reactions.ts` decides at run time when each fault is healed. */
import type { Random } from '../../base/random.ts';
import type { Fault } from '../fault.ts';
import type { Reaction } from '../timing.ts';
import { findRecoveryNs, findSequence } from '../timing-access.ts';
import { getShapeSpec } from '../kinds.ts';

/**
 * The shares of its planned length for which a fault lasts if clients do not notice it. Some last for all of it, because
 * a system may evict a follower or replace a primary without an outage.
 */
const UNNOTICED_SHARES = [0.1, 0.1, 0.25, 0.25, 0.5, 1];
const MIN_GAP_NS = 500e6;

/** `shortensGaps` must be false if the data is only in memory, because a restarted node copies it during the gap. */
export function makeAdaptive(
  random: Random,
  faults: readonly Fault[],
  shortensGaps: boolean,
): Fault[] {
  const sequences = new Map<number | undefined, { endNs: number; savedNs: number }>();
  return faults.map((fault, i) => {
    const { atNs, forNs, kind } = fault;
    const sequence = findSequence(fault);
    const previous = sequences.get(sequence) ?? { endNs: 0, savedNs: 0 };
    const gapNs = shortensGaps && findRecoveryNs(fault) !== undefined ? atNs - previous.endNs : 0;
    const savedNs = previous.savedNs + Math.round(0.8 * Math.max(0, gapNs - MIN_GAP_NS));
    sequences.set(sequence, { endNs: atNs + forNs, savedNs });
    const next = faults.slice(i + 1).find((each) => findSequence(each) === sequence);
    // These faults have steps of their own, last for the whole run, or are healed by their successor.
    const isTimed =
      getShapeSpec(fault)?.rolling === true ||
      fault.shape === 'restart' ||
      kind === 'member' ||
      atNs === 0 ||
      fault.end.type !== 'duration' ||
      next?.due.type === 'preempting';
    const end: Reaction = {
      type: 'reaction',
      unnoticedNs: Math.round(forNs * random.pick(UNNOTICED_SHARES)),
      offsetNs: (random.chance(1, 6) ? -1e6 : 1e6) * random.between(50, 800),
    };
    return { ...fault, atNs: atNs - savedNs, ...(!isTimed && { end }) };
  });
}
