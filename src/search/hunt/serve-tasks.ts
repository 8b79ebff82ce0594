/** The main loop of a hunt's worker process. */
import { join } from 'node:path';
import { redact } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { TrialResult } from '../trials/classify-trial.ts';
import { runRecipe } from '../diagnosis/run-recipe.ts';
import type { Shrunk } from './hunt-result.ts';
import { RoundRunner } from './round-runner.ts';
import type {
  HuntTools,
  ShrinkTask,
  Task,
  TrialTask,
  WorkerMessage,
  WorkerResponse,
} from './hunt-task.ts';
import { performRound, prepare, type WorkerState } from './run-task.ts';

/** Performs the tasks that the parent process sends. The process cleans up and exits when its parent does. */
export function serveTasks(tools: HuntTools): void {
  const worker = { rounds: new RoundRunner(), tools };
  let stop = new AbortController();
  let current: Promise<void> = Promise.resolve();
  process.on('message', (message: WorkerMessage) => {
    if (message.kind === 'abort') return stop.abort();
    stop = new AbortController();
    current = respond(perform(message, worker, stop.signal), stop.signal);
  });
  for (const event of ['disconnect', 'SIGTERM'])
    process.on(event, () => {
      stop.abort();
      void current.then(() => worker.rounds.close()).finally(() => process.exit());
    });
}

async function respond(work: Promise<unknown>, stop: AbortSignal): Promise<void> {
  const response: WorkerResponse = await work.then(
    (outcome) => ({ outcome }),
    (error: Error) => (stop.aborted ? { outcome: null } : { error: redact(error.message) }),
  );
  if (process.connected) process.send?.(response);
}

function perform(task: Task, worker: WorkerState, signal: AbortSignal): Promise<unknown> {
  switch (task.kind) {
    case 'run':
      return performRound(task, worker, signal);
    case 'trial':
      return performTrial(task, worker, signal);
    case 'shrink':
      return performShrink(task, worker, signal);
    case 'close':
      return worker.rounds.close().then(() => worker.rounds.left);
  }
}

async function performTrial(
  { request, recipe, seed, store }: TrialTask,
  { rounds }: WorkerState,
  stop: AbortSignal,
): Promise<TrialResult> {
  // The trial starts its own cluster, and an idle one would load the machine.
  await rounds.stopCluster();
  return runRecipe(await prepare(request), recipe, seed, store, stop);
}

/** Stopping the task keeps the smallest plan so far. */
async function performShrink(
  task: ShrinkTask,
  { tools }: WorkerState,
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
