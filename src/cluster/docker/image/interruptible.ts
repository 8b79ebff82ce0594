/** Lets a signal stop the preparation of an image, which happens before any watchdog could clean up after it. */
import { UserError } from '../../../base/user-error.ts';
import { Engine } from '../engine.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Runs `work` with an engine whose commands fail after a signal, so that it cleans up instead of trying a fallback. The
 * signal then terminates the process, unless the caller handles it too. A second signal is not deferred.
 */
export async function runInterruptibly(
  { address }: Engine,
  work: (engine: Engine, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const abort = new AbortController();
  let unhandled: NodeJS.Signals | undefined;
  const release = (): void => SIGNALS.forEach((name) => process.off(name, onSignal));
  const onSignal = (name: NodeJS.Signals): void => {
    release();
    if (process.listenerCount(name) === 0) unhandled = name;
    abort.abort(new UserError(`stopped by ${name}.`));
  };
  // This listener comes first, so that it still sees those that remove themselves.
  for (const name of SIGNALS) process.prependListener(name, onSignal);
  try {
    await work(new Engine(address, abort.signal), abort.signal);
  } finally {
    release();
    if (unhandled !== undefined) process.kill(process.pid, unhandled);
    abort.signal.throwIfAborted();
  }
}
