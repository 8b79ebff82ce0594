/**
 * The phases that follow the healing of all faults: waiting for the nodes to recover, the final reads, the final write,
 * and the comparison of the replicas or the final partitions. They use callbacks, so that a simulated run takes no extra turns.
 */
import { duration, joinList } from '../../../base/format.ts';
import type { NodeName, Op } from '../../../base/operation.ts';
import { hasFinalReads } from '../../../checkers/properties/final-reads.ts';
import { repeatsFinalReads } from '../../../checkers/check-names.ts';
import { isRead } from '../../../checkers/linearizable-updates.ts';
import type { Recorder } from '../../../history/recorder.ts';
import { findLastProcess, runFinalReads, type FailedRead } from '../../clients/final-reads.ts';
import type { Plan } from '../../plan/plan.ts';
import type { System } from '../../../cluster/system.ts';
import { awaitServing, type NotRecovered } from './await-serving.ts';
import { awaitStartup } from './await-startup.ts';
import { awaitReplication, comparePeeks, type ComparePeeksOptions } from './compare-peeks.ts';
import type { FinalPartitions } from './final-partitions.ts';
import { type FinalWrite, finalWrite, listNodesServing } from './final-write.ts';
import { type RepeatedReads, repeatFinalReads } from './repeat-final-reads.ts';
import { needsReplicationWait } from '../../plan/history-header.ts';
import type { Phase } from '../run-record.ts';
import type { ClusterMonitor } from '../monitor/cluster-monitor.ts';
import type { Load } from '../load/load.ts';
import { killsNodes } from '../../../nemesis/constraints.ts';
import type { RunNemesis } from '../faults/shared-nemesis.ts';

/** The run that the final phases conclude. Its nodes may still crash, and it may end at any time. */
export interface EndingRun {
  readonly plan: Plan;
  readonly system: System;
  readonly recorder: Recorder;
  readonly load: Load;
  readonly monitor: ClusterMonitor;
  /** It is absent if other runs use the cluster, because its partitions would disturb their final phases. */
  readonly tour: FinalPartitions | undefined;
  readonly independentKeys?: boolean | undefined;
  readonly nemesis: Pick<RunNemesis, 'records' | 'damaged'>;
  isDone(): boolean;
  enter(phase: Phase): void;
  note(text: string): void;
}

const MS = 1e6;
/** How long to wait for a system that has lost a node to file damage, and so may never report that it has settled. */
const DEGRADED_SETTLE_MS = 5000;
/** Caps the estimate of a restart, because the first start may also have pulled images and run migrations. */
const MAX_RESTART_MS = 60_000;
/** Each operation adds at most one message for the final reads to fetch. The factor allows for redeliveries. */
const REPEATS_PER_OPERATION = 10;
const MAX_SESSIONS_PER_NODE = 6;

/** A node that was killed must start again before it can recover. */
export function estimateRestartMs({ startupMs = 0 }: System): number {
  return Math.min(startupMs, MAX_RESTART_MS);
}

export class FinalPhases {
  notRecovered: readonly NotRecovered[] = [];
  notServed: readonly FailedRead[] = [];
  finalWrite: FinalWrite | undefined;
  readonly #run: EndingRun;
  /** Reads may lag until this time. It counts from the final write, so the comparison's wait is not repeated. */
  #lagUntilNs: number | undefined;

  constructor(run: EndingRun) {
    this.#run = run;
  }

  /** Waits until every node serves again, and until the data has been replicated if the checks need that. */
  awaitRecovery(done: () => void): void {
    this.#run.enter('rejoining');
    this.#run.system.rejoinEvicted?.();
    this.#awaitStartup(() => this.#awaitServing(done));
  }

