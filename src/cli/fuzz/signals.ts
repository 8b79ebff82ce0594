/** The first Ctrl-C stops the run and checks its history. A second one, SIGTERM or SIGHUP cleans up immediately. */
import { constants } from 'node:os';
import type { StopSignals } from '../../runner/run/stop-signals.ts';

type SignalName = 'SIGINT' | 'SIGTERM' | 'SIGHUP';

/** The abort reason after a signal. The program exits with 128 plus the signal number. */
export class EndedBySignal extends Error {
  readonly exitCode: number;
  constructor(signal: SignalName) {
    super(`terminated by ${signal}`);
    this.name = 'EndedBySignal';
    this.exitCode = 128 + constants.signals[signal];
  }
}

/** The stop signals of a command. Disposing of the object restores the default signal handlers. */
export interface Signals extends StopSignals, Disposable {}

/** Installs the signal handlers. `onInterrupt` is called on the first Ctrl-C. */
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
