/**
 * The phases that follow the healing of all faults: waiting for the nodes to recover, the final reads, the final write,
 * and the comparison of the replicas. They use callbacks, so that a simulated run takes no extra turns.
 */
import type { NodeName, NodeStatus, Op } from '../../base/operation.ts';
import { hasFinalReads } from '../../checkers/properties/final-reads.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { ClientSystem } from '../clients/adapter.ts';
import { runFinalReads, type FailedRead } from '../clients/final-reads.ts';
import type { Workload } from '../clients/workload.ts';
import type { Plan } from '../plan/plan.ts';
import type { System } from '../../cluster/system.ts';
import { awaitServing, type NotRecovered } from './await-serving.ts';
import { awaitReplication, comparePeeks } from './compare-peeks.ts';
import { type FinalWrite, finalWrite, type WriteTemplate } from './final-write.ts';
import { needsReplicationWait } from '../plan/history-header.ts';
import type { Phase } from './run-record.ts';
import type { Tally } from './tally.ts';
import type { Observer } from './observer.ts';

/** The run that the final phases conclude. Its nodes may still crash, and it may end at any time. */
export interface EndingRun {
  readonly plan: Plan;
  readonly system: System;
  /** The system as the workload's clients use it. */
  readonly clientSystem: ClientSystem;
  readonly recorder: Recorder;
  readonly workload: Workload;
  readonly workloadState: unknown;
  /** If the run has an observer, its final observations may replace the final reads and write. */
  readonly observer?: Observer | undefined;
  readonly independentKeys?: boolean | undefined;
  readonly tally: Tally;
  /** The keys that the workload used. */
  readonly keys: readonly number[];
  /** The first process id that the workload did not use. */
  readonly firstProcess: number;
  /** The template for the final write, if the workload wrote anything. */
  readonly write: WriteTemplate | undefined;
  /** The last status that each node reported. */
  readonly lastReported: ReadonlyMap<NodeName, NodeStatus>;
  /** Returns the nodes that crashed, whose host is unreachable, or that exited after their files were damaged. */
  failedNodes(): readonly NodeName[];
  hasCrash(): boolean;
  hasDamagedNode(): boolean;
  isDone(): boolean;
  enter(phase: Phase): void;
  recordStatus(node: NodeName, status: NodeStatus | undefined): void;
  note(text: string): void;
  finish(notServed: readonly FailedRead[]): void;
}

const MS = 1e6;
/** How long to wait for a system that has lost a node to file damage, and so may never report that it has settled. */
const DEGRADED_SETTLE_MS = 5000;
/** Each operation adds at most one message for the final reads to fetch. The factor allows for redeliveries. */
const REPEATS_PER_OPERATION = 10;

export class FinalPhases {
  notRecovered: readonly NotRecovered[] = [];
  finalWrite: FinalWrite | undefined;
  readonly #run: EndingRun;

  constructor(run: EndingRun) {
    this.#run = run;
  }

  /** Runs all phases, starting with the wait for every node to serve again. */
  start(): void {
    const run = this.#run;
    if (run.isDone()) return;
    run.enter('rejoining');
    const { system, plan } = run;
    system.rejoinEvicted?.();
    const untilNs = system.nowNs() + plan.final.rejoinMs * MS;
    const status: System['status'] = (node, done) =>
      system.status(node, (reported) => {
        run.recordStatus(node, reported);
        done(reported);
      });
    const observed = { nowNs: () => system.nowNs(), at: system.at.bind(system), status };
    const options = { system: observed, nodes: this.#alive(), known: run.lastReported, untilNs };
    awaitServing(options, (notRecovered) => {
      this.notRecovered = notRecovered;
      this.#awaitSettled(untilNs);
    });
  }

  /**
   * Waits until the system reports that it has stabilized after faults, if it can. For example, a replica may still be
   * switching leaders.
   */
  #awaitSettled(untilNs: number): void {
    const { system } = this.#run;
    if (system.settled === undefined) return this.#awaitReplication();
    const leftMs = Math.max(1, Math.round((untilNs - system.nowNs()) / MS));
    const limitMs = this.#run.hasDamagedNode() ? DEGRADED_SETTLE_MS : Infinity;
    system.settled(Math.min(leftMs, limitMs), (why) => {
      if (why !== undefined) this.#run.note(`before the final reads: ${why}`);
      this.#awaitReplication();
    });
  }