  /** Reads every key on every node, performs the final write, compares the replicas, and reads again if reads may lag. */
  inspect(done: () => void): void {
    const { plan, load } = this.#run;
    this.#run.enter('reading');
    const ops = load.workload.final?.(load.state, load.keys.used) ?? this.#listReads();
    const untilNs = this.#deadlineNs();
    this.#read(ops, load.nextProcess, (notServed) => {
      const finish = (): void => {
        this.notServed = notServed;
        this.#repeatReads(ops.filter(isRead), done);
      };
      const { writeMs } = plan.final;
      if (writeMs === undefined) this.#compare(this.#alive(), () => untilNs, finish);
      else void this.#writeAndCompare(writeMs, finish);
    });
  }

  /** The final partitions follow the final write, which would otherwise depend on how fast the system recovers from it. */
  runFinalPartitions(done: () => void): void {
    const run = this.#run;
    const { plan, system, load, tour } = run;
    const { tour: partitions = [], timeoutMs } = plan.final;
    const hasFailed =
      this.notServed.length > 0 ||
      this.finalWrite?.node === null ||
      load.tally.unanswered.length > 0;
    if (tour === undefined || partitions.length === 0 || hasFailed || tour.isOver) return done();
    // Without every node, cutting off a minority may leave no quorum.
    const alive = this.#alive();
    const missing = plan.nodes.filter((node) => !alive.includes(node));
    if (missing.length > 0) {
      run.note(`the final partitions were left out, because they need ${joinList(missing)}`);
      return done();
    }
    run.enter('partitioning');
    void tour.run(partitions, this.#listReads()).then(() => {
      // The cluster may outlive the run, so it gets time to recover.
      if (system.settled === undefined || tour.isOver) done();
      else system.settled(timeoutMs, done);
    });
  }

  /** The final reads decide what an unready node means. A node that reports its status is awaited through that instead. */
  #awaitStartup(done: () => void): void {
    const run = this.#run;
    const { system, plan, monitor } = run;
    const { startupMs: limitMs } = plan.final;
    const nodes = this.#listRestarted().filter((node) => !monitor.lastReported.has(node));
    if (limitMs === undefined || nodes.length === 0) return done();
    const isAbandoned = (node: NodeName): boolean =>
      run.isDone() || monitor.crashes.length > 0 || !this.#alive().includes(node);
    void awaitStartup({ system, nodes, limitMs, isAbandoned }).then((unready) => {
      if (run.isDone()) return;
      const problem = system.describeUnready?.();
      if (unready.length > 0)
        run.note(
          `${joinList(unready)} did not become ready within ${duration(limitMs)} after all faults were healed${problem ? ` (${problem})` : ''}`,
        );
      done();
    });
  }

  /** A node with damaged files may rightly refuse to start. */
  #listRestarted(): NodeName[] {
    const { system, nemesis, monitor } = this.#run;
    const restarted = nemesis.records
      .filter(({ fault, startNs }) => startNs !== undefined && killsNodes(fault))
      .flatMap(({ nodes }) => nodes)
      .concat(monitor.knownCrashes.map(({ node }) => node));
    return system.nodes.filter((node) => restarted.includes(node) && !nemesis.damaged(node));
  }

  #awaitServing(done: () => void): void {
    const { system, plan, monitor } = this.#run;
    const untilNs = system.nowNs() + (plan.final.rejoinMs + estimateRestartMs(system)) * MS;
    const status: System['status'] = (node, report) =>
      system.status(node, (reported) => {
        monitor.recordStatus(node, reported);
        report(reported);
      });
    const observed = { nowNs: () => system.nowNs(), at: system.at.bind(system), status };
    const options = {
      system: observed,
      nodes: this.#alive(),
      known: monitor.lastReported,
      untilNs,
    };
    awaitServing(options, (notRecovered) => {
      this.notRecovered = notRecovered;
      this.#awaitReady(untilNs, () =>
        this.#awaitSettled(untilNs, () => this.#awaitReplication(done)),
      );
    });
  }

  #read(
    ops: readonly Op[],
    firstProcess: number,
    done: (notServed: readonly FailedRead[]) => void,
  ): void {
    const { recorder, plan, load } = this.#run;
    const options = {
      system: load.system,
      recorder,
      nodes: this.#alive(),
      ops,
      firstProcess,
      timeoutNs: plan.final.timeoutMs * MS,
      hasMore: load.workload.hasMore?.bind(load.workload),
      leaderOnly: plan.leaderOnly,
      // A workload's own final operations may depend on their order.
      sessionsPerNode: load.workload.final === undefined ? this.#countSessionsPerNode() : 1,
      maxRepeats: REPEATS_PER_OPERATION * load.tally.invoked,
    };
    runFinalReads(options, done);
  }

  /** If a node has not served the first reads, the run cannot pass, and no value can be proved lost. */
  #repeatReads(ops: readonly Op[], done: () => void): void {
    const run = this.#run;
    const { history } = run.recorder;
    if (run.isDone()) return;
    if (!repeatsFinalReads(history.header) || this.notServed.length > 0) return done();
    run.enter('reading');
    const reads: RepeatedReads = {
      system: run.system,
      history,
      workload: run.load.workload,
      untilNs: this.#lagUntilNs ?? this.#deadlineNs(),
      read: (pending, next) => {
        if (run.isDone()) return;
        this.#read(pending, findLastProcess(history) + 1, (notServed) => {
          this.notServed = notServed;
          if (notServed.length > 0) done();
          else next();
        });
      },
      checkCurrent: (report) => this.#checkCurrent(report),
    };
    repeatFinalReads(reads, ops, done);
  }

  /** Followers that refuse all requests return no final values, so only their leader has to serve the write. */
  #checkCurrent(done: (isCurrent: boolean) => void): void {
    const { system, plan, load, independentKeys } = this.#run;
    const key = this.finalWrite?.key;
    if (key === undefined || load.write === undefined || independentKeys) return done(false);
    void listNodesServing(system, this.#alive(), load.write(key)).then(({ length }) =>
      done(length >= (plan.leaderOnly ? 1 : system.nodes.length)),
    );
  }

  #listReads(): Op[] {
    const { recorder, plan, load } = this.#run;
    const mark = hasFinalReads(recorder.history) && { final: true as const };
    const keys = plan.final.skipsReads === true ? [] : load.keys.used;
    return keys.map((key) => ({ f: 'read', key, value: null, ...mark }));
  }

  /** A client may report a closed port just like a follower's refusal, so each node must also prove to be ready. */
  #awaitReady(untilNs: number, done: () => void): void {
    const { system, plan } = this.#run;
    if (plan.leaderOnly !== true || system.awaitReady === undefined) return done();
    const leftMs = Math.max(plan.final.timeoutMs, Math.round((untilNs - system.nowNs()) / MS));
    void system.awaitReady(this.#alive(), leftMs).then((unready) => {
      const silent = unready.map((node) => ({ node, state: 'silent' as const }));
      this.notRecovered = [...this.notRecovered, ...silent];
      done();
    });
  }

  /**
   * Waits until the system reports that it has stabilized after faults, if it can. For example, a replica may still be
   * switching leaders.
   */
  #awaitSettled(untilNs: number, done: () => void): void {
    const { system, monitor } = this.#run;
    if (system.settled === undefined) return done();
    const leftMs = Math.max(1, Math.round((untilNs - system.nowNs()) / MS));
    const isDegraded = monitor.excusedExits.some(({ circumstances }) => circumstances?.damage);
    const limitMs = isDegraded ? DEGRADED_SETTLE_MS : Infinity;
    system.settled(Math.min(leftMs, limitMs), (why) => {
      if (why !== undefined) this.#run.note(`before the final reads: ${why}`);
      done();
    });
  }

  #awaitReplication(done: () => void): void {
    if (!needsReplicationWait(this.#run.recorder.history.header)) return done();
    awaitReplication(
      this.#planPeeks(this.#alive(), () => this.#deadlineNs()),
      done,
    );
  }

  async #writeAndCompare(writeMs: number, done: () => void): Promise<void> {
    const run = this.#run;
    if (run.isDone()) return;
    const { system, load, monitor } = run;
    const { write } = load;
    const nodes = this.#alive();
    const awaitReplicas = run.independentKeys !== true;
    const hasCrash = (): boolean => monitor.crashes.length > 0;
    // If the run cannot pass anyway, it does not wait for a write that may never succeed.
    const canPass = nodes.length > 0 && !hasCrash() && load.tally.unanswered.length === 0;
    if (write !== undefined && canPass) {
      run.enter('writing');
      this.finalWrite = await finalWrite({
        system,
        nodes,
        write,
        awaitReplicas,
        timeoutNs: writeMs * MS,
        isCancelled: () => run.isDone() || hasCrash(),
      });
    }
    this.#lagUntilNs = this.#deadlineNs();
    const { node = null, failures = {} } = this.finalWrite ?? {};
    const isCurrent = (name: NodeName): boolean =>
      !awaitReplicas || write === undefined || (node !== null && !(name in failures));
    this.#compare(this.#alive().filter(isCurrent), () => this.#deadlineNs(), done);
  }

  #compare(nodes: readonly NodeName[], deadline: () => number, done: () => void): void {
    if (this.#run.isDone()) return;
    this.#run.enter('comparing');
    comparePeeks(this.#planPeeks(nodes, deadline), done);
  }

  #planPeeks(nodes: readonly NodeName[], deadline: () => number): ComparePeeksOptions {
    const { system, recorder, load } = this.#run;
    const sessionsPerNode = this.#countSessionsPerNode();
    return { system, recorder, nodes, keys: load.keys.used, sessionsPerNode, deadline };
  }

  /** A read mostly waits for a quorum or a disk. The system has served the load's clients, so it can serve as many sessions. */
  #countSessionsPerNode(): number {
    const { sim, clients, nodes } = this.#run.plan;
    // A simulated wait takes no time.
    if (sim !== undefined) return 1;
    return Math.min(MAX_SESSIONS_PER_NODE, Math.ceil(clients.count / nodes.length));
  }

  /** Returns the nodes that did not fail and that recovered. */
  #alive(): readonly NodeName[] {
    const notRecovered = this.notRecovered.map(({ node }) => node);
    const unavailable = new Set([...this.#run.monitor.failedNodes, ...notRecovered]);
    return this.#run.system.nodes.filter((node) => !unavailable.has(node));
  }

  #deadlineNs(): number {
    return this.#run.system.nowNs() + this.#run.plan.final.timeoutMs * MS;
  }
}
