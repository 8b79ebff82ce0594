/** The record of the calls on one fresh key, which an oracle checks. */
import type { Outcome } from '../../../base/operation.ts';
import type { PlannedCall, Experiment, TraceLine } from '../../../checkers/steps/step-events.ts';
import type { AttributedStep } from './call.ts';

export interface PerformedCall extends PlannedCall {
  readonly id: number;
  outcome?: Outcome;
}

export function hasFailure(calls: readonly PerformedCall[]): boolean {
  return calls.some(({ outcome }) => outcome?.type !== 'ok');
}

export interface Performed {
  readonly key: number;
  /** It is undefined for a serial run. */
  readonly schedule: Experiment | undefined;
  readonly calls: readonly PerformedCall[];
  /** The list keeps growing with the steps of background work. */
  readonly lines: readonly TraceLine[];
  /** The steps of the last call of a serial run. */
  readonly steps: readonly AttributedStep[];
  /** Whether every call that was not disturbed has got a response. */
  readonly hasResponses: boolean;
  /** Whether the disturbance took place. */
  readonly isReached: boolean;
  /** Whether the calls ran as planned, so that the attempt counts. */
  readonly isCovered: boolean;
  /** Whether the application works on the key in the background, so that a violation may come later. */
  readonly hasLateWork: boolean;
  /** The calls on other keys that have exhausted the pool during the fault, which may have damaged any of them. */
  readonly load?: readonly Performed[];
  /** Whether the second call of a race had to wait on the held connection. */
  readonly isQueued?: boolean;
  /** Whether the relay saw a race in which no dependency reported a conflict, and the held call waited for its release. */
  readonly isConflictFree?: boolean;
  /** Whether the first call of a race had ended before the second one began. */
  readonly isSequential?: boolean;
}
