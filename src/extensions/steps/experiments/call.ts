/** The record of one call in an attempt, from which the pure decisions are made. */
import type { Outcome } from '../../../base/operation.ts';
import type { PlannedCall } from '../../../checkers/steps/step-events.ts';
import { isConnectionError } from '../../test-file/call-errors.ts';
import type { Step } from '../relay/link.ts';

export interface AttributedStep {
  readonly step: Step;
  readonly signature: string;
  /** The signature, and the number of the step among those of its call that have it. */
  readonly point: string;
  /** The point by which triggers know it, if it may make a change permanent. */
  readonly commit?: string | undefined;
  /** Whether only its reply showed whose it is, as when a worker polls for a job or is sent one. */
  readonly isPolled: boolean;
  /** Whether the call had already returned. */
  readonly isLate: boolean;
  /** The time since the call's previous step, reply or return. */
  readonly gapMs: number;
  readonly timeMs: number;
}

export interface Call extends PlannedCall {
  readonly letter: string;
  readonly id: number;
  steps: AttributedStep[];
  readonly startMs: number;
  /** When it returned. */
  endMs?: number;
  /** When the call last began, took a step, got a reply or returned. */
  activeMs: number;
  /** When it returned, or when its disturbance ended if that was later. */
  resumedMs: number;
  outcome?: Outcome;
  /** Whether it has run alone to its end, so that it takes no further step unless that mentions its id. */
  isFinished?: boolean;
}

export function createCall(planned: PlannedCall, id: number, letter: string, nowMs: number): Call {
  const { action, input } = planned;
  return {
    letter,
    action,
    input,
    id,
    steps: [],
    startMs: nowMs,
    activeMs: nowMs,
    resumedMs: nowMs,
  };
}

/** An error such as a deadlock is a response, but a timeout or a lost connection is not. */
export function hasResponse({ outcome }: Pick<Call, 'outcome'>): boolean {
  if (outcome?.type === 'ok') return true;
  return (
    outcome !== undefined &&
    outcome.error !== 'timeout' &&
    !isConnectionError(new Error(outcome.error))
  );
}

/** The relay does not decode an undelimited reply, such as one in an unknown protocol, so that may report a conflict too. */
export function mayHaveConflict({ steps }: Call): boolean {
  const replies = steps.flatMap(({ step }) => step.replies);
  return replies.some(
    ({ isConflict, isUndelimited }) => isConflict === true || isUndelimited === true,
  );
}