  #awaitReplication(): void {
    const { system, recorder, keys } = this.#run;
    if (!needsReplicationWait(recorder.history.header)) return this.#readAll();
    const options = { system, nodes: this.#alive(), keys, deadline: () => this.#deadlineNs() };
    awaitReplication(options, () => this.#readAll());
  }

  #readAll(): void {
    const run = this.#run;
    if (run.isDone()) return;
    if (run.observer?.conclude !== undefined) {
      run.enter('observing');
      return run.observer.conclude(() => this.#finish([]));
    }
    run.enter('reading');
    const { recorder, plan, workload, keys } = run;
    const mark = hasFinalReads(recorder.history) && { final: true as const };
    const readKeys = plan.final.skipsReads === true ? [] : keys;
    const ops: readonly Op[] =
      workload.final?.(run.workloadState, keys) ??
      readKeys.map((key) => ({ f: 'read', key, value: null, ...mark }));
    const untilNs = this.#deadlineNs();
    const options = {
      system: run.clientSystem,
      recorder,
      nodes: this.#alive(),
      ops,
      firstProcess: run.firstProcess,
      timeoutNs: plan.final.timeoutMs * MS,
      hasMore: workload.hasMore?.bind(workload),
      maxRepeats: REPEATS_PER_OPERATION * run.tally.invoked,
    };
    runFinalReads(options, (notServed) => {
      const { writeMs } = plan.final;
      if (writeMs === undefined) this.#compare(notServed, this.#alive(), () => untilNs);
      else void this.#writeAndCompare(notServed, writeMs);
    });
  }

  async #writeAndCompare(notServed: readonly FailedRead[], writeMs: number): Promise<void> {
    const run = this.#run;
    if (run.isDone()) return;
    const { system, write } = run;
    const nodes = this.#alive();
    const awaitReplicas = run.independentKeys !== true;
    // If the run cannot pass anyway, it does not wait for a write that may never succeed.
    const canPass = nodes.length > 0 && !run.hasCrash() && run.tally.unanswered.length === 0;
    if (write !== undefined && canPass) {
      run.enter('writing');
      this.finalWrite = await finalWrite({
        system,
        nodes,
        write,
        awaitReplicas,
        timeoutNs: writeMs * MS,
        isCancelled: () => run.isDone() || run.hasCrash(),
      });
    }
    const { node = null, failures = {} } = this.finalWrite ?? {};
    const isCurrent = (name: NodeName): boolean =>
      !awaitReplicas || write === undefined || (node !== null && !(name in failures));
    this.#compare(notServed, this.#alive().filter(isCurrent), () => this.#deadlineNs());
  }

  #compare(
    notServed: readonly FailedRead[],
    nodes: readonly NodeName[],
    deadline: () => number,
  ): void {
    const run = this.#run;
    if (run.isDone()) return;
    run.enter('comparing');
    const { system, recorder, keys } = run;
    comparePeeks({ system, recorder, nodes, keys, deadline }, () => this.#finish(notServed));
  }

  #finish(notServed: readonly FailedRead[]): void {
    const run = this.#run;
    // A crash already explains any failure to recover.
    if (run.observer === undefined || run.isDone() || run.hasCrash()) return run.finish(notServed);
    run.enter('probing');
    run.observer.checkRecovery(() => run.finish(notServed));
  }

  /** Returns the nodes that did not fail and that recovered. */
  #alive(): readonly NodeName[] {
    const notRecovered = this.notRecovered.map(({ node }) => node);
    const unavailable = new Set([...this.#run.failedNodes(), ...notRecovered]);
    return this.#run.system.nodes.filter((node) => !unavailable.has(node));
  }

  #deadlineNs(): number {
    return this.#run.system.nowNs() + this.#run.plan.final.timeoutMs * MS;
  }
}
