/** Checks one key from the work queue that the threads share. */
import { type KeyOutcome, checkKeyBySearch } from '../check-key-columns.ts';
import { type KeyQueue, taskColumns, markTaskDone, publishPosition } from './key-queue.ts';

/** Publishes the position of `thread` in `share` during the search, so that other threads can report its progress. */
export function checkSharedKey(share: KeyQueue, task: number, thread: number): KeyOutcome {
  publishPosition(share, thread, task);
  const options = { ...share.options, selfCheck: share.selfCheck[task] === 1 };
  const outcome = checkKeyBySearch(taskColumns(share, task), options, (reached) =>
    publishPosition(share, thread, task, reached),
  );
  publishPosition(share, thread);
  markTaskDone(share);
  return outcome;
}
