/** The interface for checks that run while a history is being recorded. */
import type { HistoryEvent } from '../../history/event.ts';
import type { KeyName } from '../calls.ts';

/** The first violation, identified by the operation whose invocation or return made it certain. */
export interface FoundViolation {
  readonly key: KeyName;
  readonly invoke: HistoryEvent;
}

/** Something that was deferred to the final check, and the reason. */
export interface Deferral {
  /** Either `key` or the name of a checker. */
  readonly what: 'key' | (string & {});
  readonly why: string;
}

export interface OnlineCheck {
  /** The number of events that are waiting for an open operation to complete. */
  readonly waiting: number;
  readonly left: readonly Deferral[];
  readonly violation: FoundViolation | undefined;
  /** Consumes the next client event. */
  take(event: HistoryEvent): void;
  /** Signals the end of the history. */
  finish(): void;
}
