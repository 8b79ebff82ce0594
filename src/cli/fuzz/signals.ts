/**
 * The first Ctrl-C ends the run cleanly: what was recorded is judged. A second one, SIGTERM or SIGHUP cleans up at
 * once.
 */
import { constants } from 'node:os';
import type { Stops } from '../../harness/runner/stops.ts';

type SignalName = 'SIGINT' | 'SIGTERM' | 'SIGHUP';

/** The reason of an abort: the program ends with 128 + the signal's number. */
export class EndedBySignal extends Error {
  readonly exitCode: number;
  constructor(signal: SignalName) {
    super(`ended by ${signal}`);
    this.name = 'EndedBySignal';
    this.exitCode = 128 + constants.signals[signal];
  }
}

/** Once disposed of, signals have their default effects again. */
export interface Signals extends Stops, Disposable {}

/** Listens to signals; calls `onInterrupt` at the first Ctrl-C. */
export function listenToSignals(onInterrupt: () => void): Signals {
  const interrupt = new AbortController();
  const abort = new AbortController();
  const onInt = (): void => {
    const reason = new EndedBySignal('SIGINT');
    if (interrupt.signal.aborted) return abort.abort(reason);
    interrupt.abort(reason);
    onInterrupt();
  };
  const onTerm = (signal: SignalName): void => abort.abort(new EndedBySignal(signal));
  process.on('SIGINT', onInt).on('SIGTERM', onTerm).on('SIGHUP', onTerm);
  return {
    interrupt: interrupt.signal,
    abort: abort.signal,
    [Symbol.dispose]: () =>
      void process.off('SIGINT', onInt).off('SIGTERM', onTerm).off('SIGHUP', onTerm),
  };
}
