/**
 * Compares the replicas after each episode, because a later snapshot may repair one before the run ends. The load and the
 * faults continue meanwhile. A *barrier* is a write that follows the acknowledgement of some write-once keys, so a replica
 * that shows it cannot merely lag behind those. A simulated system has independent keys, so this may use promises.
 */
import type { NodeName } from '../../../base/operation.ts';
import type { Peek } from '../../../cluster/target.ts';
import { killsNodes } from '../../../nemesis/constraints.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { isCompanion } from '../../../nemesis/timing-access.ts';
import { RESERVED_KEYS, sleep } from '../../clients/send.ts';
import type { WriteTemplate } from '../../clients/write-template.ts';
import type { Plan } from '../../plan/plan.ts';
import { differ, peekCopy, showsKey } from '../final/compare-peeks.ts';
import { type ConfirmingRun, confirmDivergence } from './confirm-divergence.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { finalWrite } from '../final/final-write.ts';
import type { RunControls, RunExtension } from '../run-extension.ts';

type ComparedRun = Omit<RunControls, 'system'> & ConfirmingRun;

/** The state of one comparison, which all nodes share. */
interface Scan {
  readonly marker: number;
  /** The keys to compare, the newest first. */
  readonly keys: readonly number[];
  /** The first copy that any node has returned, by key. */
  readonly copies: Map<number, Peek>;
  differingKey?: number;
}

const FIRST_BARRIER = RESERVED_KEYS.markers;
const POLL_NS = 100e6;

/** A barrier says nothing about the other keys if those are replicated independently. */
export function createEpisodeComparison(
  plan: Plan,
  independentKeys: boolean = false,
): RunExtension | undefined {
  if (plan.writeOnceMs === undefined || independentKeys) return undefined;
  let comparison: EpisodeComparison | undefined;
  return {
    start(run) {
      if (run.system.peek !== undefined) comparison = new EpisodeComparison(run);
    },
    onFault(fault, nodes, phase) {
      if (phase === 'stop' || phase === 'skip') comparison?.onEnded(fault, nodes, phase);
    },
  };
}

class EpisodeComparison {
  readonly #run: ComparedRun;
  /** The id of the last fault of each episode. */
  readonly #lastFaults = new Map<number, number>();
  /** The episodes whose last fault has started. */
  readonly #ending = new Set<number>();
  /** For each node, the number of acknowledged keys that it has been compared on. */
  readonly #compared = new Map<NodeName, number>();
  /** The last fault of an episode that has ended since the current comparison began. */
  #due: { readonly episode: number; readonly nodes: readonly NodeName[] } | undefined;
  /** The system time at which the latest fault was healed. */
  #healedNs = 0;
  #nextBarrier = FIRST_BARRIER;
  #isComparing = false;
  #hasDiverged = false;

  constructor(run: RunControls) {
    this.#run = {
      ...run,
      system: skipStoppingNodes(run),
      isOver: () => !run.isWorking(),
      measureFaultlessNs: () => (run.isFaulty() ? 0 : run.system.nowNs() - this.#healedNs),
      suspendFaults: () => run.suspendFaults(true),
    };
    for (const fault of run.plan.faults) {
      const number = findPeriod(fault);
      if (number !== undefined && !isCompanion(fault)) this.#lastFaults.set(number, fault.id);
    }
  }

