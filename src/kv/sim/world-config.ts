/** The configuration of a simulated cluster. */
import type { ValueEncoding } from '../codec/translate.ts';
import type { Timing } from '../protocols/machine.ts';
import type { ClockModel } from '../../runner/plan/sim-conditions.ts';

/** The type of a key. Each key has operations of one type only, so that every response can be decoded and checked. */
export type KeyKind = 'register' | 'counter' | 'list';

/** The complete configuration of a simulated cluster. Together with the list of steps, it determines the run. */
export interface WorldConfig {
  /** The number of nodes, with ids 0 … nodes − 1. */
  readonly nodes: number;
  /**
   * The number of nodes, starting at id 0, that vote on membership changes (`Config.acceptors`). They form the first view,
   * and the other nodes join later. The default is all nodes.
   */
  readonly acceptors?: number;
  readonly timing: Timing;
  readonly options: Readonly<Record<string, boolean | number>>;
  /** The protocol revision whose defaults apply to the other options. The default is the current one. */
  readonly revision?: number;
  /** The name of the mode. The default is the protocol's first. */
  readonly mode?: string;
  readonly bugs: readonly string[];
  /** The seed for the state machines' random choices, or null to disable randomness. */
  readonly seed: number | null;
  /** The type of each key. */
  readonly keys: readonly KeyKind[];
  /** A single encoding for any number of keys. By default, each key's encoding follows from `keys`. */
  readonly wire?: ValueEncoding;
  /** The clock of each node. By default, all clocks show true time. */
  readonly clocks?: readonly ClockModel[];
  /**
   * The initial wall clock time in Unix milliseconds, from which restarted nodes derive their incarnation numbers. By
   * default, incarnations are numbered 1, 2, 3, …
   */
  readonly wallMs?: number;
}

/** The width of each element of a list key, in bytes. */
export const ELEMENT_BYTES = 6;
