/** The interface for checks that run while a history is being recorded. */
import type { HistoryEvent } from '../../history/event.ts';
import type { KeyName } from '../calls.ts';

/** The first violation, identified by the operation that no order explains. */
export interface FoundViolation {
  readonly key: KeyName;
  readonly invoke: HistoryEvent;
}

/** A key or checker that cannot be checked online and is left to the check after the run, with the reason. */
export interface Deferral {
  /** The literal `key` if a key was deferred, or else the name of the deferred checker. */
  readonly what: 'key' | (string & {});
  readonly why: string;
}

export interface OnlineCheck {
  /** The number of events that belong to open operations or wait for the next check. */
  readonly waiting: number;
  readonly left: readonly Deferral[];
  readonly violation: FoundViolation | undefined;
  /** Consumes the next client event. */
  take(event: HistoryEvent): void;
  /** Checks the waiting events at once. */
  finish(): void;
}
