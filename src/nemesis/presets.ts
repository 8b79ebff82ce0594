/** The words of `--nemesis` that name no fault. A preset selects phases of the run, and the variation of its episodes. */

/** If `--nemesis` names several presets, the first one in this list applies. */
export const PRESETS = ['steps', 'combined', 'sweep', 'fitted', 'classic'] as const;
export type Preset = (typeof PRESETS)[number];

/** The word with which faults interrupt maintenance operations. `steps` implies it. */
export const MAINTENANCE = 'maintenance';

/** The word with which the leader may be upgraded before its followers. */
export const RANDOM_UPGRADE = 'upgrade:random';

/** Each sequence of episodes draws from these lists, whose repetitions are weights. Times are in failovers. */
export interface Variation {
  /** The number of sequences. Their faults overlap. */
  readonly sequences: readonly number[];
  /** The number of shapes that a sequence repeats. By default, it has all. */
  readonly kept?: readonly number[];
  readonly gaps: readonly number[];
  readonly lengths: readonly number[];
  /** The factor for the share of messages or packets that a fault affects. */
  readonly strengths: readonly number[];
  /** The share of the crashes that end before the other nodes notice them. */
  readonly briefThirds: number;
  /** The share of the faults that move to the leader. */
  readonly leaderQuarters: number;
  /** If set, the kinds that take no node down have a sequence of their own. */
  readonly hasBackground?: true;
  /** If set, some sequences wait for a rare operation instead of a busy system. */
  readonly followsOperations?: true;
  /** If set, messages are lost throughout the run, and simulated faults may wait for a type of message. */
  readonly disturbsMessages?: true;
  /** If set, each episode disturbs the recovery of one node, or an election. */
  readonly staysOnNode?: true;
  /** If set, a fault waits neither for the system to recover nor for it to get busy. */
  readonly skipsWaits?: boolean;
}

interface Circumstances {
  readonly external: boolean;
  readonly real: boolean;
  readonly isSwarm: boolean;
  readonly followsHandovers: boolean;
  readonly settlesSlowly: boolean;
  readonly isTimed: boolean;
}

const USUAL: Variation = {
  sequences: [1],
  gaps: [0.3],
  lengths: [0.55, 0.85, 1.6],
  strengths: [1],
  briefThirds: 1,
  leaderQuarters: 3,
  hasBackground: true,
};

/** Faults that keep their planned times are few, so each outlasts the failover. */
const TIMED: Variation = { ...USUAL, lengths: [1.6, 1.9], briefThirds: 0 };

/** Handovers already have brief crashes and long stalls, so the node now returns around the time of the election. */
const AFTER_HANDOVERS: Variation = {
  ...USUAL,
  gaps: [0.05],
  lengths: [0.55, 0.85],
  briefThirds: 0,
};
/** A system that settles slowly takes long to readmit a node that it has given up on, which its handovers have already tested. */
const SLOW_SETTLING_LENGTHS = [0.15, 0.3];

/**
 * A node that is cut off or paused matters mostly if the others replace it, so the faults of a third-party system outlast
 * its failover. The built-in store also has much shorter timeouts, and recovers quickly enough for denser faults.
 */
const EXTERNAL = { sequences: [1, 2, 2], kept: [1, 2, 4], gaps: [0.3, 0.6, 1], lengths: [1.3] };
const BUILT_IN = {
  sequences: [1, 1, 2, 3],
  kept: [1, 1, 2, 4],
  gaps: [0.05, 0.15, 0.4],
  lengths: [0.4, 0.8, 1.1, 1.3],
};
const STRENGTHS = [0.4, 1, 1.5];

/** Returns whether the preset draws from every kind that the system tolerates, instead of the default ones. */
export function drawsAllKinds(preset: Preset | undefined): boolean {
  return preset === 'fitted' || preset === 'sweep' || preset === 'combined';
}

export function selectVariation(
  preset: Preset | undefined,
  { external, real, isSwarm, followsHandovers, settlesSlowly, isTimed }: Circumstances,
): Variation {
  if (followsHandovers)
    return settlesSlowly ? { ...AFTER_HANDOVERS, lengths: SLOW_SETTLING_LENGTHS } : AFTER_HANDOVERS;
  if (!drawsAllKinds(preset)) {
    const outside = isTimed ? TIMED : { ...USUAL, lengths: [0.7, 1.6, 1.6] };
    const usual = external ? outside : USUAL;
    return isSwarm ? { ...usual, gaps: [0.15, 0.3, 0.3, 1], strengths: STRENGTHS } : usual;
  }
  const { kept, ...intensity } = external ? EXTERNAL : BUILT_IN;
  const wide = {
    ...intensity,
    strengths: STRENGTHS,
    briefThirds: 2,
    leaderQuarters: 1,
    followsOperations: true,
    // A simulated node recovers in a known time, so the gaps alone decide how far it gets.
    skipsWaits: !real,
  } as const;
  if (preset === 'fitted') return { ...wide, kept, disturbsMessages: true };
  if (preset === 'sweep') return { ...wide, sequences: [1] };
  return { ...wide, sequences: [1], gaps: [0.5], staysOnNode: true };
}
