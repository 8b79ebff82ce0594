/**
 * The entry point of the checker worker. It reads the history from disk, so that the verdict applies to what was
 * actually stored.
 */
import { parentPort } from 'node:worker_threads';
import { UserError } from '../../base/user-error.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { WorkerMessage, CheckTask } from './check-in-worker.ts';
import type { CheckJob } from './check-types.ts';
import { checkJob } from './check-job.ts';
import type { Helpers, HelperMessage } from './parallel-keys.ts';

const PROGRESS_MS = 100;

const post = (message: WorkerMessage): void => parentPort?.postMessage(message);
/** The current handler for messages from helper threads. */
let onHelperMessage: (message: HelperMessage) => void = () => {};
parentPort?.on('message', (task: CheckTask) => {
  if (task.type === 'news') onHelperMessage(task.news);
  else void runJob(task.job, createHelpers(task.helpers));
});

/**
 * Runs a check and posts its result. A `UserError` is reported to the main thread, and any other error terminates the
 * worker.
 */
async function runJob(job: CheckJob, helpers: Helpers): Promise<void> {
  try {
    post({ type: 'checked', ...(await checkJob(job, createReporter(), helpers)) });
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    post({ type: 'refused', message: error.message, hint: error.hint });
  }
}

/** Returns a proxy for the helper threads. The parent thread starts and stops them and forwards their messages. */
function createHelpers(count: number): Helpers {
  return {
    count,
    start(queue, requestedCount, onMessage) {
      onHelperMessage = onMessage;
      post({ type: 'help', share: queue, count: requestedCount });
    },
    forModel: async (path) => new (await import('./model-helpers.ts')).ModelHelpers(path, count),
  };
}

/** Throttles progress reports to ten per second, but reports an anomaly immediately. */
function createReporter(): (progress: CheckProgress) => void {
  let lastReportTime = 0;
  return (progress) => {
    if (progress.found === undefined && performance.now() - lastReportTime < PROGRESS_MS) return;
    lastReportTime = performance.now();
    post({ type: 'progress', progress });
  };
}
