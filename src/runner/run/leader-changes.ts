/** Counts the leader changes of a run, which show whether its faults made the system fail over. */
import type { NodeName } from '../../base/operation.ts';
import type { System } from '../../cluster/system.ts';
import type { TimedChange } from './node-changes.ts';

const POLL_INTERVAL_NS = 1e9;

/** Returns the changes that the nodes' statuses show, or undefined if the nodes report no leader. */
export function countReportedChanges(changes: readonly TimedChange[]): number | undefined {
  const terms = new Set(changes.flatMap((each) => (each.type === 'role' ? (each.of ?? []) : [])));
  return terms.size === 0 ? undefined : terms.size - 1;
}

/** Polls a system that reports only its current leader. A leader that lasts less than a second may be missed. */
export class LeaderPoll {
  /** It is undefined until a leader has been seen. */
  changes: number | undefined;
  readonly #system: Pick<System, 'leader' | 'nowNs' | 'at'>;
  #leader: NodeName | undefined;
  #stopped = false;

  constructor(system: Pick<System, 'leader' | 'nowNs' | 'at'>) {
    this.#system = system;
  }

  start(): void {
    const system = this.#system;
    if (this.#stopped) return;
    void system
      .leader?.()
      .catch(() => undefined)
      .then((leader) => {
        this.#record(leader);
        if (!this.#stopped) system.at(system.nowNs() + POLL_INTERVAL_NS, () => this.start());
      });
  }

  stop(): void {
    this.#stopped = true;
  }

  #record(leader: NodeName | undefined): void {
    if (leader === undefined || leader === this.#leader) return;
    this.changes = (this.changes ?? -1) + 1;
    this.#leader = leader;
  }
}
