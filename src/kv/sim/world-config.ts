/** The configuration of a simulated world. */
import type { Wire } from '../codec/translate.ts';
import type { Timing } from '../protocols/machine.ts';
import type { ClockLaw } from '../../harness/plan/sim-conditions.ts';

/** The type of a key. It has operations of one kind only, so that every answer can be read and judged. */
export type KeyKind = 'register' | 'counter' | 'list';

/** Everything that a world is made from. Together with the steps it is the whole run. */
export interface WorldConfig {
  /** Number of machines, with ids 0 … nodes − 1. */
  readonly nodes: number;
  /** Number of those, from id 0, that are there from the start (`Config.acceptors`); absent: all. */
  readonly acceptors?: number;
  readonly timing: Timing;
  readonly options: Readonly<Record<string, boolean | number>>;
  /** Mode, by name; absent: the protocol's first. */
  readonly mode?: string;
  readonly bugs: readonly string[];
  /** Seed of the machines' random choices; null: they make none. */
  readonly seed: number | null;
  /** The kind of each key. */
  readonly keys: readonly KeyKind[];
  /** One format for all keys, whose number is then unlimited; absent: the format follows from each of `keys`. */
  readonly wire?: Wire;
  /** The clock of each node; absent: all are true. */
  readonly clocks?: readonly ClockLaw[];
  /** Wall clock at the beginning, ms since 1970. Later incarnations are taken from it; absent: they are 1, 2, 3, … */
  readonly wallMs?: number;
}

/** Width of the elements of list keys, in bytes. */
export const ELEMENT_BYTES = 6;
