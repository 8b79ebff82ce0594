/**
 * Draws the episodes of a plain run, which follow its handovers. Handovers are scripted, and keep the system nearly idle.
 * An episode lets it get busy on a whole network, and then injects random faults, because the races of an implementation
 * need requests in flight.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { cut, linkSelection, nodeSelection } from '../draw.ts';
import type { Fault } from '../fault.ts';
import type { FaultKind } from '../kinds.ts';

export interface EpisodeOptions {
  /** The reason for each action that the run must not draw. Without `isolation`, it draws none. */
  readonly obstacles: Readonly<Record<string, string>>;
  /** Whether the system can be asked for its leader. */
  readonly knowsLeader: boolean;
  /** Whether the system tolerates only one fault at a time, after it has settled. */
  readonly isFragile: boolean;
}

interface Cluster {
  readonly replicas: readonly NodeName[];
  readonly bystanders: readonly NodeName[];
  readonly failoverNs: number;
  /** How long a fragile system may take to settle. */
  readonly settleNs: number;
  readonly data: 'memory' | 'disk' | undefined;
  readonly fixedLeader?: boolean;
}

/** The episodes fill the period if it has an end. */
export interface EpisodePeriod {
  readonly fromNs: number;
  readonly toNs?: number | undefined;
}

/** The faults of each action, which affect the same node at the same time. */
const ACTIONS = {
  kill: ['kill'],
  pause: ['pause'],
  isolation: ['partition'],
  'isolation with a pause': ['partition', 'pause'],
  removal: ['member'],
} as const satisfies Record<string, readonly FaultKind[]>;

type Action = keyof typeof ACTIONS;

/** One action on one node. */
interface Draw {
  readonly action: Action;
  readonly node: NodeName;
  readonly hitsLeader: boolean;
  readonly forNs: number;
}

export const ACTION_NAMES = Object.keys(ACTIONS) as Action[];
/** The action that crashes all nodes, and restarts them with the default settings. */
export const RESTART = 'restart';

const SEQUENCE = 2;
const ROUNDS = 3;
const MAX_FAULTS_PER_EPISODE = 3;
/** The duration of a fault in percent of a failover, so that the node returns before, during or after the election. */
const PERCENTS = [40, 110] as const;
/** A fragile system takes long to readmit a node that it has given up on, which its handovers have already tested. */
const FRAGILE_PERCENTS = [10, 40] as const;
/** The limits of the waits for the system to serve again and to get busy, in failovers. */
const RECOVERY_FAILOVERS = 3;
const BUSY_FAILOVERS = 0.5;
/** The planned time between two faults, in failovers. The waits come on top of it. */
const GAP_FAILOVERS = 0.05;
/** No fault starts this many failovers before the end of the period. */
const END_FAILOVERS = 1.5;
const RESTART_NS = 30e6;
/** A run of many hours has longer gaps instead of more faults, so that its plan can be stored and printed. */
const MAX_FAULTS = 10_000;

/** Returns whether the run may have episodes, and draw this action in them. */
export function hasEpisodes(
  options: EpisodeOptions | undefined,
  action: Action = 'isolation',
): boolean {
  return options !== undefined && options.obstacles[action] === undefined;
}

export function buildEpisodes(
  random: Random,
  { fromNs, toNs }: EpisodePeriod,
  cluster: Cluster,
  options: EpisodeOptions,
): Fault[] {
  const { failoverNs } = cluster;
  const deadlineNs = toNs && Math.round(toNs - END_FAILOVERS * failoverNs);
  const lengthNs = deadlineNs === undefined ? undefined : deadlineNs - fromNs;
  if (!hasEpisodes(options) || (lengthNs !== undefined && lengthNs <= 0)) return [];
  const gapNs = Math.round(Math.max(GAP_FAILOVERS * failoverNs, (lengthNs ?? 0) / MAX_FAULTS));
  const draws = drawActions(random, lengthNs, gapNs, cluster, options);
  const episodes = group(random, draws, options.isFragile ? 1 : MAX_FAULTS_PER_EPISODE).map(
    (episode, i) =>
      episode.map((draw, j) => toFaults(draw, i + 1, j === episode.length - 1, cluster)),
  );
  // The handovers have had the knobs, so most episodes get the defaults. Waits leave time for only half of those that fill a period.
  const expected = lengthNs === undefined ? episodes.length : episodes.length / 2;
  const lastWithKnobs = episodes[Math.max(0, Math.floor(expected / 3) - 1)];
  if (options.obstacles[RESTART] === undefined)
    lastWithKnobs?.push([toRestart(lastWithKnobs.flat(), cluster)]);
  let atNs = fromNs;
  return episodes.flat().flatMap((faults) => {
    const timing = {
      atNs: atNs + gapNs,
      sequence: SEQUENCE,
      recoveryNs: Math.round(RECOVERY_FAILOVERS * failoverNs),
      waitNs: Math.round(BUSY_FAILOVERS * failoverNs),
      ...(options.isFragile && { settleNs: cluster.settleNs }),
      ...(deadlineNs !== undefined && { deadlineNs }),
    };
    atNs = timing.atNs + (faults[0]?.forNs ?? 0);
    return faults.map((fault) => ({ ...fault, ...timing }));
  });
}

