/** Checks one key from the work queue that the threads share. */
import { type KeyOutcome, judgeBySearch } from '../judge-columns.ts';
import { type KeyShare, columnsOf, countJudged, leaveWord } from './key-share.ts';

/** Publishes the position of `thread` in `share` during the search, so that other threads can report its progress. */
export function judgeShared(share: KeyShare, task: number, thread: number): KeyOutcome {
  leaveWord(share, thread, task);
  const ask = { ...share.ask, plant: share.plant[task] === 1 };
  const outcome = judgeBySearch(columnsOf(share, task), ask, (reached) =>
    leaveWord(share, thread, task, reached),
  );
  leaveWord(share, thread);
  countJudged(share);
  return outcome;
}
