/** Draws the nodes, the parameters and the length of one fault of an episode. */
import type { Random } from '../../base/random.ts';
import { isRolling, killsNodes, REJOIN_NS } from '../constraints.ts';
import type { Fault } from '../fault.ts';
import { ON_SCHEDULE } from '../timing.ts';
import { getSelector, KINDS } from '../kinds.ts';
import type { Selection } from '../selection.ts';
import type { EpisodeOptions } from './episode-options.ts';
import type { Shape } from './episode-shapes.ts';

/** The values of the variation that one sequence has drawn. */
export interface Style {
  readonly lengths: readonly number[];
  readonly strength: number;
}

const MAX_PERCENT = 90;
/** A rolling kill lasts this many times as long as other faults, so that it reaches several nodes. */
const ROLLING_FACTOR = 3;
/** The lengths that a shape chooses itself suit this failover. */
const USUAL_FAILOVER_NS = 1e9;
const OUTLAST_FACTOR = 1.2;

/** Returns a fault that starts at 0. `mustTakeEffect` is set for the one on which the verdict relies for its kind. */
export function drawFault(
  random: Random,
  { kind, shape }: Shape,
  { lengths, strength }: Style,
  options: EpisodeOptions,
  mustTakeEffect = false,
): Fault {
  const { nodes, external, durable, fixedLeader, failoverNs, outlastNs, variation } = options;
  const select = (): Selection =>
    getSelector({ kind, shape }, external)?.(random, nodes) as Selection;
  let drawn = select();
  while (fixedLeader && kind === 'member' && drawn.nodes[0] === nodes[0]) drawn = select();
  const { percent, survivors, atOnce, onGrowth } = drawn.params;
  const params = {
    ...drawn.params,
    ...(percent !== undefined && {
      percent: Math.max(1, Math.min(MAX_PERCENT, Math.round(percent * strength))),
    }),
    ...(KINDS[kind].usesRandomness && { seed: random.next() }),
    // Data on disk survives every fault but file damage.
    ...(survivors !== undefined && durable && kind !== 'corrupt' && { survivors: 0 }),
    // A third-party node may accept clients before it has voted or copied the data.
    ...(shape === 'rolling' &&
      external && { gapMs: Math.round(Math.max(failoverNs, durable ? 0 : REJOIN_NS) / 1e6) }),
    ...(atOnce !== undefined && mustTakeEffect && { atOnce: 1 }),
    // A node that writes only to preallocated files would not notice a disk that accepts overwrites.
    ...(onGrowth !== undefined && mustTakeEffect && { onGrowth: 0 }),
  };
  const fault = { ...ON_SCHEDULE, ...drawn, id: 0, kind, shape, atNs: 0, forNs: 0, params };
  const usualNs = (failoverNs * random.pick(lengths) * random.between(77, 130)) / 100;
  const chooseLength = (): number => {
    if (isRolling(fault)) return ROLLING_FACTOR * usualNs;
    if (mustTakeEffect && outlastNs > 0 && KINDS[kind].leaderOutage !== undefined)
      return Math.max(usualNs, OUTLAST_FACTOR * outlastNs);
    // A crash matters most if the node returns before the others have noticed.
    if (killsNodes(fault) && kind !== 'partition' && random.chance(variation.briefThirds, 3))
      return (usualNs * random.between(1, 15)) / 100;
    const hasOwnLength = drawn.forNs !== undefined && !external && variation.briefThirds > 0;
    return hasOwnLength ? ((drawn.forNs as number) * failoverNs) / USUAL_FAILOVER_NS : usualNs;
  };
  return { ...fault, forNs: Math.ceil(chooseLength()) };
}
