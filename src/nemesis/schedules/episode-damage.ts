/**
 * Draws the file damage that occurs during a crash of all nodes, and the loss of a disk. A node that restarts alone is
 * repaired by the others, so only a crash of all nodes shows whether it trusts its files.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { nodeSelection } from '../draw.ts';
import type { Fault } from '../fault.ts';
import { withPrecondition } from '../timing-access.ts';
import { drawFault } from './episode-faults.ts';
import { type EpisodeOptions, WAIT_FAILOVERS } from './episode-options.ts';

interface DamageAction {
  readonly fault: Fault;
  readonly name: string;
}

export const DAMAGE_IN_OUTAGE = 'file damage with a crash of all nodes';

const STYLE = { lengths: [1], strength: 1 };
/** A system that cannot report that it has settled gets this many failovers for that. */
const SETTLE_FAILOVERS = 0.5;
/** The late nodes return after this many failovers, in which the first ones can elect a leader. */
const LATE_FAILOVERS = 2;
/** The first damage of a run starts at a random kind of file. This number is a multiple of every count of kinds up to six. */
const FIRST_TURNS = 60;

/** Returns the episodes that a run adds to its random ones. The loss of a disk comes first, because it would erase other damage. */
export function drawDamageEpisodes(random: Random, options: EpisodeOptions): DamageAction[] {
  const { damage, failoverNs } = options;
  if (damage === undefined) return [];
  const draw = (shape: string): Fault =>
    drawFault(random, { kind: 'corrupt', shape }, STYLE, options);
  const inOutage = (shape: string): DamageAction => {
    const fault = draw(shape);
    // A simulated episode relies on its wait for the system to settle, instead of asking which nodes have the data.
    const simulated = { ...fault, params: { ...fault.params, survivors: 0 }, forNs: failoverNs };
    return damage.isSimulated
      ? { fault: simulated, name: DAMAGE_IN_OUTAGE }
      : moveIntoOutage(fault, options);
  };
  const { shapes, wipes } = damage;
  return [
    ...(wipes ? [{ fault: awaitSettling(draw('wipe'), options), name: 'loss of a disk' }] : []),
    ...(shapes.length > 0 ? [inOutage(random.split('shape').pick(shapes))] : []),
  ];
}

/** Moves the first and then every other damage of the random episodes into a crash of all nodes. */
export function alternateDamage<A extends DamageAction>(
  episodes: A[][],
  options: EpisodeOptions,
): A[][] {
  if (options.damage?.isSimulated !== false) return episodes;
  let count = 0;
  const move = (action: A): A => {
    if (action.fault.kind !== 'corrupt') return action;
    return count++ % 2 === 0
      ? { ...action, ...moveIntoOutage(action.fault, options) }
      : { ...action, fault: awaitSettling(action.fault, options) };
  };
  return episodes.map((episode) => episode.map(move));
}

function moveIntoOutage(fault: Fault, options: EpisodeOptions): DamageAction {
  const params = { ...fault.params, deferred: 1 };
  const deferred = { ...fault, params, forNs: options.failoverNs };
  return { fault: awaitSettling(deferred, options), name: DAMAGE_IN_OUTAGE };
}

/** The damage spares its nodes unless a majority of the others have the data, which may take time after the previous fault. */
function awaitSettling(fault: Fault, { failoverNs }: EpisodeOptions): Fault {
  return withPrecondition(fault, {
    type: 'settled',
    timeoutNs: WAIT_FAILOVERS * failoverNs,
    fallbackNs: Math.round(SETTLE_FAILOVERS * failoverNs),
  });
}

/** Returns the crash that accompanies a damage. For half of the seeds, only a bare majority returns at first. */
export function planCrash(damage: Fault, { nodes, failoverNs }: EpisodeOptions): Partial<Fault> {
  const { deferred, seed = 0 } = damage.params;
  const lateMs = Math.round((LATE_FAILOVERS * failoverNs) / 1e6);
  // The files are damaged when the fault ends, so the first half provides the updates that an earlier copy then lacks.
  const forNs = Math.ceil(damage.forNs / 2);
  return {
    ...nodeSelection(nodes, deferred === 1 && seed % 2 === 0 ? { lateMs } : {}),
    kind: 'kill',
    shape: 'all',
    atNs: damage.atNs + forNs,
    forNs,
  };
}

/**
 * Moves all damage to one minority, because it is permanent and would otherwise add up to a majority. That minority is among
 * the first nodes to return from a crash. Successive faults get successive kinds of files, of which the built-in store has only one.
 */
export function coordinateDamage(
  random: Random,
  faults: readonly Fault[],
  { external }: EpisodeOptions,
): Fault[] {
  const all = faults.filter(({ kind }) => kind === 'corrupt');
  const first = all.find(({ shape }) => shape !== 'wipe') ?? all[0];
  const minority = (first?.nodes ?? []) as readonly NodeName[];
  let turn = random.below(FIRST_TURNS);
  return faults.map((fault) => {
    const { kind, shape, nodes, params } = fault;
    if (params['lateMs'] !== undefined)
      return { ...fault, nodes: [...new Set([...minority, ...(nodes as readonly NodeName[])])] };
    if (kind !== 'corrupt') return fault;
    if (shape === 'wipe') return { ...fault, nodes: minority.slice(0, 1) };
    return { ...fault, nodes: minority, params: external ? { ...params, turn: turn++ } : params };
  });
}
