/** Defines the selections of `--nemesis` that the runs of a hunt use, and tells them apart. */
import type { Random } from '../../base/random.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';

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
  readonly scripted?: Readonly<Record<string, Words>>;
  /** Whether it tolerates the shapes of `REPEATED_CRASHES`. */
  readonly canRepeatCrashes?: boolean;
}

/** An empty list stands for a request without `--nemesis`, so that it can be fixed like any other value. */
export const PLAIN: Words = [];
export const NO_FAULTS: Words = ['none'];
export const DISK_CRASHES: Words = ['steps'];
/** Crashes of one node whose disk is slow, so that each recovery finds unsynced data and is followed by another crash. */
export const REPEATED_CRASHES: Words = ['combined', 'kill', 'power', 'disk:slow'];
/**
 * The selections for the scripted episodes of each kind. They have no handovers and few kinds, which leaves the most time for
 * the scripts: crashes at the disk operations of a catch-up, crashes under large values, disk errors in a maintenance
 * operation, and every other catch-up.
 */
export const SCRIPTED: Readonly<Record<string, Words>> = {
  kill: ['kill:one', 'power:minority'],
  power: ['power:minority'],
  disk: ['partition:one', 'disk:[full,eio]'],
  restart: ['partition:one', 'kill:one', 'restart'],
};
const PLAIN_KINDS: Words = ['partition', 'kill', 'pause'];
/** The presets that have episodes and no handovers. */
export const EPISODE_PRESETS: Words = ['fitted', 'sweep', 'combined'];

/** Draws the faults of a run that has no pair, as in the simulator. */
export function drawNemesis(source: Random, mode: ToleratedFaults): Words {
  // Some bugs need contention rather than faults. Such runs are the shortest, so their share of the time is even smaller.
  if (mode.faults.length === 0 || source.chance(1, 16)) return NO_FAULTS;
  // Handovers cost several times as much as a run with episodes.
  return source.chance(1, 8) ? selectPlain(mode) : ['fitted'];
}

export function isScripted([first]: Words): boolean {
  return Object.values(SCRIPTED).some((words) => words[0] === first);
}

/** Returns the default faults, or those of them that the mode tolerates. */
export function selectPlain({ faults }: ToleratedFaults): Words {
  const kinds = PLAIN_KINDS.filter((kind) => faults.includes(kind));
  if (kinds.length === PLAIN_KINDS.length) return PLAIN;
  return kinds.length > 0 ? kinds : faults;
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