  /** Called when a fault has been healed on `nodes`, or has been left out. */
  onEnded(healed: Fault, nodes: readonly NodeName[], phase: 'stop' | 'skip'): void {
    if (phase === 'stop') this.#healedNs = this.#run.system.nowNs();
    const number = findPeriod(healed);
    if (number === undefined || this.#hasDiverged) return;
    if (this.#lastFaults.get(number) === healed.id) this.#ending.add(number);
    const isActive = this.#run.listActiveFaults().some(({ fault }) => findPeriod(fault) === number);
    if (isActive || !this.#ending.delete(number)) return;
    this.#due = { episode: number, nodes };
    if (!this.#isComparing) void this.#compareWhileDue();
  }

  async #compareWhileDue(): Promise<void> {
    this.#isComparing = true;
    while (this.#due !== undefined && !this.#hasDiverged && !this.#run.isOver()) {
      const { episode, nodes } = this.#due;
      this.#due = undefined;
      await this.#compare(episode, nodes);
    }
    this.#isComparing = false;
  }

  async #compare(episode: number, disturbed: readonly NodeName[]): Promise<void> {
    const run = this.#run;
    const { write, writeOnce } = run.writes;
    const keys = writeOnce?.acknowledged.toReversed() ?? [];
    if (write === undefined || keys.length === 0) return;
    const marker = await this.#writeBarrier(write, disturbed);
    if (marker === undefined) return;
    const scan: Scan = { marker, keys, copies: new Map() };
    const counts = await Promise.all(
      run.system.nodes.map(async (node) => [node, await this.#scan(node, scan)]),
    );
    run.sample({ type: 'comparison', episode, keys: Object.fromEntries(counts) });
    const key = scan.differingKey;
    if (key === undefined) return;
    this.#hasDiverged = await confirmDivergence(run, { episode, marker, write: write(key) });
    if (this.#hasDiverged) run.reportViolation();
  }

  /** Returns the barrier's key, if a node has accepted it. The disturbed nodes may still be down, so they are tried last. */
  async #writeBarrier(
    write: WriteTemplate,
    disturbed: readonly NodeName[],
  ): Promise<number | undefined> {
    const { system, plan, isOver } = this.#run;
    const avoided = [...disturbed, ...this.#run.listActiveFaults().flatMap(({ nodes }) => nodes)];
    const rank = (node: NodeName): number => Number(avoided.includes(node));
    const { key } = await finalWrite({
      system,
      nodes: system.nodes.toSorted((a, b) => rank(a) - rank(b)),
      write: () => write(this.#nextBarrier++),
      awaitReplicas: false,
      timeoutNs: plan.final.timeoutMs * 1e6,
      isCancelled: isOver,
    });
    return key;
  }

  /** Compares the node's copies with those of the nodes that were faster, and returns how many it has read. */
  async #scan(node: NodeName, scan: Scan): Promise<number> {
    const { system, isOver } = this.#run;
    const { keys, copies } = scan;
    if (!(await this.#awaitBarrier(node, scan))) return 0;
    const newKeys = keys.length - (this.#compared.get(node) ?? 0);
    for (const [i, key] of keys.entries()) {
      // The older keys must not delay the comparison after the next episode.
      const isSuperseded = this.#due !== undefined && i >= newKeys;
      if (isSuperseded || isOver() || scan.differingKey !== undefined) return i;
      const copy = await peekCopy(system, node, key);
      if (copy === undefined) return i;
      if (differ([copies.getOrInsert(key, copy), copy])) scan.differingKey ??= key;
      if (i + 1 === newKeys) this.#compared.set(node, keys.length);
    }
    return keys.length;
  }

  /** A node that still lags when the next episode ends is left to the comparison after that. */
  async #awaitBarrier(node: NodeName, scan: Scan): Promise<boolean> {
    const { system, isOver } = this.#run;
    while (!(await showsKey(system, node, scan.marker))) {
      if (this.#due !== undefined || isOver() || scan.differingKey !== undefined) return false;
      await sleep(system, POLL_NS);
    }
    return true;
  }
}

function findPeriod({ part }: Fault): number | undefined {
  return part?.type === 'handover' ? undefined : part?.number;
}

/**
 * Returns the system with a `peek` that fails on the nodes that a fault stops or removes. The workload may never use such
 * a read, and one that arrives during a shutdown crashes etcd, for example.
 */
function skipStoppingNodes(run: RunControls): ComparedRun['system'] {
  const { system } = run;
  // A fault on the leader has no nodes until it has been injected.
  const stops = ({ fault, nodes }: FaultRecord, node: NodeName): boolean =>
    (killsNodes(fault) || fault.kind === 'member') && (nodes.includes(node) || nodes.length === 0);
  return {
    nodes: system.nodes,
    nowNs: () => system.nowNs(),
    at: (ns, fn) => system.at(ns, fn),
    session: (node) => system.session(node),
    peek(node, key, done) {
      if (run.listActiveFaults().some((record) => stops(record, node))) done({ error: 'stopping' });
      else system.peek?.(node, key, done);
    },
  };
}
