/** Counts the leader changes of a run, which show whether its faults made the system fail over. */
import type { NodeName } from '../../base/operation.ts';
import type { TestSetup } from '../plan/test-setup.ts';
import type { Results } from '../runner/results.ts';

const POLL_INTERVAL_MS = 1000;

/** Returns the changes that the nodes' statuses show, or null if the nodes report none. */
export function countLeaderChanges({
  leaders,
  epochs,
}: Pick<Results, 'leaders' | 'epochs'>): number | null {
  if (leaders !== undefined) return new Set(leaders.map(({ of }) => of)).size - 1;
  return epochs === null ? null : epochs.last - epochs.first;
}

/** Polls a system that reports only its current leader. A leader that lasts less than a second may be missed. */
export class LeaderPoll implements Disposable {
  /** It is null until a leader has been seen. */
  changes: number | null = null;
  #leader: NodeName | undefined;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  /** Returns a setup that polls the system that it opens, until the system stops. */
  attachTo(setup: TestSetup): TestSetup {
    return {
      ...setup,
      open: async (plan, options) => {
        const system = await setup.open(plan, options);
        const poll = async (): Promise<void> => {
          this.#record(await system.leader?.().catch(() => undefined));
          if (!this.#stopped) this.#timer = setTimeout(poll, POLL_INTERVAL_MS);
        };
        // A cluster that is started for several runs has no workload of its own.
        if (system.leader !== undefined && (options.sharedWith || !setup.isolatesRuns)) void poll();
        return system;
      },
    };
  }

  #record(leader: NodeName | undefined): void {
    if (leader === undefined || leader === this.#leader) return;
    this.changes = (this.changes ?? -1) + 1;
    this.#leader = leader;
  }

  [Symbol.dispose](): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }
}