/**
 * Draws rounds of all permitted actions in a random order. Without a length, there are three, of which only the first has a
 * removal, which takes as long as several other actions. A fragile system is slow to settle, and gets only that round.
 */
function drawActions(
  random: Random,
  lengthNs: number | undefined,
  gapNs: number,
  { replicas, failoverNs, fixedLeader }: Cluster,
  { obstacles, knowsLeader, isFragile }: EpisodeOptions,
): Draw[] {
  const permitted = ACTION_NAMES.filter((action) => obstacles[action] === undefined);
  const [minPercent, maxPercent] = isFragile ? FRAGILE_PERCENTS : PERCENTS;
  const nodes = random.shuffle(replicas);
  const draws: Draw[] = [];
  let plannedNs = 0;
  const drawRound = (actions: readonly Action[]): void => {
    // One action of each round takes the next node in turn, so that a follower falls behind while the others serve.
    const spared = random.pick(actions.filter((action) => action !== 'removal'));
    for (const action of random.shuffle(actions)) {
      const sparesLeader = action === 'removal' && fixedLeader === true;
      const candidates = nodes.filter((node) => !sparesLeader || node !== replicas[0]);
      const node = candidates[draws.length % candidates.length] as NodeName;
      const forNs = Math.round((random.between(minPercent, maxPercent) * failoverNs) / 100);
      const hitsLeader = knowsLeader && !sparesLeader && action !== spared;
      draws.push({ action, node, hitsLeader, forNs });
      plannedNs += gapNs + forNs;
    }
  };
  drawRound(permitted);
  if (lengthNs !== undefined) while (plannedNs < lengthNs) drawRound(permitted);
  else if (!isFragile)
    for (let i = 1; i < ROUNDS; i++) drawRound(permitted.filter((action) => action !== 'removal'));
  return draws;
}

function group(random: Random, draws: readonly Draw[], maxSize: number): Draw[][] {
  const episodes: Draw[][] = [];
  for (let i = 0; i < draws.length;) {
    const size = random.between(1, maxSize);
    episodes.push(draws.slice(i, i + size));
    i += size;
  }
  return episodes;
}

type Untimed = Omit<Fault, 'atNs'>;

function toFaults(
  { action, node, hitsLeader, forNs }: Draw,
  number: number,
  isLast: boolean,
  { replicas, bystanders, data }: Cluster,
): Untimed[] {
  const others = [...replicas.filter((each) => each !== node), ...bystanders];
  const spares = data === 'memory' ? { survivors: replicas.length - 1 } : {};
  const selections = {
    // The next fault of the episode may then find the node in its recovery.
    kill: { ...nodeSelection([node], spares), ...(!isLast && { awaitsRestart: false }) },
    pause: nodeSelection([node]),
    partition: linkSelection(cut([node], others), [node]),
    member: { ...nodeSelection([node], spares), shape: 'leave' },
  };
  return ACTIONS[action].map((kind, i) => ({
    id: 0,
    kind,
    shape: 'one',
    ...selections[kind],
    forNs,
    episode: { number, action, ...(hitsLeader && { leaders: replicas }) },
    ...(i > 0 && { accompanies: true }),
  }));
}

function toRestart([first]: readonly Untimed[], { replicas }: Cluster): Untimed {
  return {
    ...nodeSelection(replicas, { defaults: 1 }),
    id: 0,
    kind: 'kill',
    shape: 'all',
    forNs: RESTART_NS,
    episode: { number: first?.episode?.number ?? 1, action: RESTART },
  };
}
