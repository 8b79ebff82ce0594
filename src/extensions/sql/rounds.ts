/**
 * Divides the run of a script without `:key` into rounds, which the operations' keys number. Such a script may be able
 * to race only once, as for the last seat, so a round ends when the data stops changing, and the set-up is repeated.
 */
import type { Op } from '../../base/operation.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import {
  type Activity,
  END_OF_ROUND,
  endsRound,
  hasCeased,
  isRejected,
  listObservedLines,
  recordCommit,
  restartActivity,
} from '../../checkers/properties/invariants-changes.ts';
import type { HistoryEvent } from '../../history/event.ts';

export interface Rounds {
  key: number;
  phase: 'running' | 'ending' | 'ended';
  /** The operations since the oldest one in flight. They count in this order, because a commit takes longer than a read. */
  readonly queue: { readonly process: HistoryEvent['process']; completion?: HistoryEvent }[];
  readonly activity: Activity;
  readonly unobserved: readonly number[];
  readonly isRepeatable: boolean;
  /** Until this reaches 0, a round goes on while any line changes rows, so that an anomaly can have a long past. */
  longRoundOps: number;
}

export function startRounds(
  ops: number,
  unobserved: readonly number[],
  isRepeatable: boolean,
): Rounds {
  const activity = { commits: 0, lines: {} };
  return {
    key: 0,
    phase: 'running',
    queue: [],
    activity,
    unobserved,
    isRepeatable,
    longRoundOps: ops / 2,
  };
}

/** Returns the key for an ordinary operation, or the evaluation that ends the round once nothing is in flight. */
export function advanceRound({ key, phase, queue }: Rounds): number | Op | 'wait' {
  if (phase !== 'ending') return phase === 'ended' ? key + 1 : key;
  return queue.length > 0 ? 'wait' : { f: INVARIANTS, key, value: END_OF_ROUND };
}

export function updateRounds(rounds: Rounds, event: HistoryEvent): void {
  const { queue } = rounds;
  if (event.type === 'invoke') {
    if (Number(event.key) > rounds.key) {
      Object.assign(rounds, { key: event.key, phase: 'running' });
      restartActivity(rounds.activity);
    }
    rounds.longRoundOps--;
    queue.push({ process: event.process });
    return;
  }
  Object.assign(queue.findLast(({ process }) => process === event.process) ?? {}, {
    completion: event,
  });
  for (let completion; (completion = queue[0]?.completion); queue.shift())
    if (completion.type === 'ok' || isRejected(completion)) recordOutcome(rounds, completion);
}

function recordOutcome(rounds: Rounds, completion: HistoryEvent): void {
  const { activity, unobserved, longRoundOps } = rounds;
  if (endsRound(completion) && completion.type === 'ok') rounds.phase = 'ended';
  if (completion.f === INVARIANTS || !rounds.isRepeatable) return;
  recordCommit(activity, listObservedLines(completion, unobserved));
  const lines = longRoundOps > 0 ? [] : Object.keys(activity.lines).map(Number);
  if (hasCeased(activity) || lines.some((line) => hasCeased(activity, line)))
    rounds.phase = 'ending';
}
