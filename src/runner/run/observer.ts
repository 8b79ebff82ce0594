/** The interface of a component that inspects the system's state beside the workload, and records what it sees. */
import type { HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { KeyPool } from '../clients/key-pool.ts';

/** The run as its observer sees it. */
export interface ObservedRun {
  readonly recorder: Pick<Recorder, 'observe' | 'history'>;
  readonly keys: Pick<KeyPool, 'retire'>;
  /** How long a client waits for a response. */
  readonly timeoutMs: number;
  /** Returns the time on the history's clock. */
  nowNs(): number;
  /** Returns whether the workload is done with a key. */
  isRetired(key: number): boolean;
  /** Returns whether the run must end without waiting for the system, because it was interrupted or is already invalid. */
  isHurried(): boolean;
  /** Returns how long the final observations may fail before the observer gives up. */
  patienceMs(): number;
  /** Reports a violation on a key. `invocation` is the last one that it involves. */
  onViolation(key: number, invocation: HistoryEvent): void;
  /** Ends the run because of a mistake in the user's code. */
  onMistake(error: Error): void;
}

export interface Observer {
  /** Receives each event of the workload's clients. A completion is passed together with its invocation. */
  take(event: HistoryEvent, invocation?: HistoryEvent): void;
  /** Performs the final observations, after all faults are healed. They replace the final reads. */
  readonly conclude?: ((done: () => void) => void) | undefined;
  /** Tests whether the system has recovered. It may change data, so it comes last. */
  checkRecovery(done: () => void): void;
  /** Stops at once. Nothing may be recorded afterwards. */
  close(): void;
}
