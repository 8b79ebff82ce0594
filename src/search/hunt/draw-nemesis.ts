/** Draws the `--nemesis` of a run of a hunt. Most real runs repeat the handovers of a default run, with other faults. */
import type { Random } from '../../base/random.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import { MAINTENANCE } from '../../nemesis/presets.ts';

export type Words = readonly string[];

/** The part of the search space that decides the faults. */
export interface FaultSpace {
  readonly simulated: boolean;
  /** Whether a plain `hermes fuzz` with the hunt's flags has handovers. */
  readonly hasHandovers: boolean;
  /** The cluster sizes for runs with disk operations, if the system is durable and its disks can be mounted. */
  readonly steps?: { readonly nodeCounts: readonly number[] };
  /** The maintenance operations that faults may interrupt. */
  readonly maintenance?: readonly string[];
}

export interface ToleratedFaults {
  /** The kinds of faults that can be injected and that the mode tolerates. */
  readonly faults: Words;
  /** Those selections of `SCRIPTED` that it tolerates. */
  readonly scripted?: readonly Words[];
}

/** An empty list stands for a request without `--nemesis`, so that it can be fixed like any other value. */
export const PLAIN: Words = [];
const NO_FAULTS: Words = ['none'];
export const DISK_CRASHES: Words = ['steps'];
/** Crashes of one node whose disk is slow, so that each recovery finds unsynced data and is followed by another crash. */
export const REPEATED_CRASHES: Words = ['combined', 'kill', 'power', 'disk:slow'];
/**
 * These runs have only episodes, and few kinds to begin with, which leaves the most time for the scripted ones. The first
 * has crashes at disk operations, the second crashes under large values, the third disk errors in a maintenance operation, and the
 * last every other catch-up.
 */
export const SCRIPTED: readonly Words[] = [
  ['kill:one', 'power:minority'],
  ['power:minority'],
  ['partition:one', 'disk:[full,eio]'],
  ['partition:one', 'kill:one', 'restart'],
];
export const PLAIN_KINDS: Words = ['partition', 'kill', 'pause'];
/** The presets that have episodes and no handovers. */
export const EPISODE_PRESETS: Words = ['fitted', 'sweep', 'combined'];

export function drawNemesis(source: Random, space: FaultSpace, mode: ToleratedFaults): Words {
  // Some bugs need contention rather than faults. Such runs are the shortest, so their share of the time is even smaller.
  if (mode.faults.length === 0 || source.chance(1, 16)) return NO_FAULTS;
  // In the simulator, handovers cost several times as much as a run with episodes.
  if (source.chance(1, space.simulated ? 8 : 4)) return selectPlain(mode);
  if (space.simulated) return ['fitted'];
  const { scripted = [] } = mode;
  if (scripted.length > 0 && source.chance(1, 3))
    return source.pick([scripted[0] as Words, ...scripted]);
  const subset = mode.faults.filter((kind) => kind === 'partition' || source.chance(1, 2));
  const words = [
    ...(subset.length > 0 ? subset : mode.faults),
    ...(space.maintenance?.length && source.chance(1, 4) ? [MAINTENANCE] : []),
  ];
  if (hasHandovers(words, space) && source.chance(3, 4)) return words;
  // A crash in a recovery exposes unsynced data, and the handovers leave little time for such crashes.
  const crashes = [DISK_CRASHES, REPEATED_CRASHES].filter((each) => tolerates(mode, each, space));
  return source.pick([[source.pick(['fitted', 'sweep']), ...words], ...crashes]);
}

export function isScripted(words: Words): boolean {
  return words.length > 0 && SCRIPTED.some((each) => words.every((word, i) => word === each[i]));
}

/** Returns the default faults, or those of them that the mode tolerates. */
export function selectPlain({ faults }: ToleratedFaults): Words {
  const kinds = PLAIN_KINDS.filter((kind) => faults.includes(kind));
  if (kinds.length === PLAIN_KINDS.length) return PLAIN;
  return kinds.length > 0 ? kinds : faults;
}

export function tolerates({ faults }: ToleratedFaults, words: Words, space: FaultSpace): boolean {
  if (words === DISK_CRASHES) return space.steps !== undefined && faults.includes('kill');
  return words.slice(1).every((word) => faults.includes(getKind(word)));
}

export function hasHandovers(words: Words, space: FaultSpace): boolean {
  const hasPartitions = words.length === 0 || namesAny(words, ['partition']);
  return space.hasHandovers && hasPartitions && !namesAny(words, EPISODE_PRESETS);
}

export function namesAny(words: Words, names: Words): boolean {
  return words.flatMap(splitNemesis).some((word) => names.includes(word.trim()));
}

export function getKind(word: string): string {
  return word.replace(/:.*/, '');
}
