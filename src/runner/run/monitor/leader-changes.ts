/** Follows the leader of a run, which shows whether its faults made the system fail over. */
import { firstWhere } from '../../../base/first-where.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { TimedChange } from './node-changes.ts';
import type { RunClock } from '../run-clock.ts';

const POLL_INTERVAL_NS = 1e9;

type PolledSystem = Pick<System, 'leader' | 'isLeaderless' | 'nowNs' | 'at'>;

interface Sample {
  readonly leader: NodeName;
  readonly timeNs: number;
  readonly responseNs: number;
}

export interface ReportedLeader {
  readonly node: NodeName;
  readonly sinceMs: number;
}

/** Returns the changes that the nodes' statuses show, or undefined if the nodes report no leader. */
export function countReportedChanges(changes: readonly TimedChange[]): number | undefined {
  const terms = new Set(changes.flatMap((each) => (each.type === 'role' ? (each.of ?? []) : [])));
  return terms.size === 0 ? undefined : terms.size - 1;
}

/** Polls a system that reports only its current leader. A leader that lasts less than a second may be missed. */
export class LeaderPoll {
  readonly #system: PolledSystem;
  readonly #clock: Pick<RunClock, 'nowNs'>;
  /** The leaders that were reported, each with the time of the request. */
  readonly #samples: Sample[] = [];
  /** Whether the first response, and the latest one, named no leader. */
  #beganLeaderless = false;
  #endsLeaderless = false;
  #stopped = false;

  constructor(system: PolledSystem, clock: Pick<RunClock, 'nowNs'>) {
    this.#system = system;
    this.#clock = clock;
  }

  /**
   * A system has no leader if it names one neither before the faults nor after them, even if its target does not declare that.
   * Whichever node it named in between was a lone survivor.
   */
  get #leaders(): readonly Sample[] {
    return this.#beganLeaderless && this.#endsLeaderless ? [] : this.#samples;
  }

  /** The successive leaders, each with the time at which it was first reported. */
  get terms(): ReportedLeader[] {
    return this.#leaders
      .filter(({ leader }, i, all) => leader !== all[i - 1]?.leader)
      .map(({ leader, responseNs }) => ({ node: leader, sinceMs: Math.round(responseNs / 1e6) }));
  }

  /** It is undefined until a leader has been seen. */
  get changes(): number | undefined {
    const { length } = this.terms;
    return length === 0 ? undefined : length - 1;
  }

  /**
   * Must be called before the first fault. A system that declares that it has no leader is not polled again: all its nodes accept
   * writes, as in Galera, and a lone survivor would be mistaken for its leader.
   */
  start(): void {
    this.#poll(true);
  }

  #poll(isFirst = false): void {
    const system = this.#system;
    if (this.#stopped) return;
    const timeNs = this.#clock.nowNs();
    void system
      .leader?.()
      .then(async (leader) => {
        this.#endsLeaderless = leader === undefined;
        if (isFirst) this.#beganLeaderless = leader === undefined;
        if (leader !== undefined)
          this.#samples.push({ leader, timeNs, responseNs: this.#clock.nowNs() });
        // Otherwise, the request to the leader may only have timed out.
        else if (isFirst && (await system.isLeaderless?.())) this.stop();
      })
      .catch(() => {})
      .then(() => {
        if (!this.#stopped) system.at(system.nowNs() + POLL_INTERVAL_NS, () => this.#poll());
      });
  }

  stop(): void {
    this.#stopped = true;
  }

  /**
   * Removes the takeover from a handover during which the leader stayed cut off. A partition does not separate the clients
   * from the leader, so those of every node may have used it. The samples may miss a brief leader or name a deposed one, so
   * the cut-off side must also have served a client, and the first sample after the handover must still name it.
   */
  refuteTakeover(record: FaultRecord): FaultRecord {
    const { nodes, startNs = 0, stopNs = Infinity } = record;
    const { takeoverMs, ...counters } = record.counters;
    const samples = this.#leaders;
    const first = firstWhere(samples.length, (i) => (samples[i]?.timeNs as number) >= startNs) - 1;
    const last = firstWhere(samples.length, (i) => (samples[i]?.timeNs as number) > stopNs);
    const around = samples.slice(Math.max(0, first), last + 1);
    const hasStayed = around.length > 0 && around.every(({ leader }) => nodes.includes(leader));
    return takeoverMs !== undefined && record.servedCutOff && hasStayed
      ? { ...record, counters }
      : record;
  }
}
