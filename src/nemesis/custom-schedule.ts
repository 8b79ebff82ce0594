/** The form in which users write fault schedules. `runner/setup/guard-nemesis.ts` validates and converts it. */
import type { NodeName, OpName } from '../base/operation.ts';
import type { Random } from '../base/random.ts';
import type { DiskTrigger } from './disk-operations.ts';
import type { FaultKind } from './kinds.ts';
import type { FaultFields } from './selection.ts';

/** A fault that is injected at `atNs` and healed `forNs` later. */
export interface FaultSpec extends FaultFields {
  readonly kind: FaultKind;
  /** If set, the fault is injected only after an operation with this name succeeds at or after `atNs`. */
  readonly after?: OpName;
  /** If set, a kill or a power loss is injected exactly before a disk operation of its first node, at or after `atNs`. */
  readonly atStep?: DiskTrigger;
  /** How long the fault waits for `after` or `atStep` before it is injected anyway. The defaults are `forNs` and 2.2 s. */
  readonly waitNs?: number;
  /** The target's maintenance operation that the fault's first node repeats until the fault is injected. */
  readonly maintenance?: string;
  /**
   * Faults with the same sequence number never overlap. If one is healed late, for example because its node restarts
   * slowly, the later ones are delayed too and keep their gaps.
   */
  readonly sequence?: number;
  /** If set, the fault becomes due this long after the previous one in its sequence was injected, and heals that one when it starts. */
  readonly preemptsAfterNs?: number;
  /** If false, healing a kill does not wait until the node responds, so that the next fault can interrupt its recovery. */
  readonly awaitsRestart?: boolean;
}

export interface NemesisOptions {
  /** The time by which all faults should end, relative to the first operation. */
  readonly durationNs: number;
  /** The mean gap between faults, or undefined for the default of 0.3 to 1 s. */
  readonly intervalNs: number | undefined;
}

/**
 * A generator of fault schedules. `schedule` must be pure and take all randomness from `random`, so that a seed
 * reproduces the run.
 */
export interface Nemesis<F = FaultSpec> {
  readonly name: string;
  schedule(random: Random, nodes: readonly NodeName[], options: NemesisOptions): readonly F[];
}
