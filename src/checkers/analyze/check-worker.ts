/**
 * The entry point of the checker worker. It reads the history from disk, so that the verdict applies to what was
 * actually stored.
 */
import { parentPort } from 'node:worker_threads';
import { UserError } from '../../base/user-error.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { CheckAnswer, CheckTask } from './check-in-worker.ts';
import type { CheckJob } from './checked.ts';
import { checkJob } from './check-job.ts';
import type { Helpers, TeamNews } from './key-team.ts';

const PROGRESS_MS = 100;

const post = (answer: CheckAnswer): void => parentPort?.postMessage(answer);
/** The current handler for messages from helper threads. */
let hear: (news: TeamNews) => void = () => {};
parentPort?.on('message', (task: CheckTask) => {
  if (task.type === 'news') hear(task.news);
  else void answerTo(task.job, helpersOf(task.helpers));
});

/** Any error other than a `UserError` terminates the worker. */
async function answerTo(job: CheckJob, helpers: Helpers): Promise<void> {
  try {
    post({ type: 'checked', ...(await checkJob(job, reporter(), helpers)) });
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    post({ type: 'refused', message: error.message, hint: error.hint });
  }
}

/** Returns a proxy for the helper threads. The parent thread starts and stops them and forwards their messages. */
function helpersOf(count: number): Helpers {
  return {
    count,
    start(share, wanted, onNews) {
      hear = onNews;
      post({ type: 'help', share, count: wanted });
    },
  };
}

/** Throttles progress reports to ten per second, but reports an anomaly immediately. */
function reporter(): (progress: CheckProgress) => void {
  let last = 0;
  return (progress) => {
    if (progress.found === undefined && performance.now() - last < PROGRESS_MS) return;
    last = performance.now();
    post({ type: 'progress', progress });
  };
}
