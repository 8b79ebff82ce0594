/**
 * Entry of the worker that checks a history: reads the file, so that what is judged is what was
 * written, and answers with the verdict.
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
/** Takes the news of the threads that help. */
let hear: (news: TeamNews) => void = () => {};
parentPort?.on('message', (task: CheckTask) => {
  if (task.type === 'news') hear(task.news);
  else void answerTo(task.job, helpersOf(task.helpers));
});

/** Any error but a `UserError` ends the worker. */
async function answerTo(job: CheckJob, helpers: Helpers): Promise<void> {
  try {
    post({ type: 'checked', ...(await checkJob(job, reporter(), helpers)) });
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    post({ type: 'refused', message: error.message, hint: error.hint });
  }
}

/** The threads that help. The thread that started this worker also starts and ends them, and passes on their news. */
function helpersOf(count: number): Helpers {
  return {
    count,
    start(share, wanted, onNews) {
      hear = onNews;
      post({ type: 'help', share, count: wanted });
    },
  };
}

/** Reports at most ten times a second, but an anomaly at once. */
function reporter(): (progress: CheckProgress) => void {
  let last = 0;
  return (progress) => {
    if (progress.found === undefined && performance.now() - last < PROGRESS_MS) return;
    last = performance.now();
    post({ type: 'progress', progress });
  };
}
