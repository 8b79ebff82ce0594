/** The entry point of a hunt's worker process. It cleans up and exits when its parent does. */
import { dirname, join } from 'node:path';
import { redact } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { Shrunk } from '../../harness/hunt/hunt-result.ts';
import { RoundRunner } from '../../harness/hunt/round-runner.ts';
import type { FuzzResult } from '../../harness/runner/fuzz-run.ts';
import { createRunIn } from '../../history/store.ts';
import { makeDirectory } from '../../history/make-directory.ts';
import type { ShrinkTask, Task, WorkerMessage } from './hunt-task.ts';
import { performRound, prepare } from './run-task.ts';

const rounds = new RoundRunner();
let stop = new AbortController();
let current: Promise<void> = Promise.resolve();

process.on('message', (message: WorkerMessage) => {
  if (message.kind === 'abort') return stop.abort();
  stop = new AbortController();
  current = perform(message, stop.signal);
});
for (const event of ['disconnect', 'SIGTERM'])
  process.on(event, () => {
    stop.abort();
    void current.then(() => rounds.close()).finally(() => process.exit());
  });

async function perform(task: Task, signal: AbortSignal): Promise<void> {
  const work =
    task.kind === 'close'
      ? rounds.close().then(() => rounds.left)
      : task.kind === 'run'
        ? performRound(task, rounds, signal)
        : performShrink(task, signal);
  const outcome = await work.catch(() => null);
  if (process.connected) process.send?.({ outcome });
}

/** Stopping the task keeps the smallest plan so far. */
async function performShrink(task: ShrinkTask, stopped: AbortSignal): Promise<Shrunk> {
  const { shrinkRun } = await import('../shrink/shrink-run.ts');
  try {
    const { after, reproduction } = await shrinkRun({
      ...task,
      run: task.dir,
      store: task.dir,
      system: task.request.system,
      setup: await prepare(task.request),
      async perform(setup, seed, options) {
        makeDirectory(options.store);
        const directory = await createRunIn(options.store, { seed, startedAt: new Date() });
        const [result] = await rounds.run([{ setup, directory }], {
          ...options,
          seed,
          store: dirname(task.dir),
        });
        if (result instanceof Error) throw result;
        return result as FuzzResult;
      },
      tries: 2,
      jobs: 1,
      note: () => {},
      interrupt: stopped,
      abort: new AbortController().signal,
    });
    const dir = join(task.dir, 'shrunk');
    return { dir, again: `hermes replay ${shellQuote(dir)}`, size: after, reproduction };
  } catch (error) {
    stopped.throwIfAborted();
    return { error: `${redact((error as Error).message)} hermes shrink can try for longer.` };
  }
}
