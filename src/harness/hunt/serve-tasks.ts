/** The main loop of a hunt's worker process. */
import { dirname, join } from 'node:path';
import { redact } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { Shrunk } from './hunt-result.ts';
import { RoundRunner } from './round-runner.ts';
import type { FuzzResult } from '../runner/fuzz-run.ts';
import { createRunIn } from '../../history/store.ts';
import { makeDirectory } from '../../history/make-directory.ts';
import type { HuntTools, ShrinkTask, Task, WorkerMessage } from './hunt-task.ts';
import { performRound, prepare, type WorkerState } from './run-task.ts';

/** Performs the tasks that the parent process sends. The process cleans up and exits when its parent does. */
export function serveTasks(tools: HuntTools): void {
  const worker = { rounds: new RoundRunner(), tools };
  let stop = new AbortController();
  let current: Promise<void> = Promise.resolve();
  process.on('message', (message: WorkerMessage) => {
    if (message.kind === 'abort') return stop.abort();
    stop = new AbortController();
    current = respond(perform(message, worker, stop.signal));
  });
  for (const event of ['disconnect', 'SIGTERM'])
    process.on(event, () => {
      stop.abort();
      void current.then(() => worker.rounds.close()).finally(() => process.exit());
    });
}

async function respond(work: Promise<unknown>): Promise<void> {
  const outcome = await work.catch(() => null);
  if (process.connected) process.send?.({ outcome });
}

function perform(task: Task, worker: WorkerState, signal: AbortSignal): Promise<unknown> {
  switch (task.kind) {
    case 'run':
      return performRound(task, worker, signal);
    case 'shrink':
      return performShrink(task, worker, signal);
    case 'close':
      return worker.rounds.close().then(() => worker.rounds.left);
  }
}

/** Stopping the task keeps the smallest plan so far. */
async function performShrink(
  task: ShrinkTask,
  { rounds, tools }: WorkerState,
  stopped: AbortSignal,
): Promise<Shrunk> {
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
      tools,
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
