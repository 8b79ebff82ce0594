/** Decides whether a difference between the replicas after an episode is a divergence, and records it if so. */
import type { NodeName, Op } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';
import type { Peek } from '../../../cluster/target.ts';
import type { Recorder } from '../../../history/recorder.ts';
import { type Sender, sleep } from '../../clients/send.ts';
import type { Plan } from '../../plan/plan.ts';
import { differ, peekCopy, showsKey } from '../final/compare-peeks.ts';
import { listNodesServing } from '../final/final-write.ts';

export interface ConfirmingRun {
  readonly plan: Pick<Plan, 'final'>;
  readonly system: Sender & Pick<System, 'nodes' | 'peek'>;
  readonly recorder: Pick<Recorder, 'final'>;
  /** Whether the load has ended, after which the final phases compare the replicas. */
  readonly isOver: () => boolean;
  /** Returns the time for which no fault has been active. */
  measureFaultlessNs(): number;
  /** Heals the active faults, and postpones the others until the returned function is called. */
  suspendFaults(): () => void;
}

export interface Difference {
  readonly episode: number;
  readonly marker: number;
  /** An update of the key whose copies differ. */
  readonly write: Op;
}

const RETRY_NS = 100e6;

/**
 * Resolves with whether the copies differed in every reading until no fault had been active for the timeout of the final
 * comparison. The faults are suspended for that time, because they would otherwise never leave so long a gap.
 */
export async function confirmDivergence(
  run: ConfirmingRun,
  difference: Difference,
): Promise<boolean> {
  const { system, plan, recorder } = run;
  const { episode, write } = difference;
  // A suspension changes the rest of the schedule, so a brief difference must not cause one.
  await sleep(system, RETRY_NS);
  const first = await readDifference(run, difference);
  if (first === undefined) return false;
  const resume = run.suspendFaults();
  try {
    while (run.measureFaultlessNs() === 0 && !run.isOver()) await sleep(system, RETRY_NS);
    if (run.isOver()) return false;
    // Some systems repair a replica only when a client reads it, as the final reads do before the final comparison.
    await listNodesServing(system, [...first.keys()], write);
    const timeoutNs = plan.final.timeoutMs * 1e6;
    const sinceNs = system.nowNs();
    for (;;) {
      const isLast = Math.min(system.nowNs() - sinceNs, run.measureFaultlessNs()) >= timeoutNs;
      const copies = await readDifference(run, difference);
      if (copies === undefined) return false;
      if (isLast) {
        for (const [node, copy] of copies)
          recorder.final({ type: 'ok', key: write.key, node, ...copy, episode });
        return true;
      }
      await sleep(system, RETRY_NS);
    }
  } finally {
    resume();
  }
}

/** Returns the copies of the nodes that show the barrier, if they differ. */
async function readDifference(
  { system, isOver }: ConfirmingRun,
  { marker, write }: Difference,
): Promise<ReadonlyMap<NodeName, Peek> | undefined> {
  const readCopy = async (node: NodeName): Promise<[NodeName, Peek][]> => {
    if (!(await showsKey(system, node, marker))) return [];
    const copy = await peekCopy(system, node, write.key);
    // The node may have discarded its data meanwhile, to copy that of another one.
    return copy !== undefined && (await showsKey(system, node, marker)) ? [[node, copy]] : [];
  };
  const copies = new Map((await Promise.all(system.nodes.map(readCopy))).flat());
  return differ([...copies.values()]) && !isOver() ? copies : undefined;
}
