/** Faults as data. `engine.ts` carries them out. */
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { FaultKind } from './kinds.ts';
import type { Link, Struck } from './strike.ts';

export { FAULT_KINDS, type FaultKind } from './kinds.ts';
export type { Link } from './strike.ts';

/** Something that goes wrong for a while. */
export interface Fault extends Struck {
  readonly kind: FaultKind;
  /** Once its time has come, it waits until an operation of this name has succeeded; absent: it waits for nothing. */
  readonly after?: OpName;
}

export interface Schedule {
  readonly faults: readonly Fault[];
  /** Kinds that were asked for by `all` and that this runtime cannot do, with the reason. */
  readonly skipped: readonly { readonly kind: FaultKind; readonly reason: string }[];
}

/** What a fault did, as measured when it was applied or undone. */
export interface FaultReport {
  readonly id: number;
  readonly links: readonly Link[];
  readonly nodes: readonly NodeName[];
  /** Packets dropped, messages lost, milliseconds stopped, … */
  readonly counters: Readonly<Record<string, number>>;
  /** True: the measurements prove that it had an effect. */
  readonly bitten: boolean;
  readonly error?: string;
  /** It could not be taken back and is still on: undo it again. */
  readonly left?: true;
}

export interface NemesisOptions {
  /** How long faults may go on, since the first operation. */
  readonly durationNs: number;
  /** Mean gap between faults; undefined: the default of 0.3 to 1 s. */
  readonly intervalNs: number | undefined;
}

/** Something that plans faults: built in, or a user's module. Pure. */
export interface Nemesis {
  readonly name: string;
  schedule(random: Random, nodes: readonly NodeName[], options: NemesisOptions): readonly Fault[];
}
