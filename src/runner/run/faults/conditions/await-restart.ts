/** Lets a condition wait until crashed nodes are running again. */
import type { FaultState } from '../fault-state.ts';
import type { ConditionContext } from './condition.ts';

export interface RestartWait {
  /** Returns whether an active fault still keeps a node of interest down. */
  readonly isDown: (active: FaultState) => boolean;
  /** Returns whether the condition no longer needs to wait. */
  readonly isOver: () => boolean;
  /** The interval is part of the schedule, so another one changes the simulated histories. */
  readonly pollNs: number;
}

/** Calls `proceed` at once if no node is down. */
export function awaitRestart(
  run: ConditionContext,
  { isDown, isOver, pollNs }: RestartWait,
  proceed: (hasWaited: boolean) => void,
): void {
  const poll = (hasWaited: boolean): void => {
    if (isOver()) return;
    if (run.listActive().some(isDown)) run.at(run.nowNs() + pollNs, () => poll(true));
    else proceed(hasWaited);
  };
  poll(false);
}
