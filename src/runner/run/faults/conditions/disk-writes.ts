/**
 * The start condition of a crash that follows a number of writes to its node's disk. A node writes each step of an election
 * or a recovery that it must remember, so its writes count those steps without any knowledge of the protocol.
 */
import type { NodeName } from '../../../../base/operation.ts';
import { sleep } from '../../../../base/timers.ts';
import type { SystemDisks } from '../../../../cluster/system.ts';
import { ANY_SYNC, SAME_WRITE_MS } from '../../../../nemesis/disk-operations.ts';
import type { DiskWritesWait } from '../../../../nemesis/timing.ts';
import { type FaultState, isCrashed } from '../fault-state.ts';
import { awaitRestart } from './await-restart.ts';
import type { Condition, ConditionContext } from './condition.ts';

const POLL_NS = 10e6;
/** A breakpoint is set again after this long, so that it does not stay behind for long when its handover has ended. */
const BREAKPOINT_TIMEOUT_MS = 500;

export function whenWritten(
  trigger: DiskWritesWait,
  entry: FaultState,
  run: ConditionContext,
  begin: () => void,
): Condition {
  const node = entry.nodes[0] as NodeName;
  const isOver = (): boolean => run.isStopped() || entry.state !== 'planned';
  const { disks } = run.system;
  const count = (): void => {
    if (trigger.stallMs !== undefined && disks !== undefined)
      // A request fails only if the disk is lost, which ends the run.
      breakAtWrites(disks, node, trigger, isOver, begin).catch(() => {});
    else if (trigger.count === 0) begin();
    else watchWrites(run, node, trigger, isOver, begin);
  };
  const isDown = (active: FaultState): boolean => isCrashed(active, node);
  // The writes of a restart are not steps of the handover, and may continue for a moment after it.
  const arm = (): void =>
    awaitRestart(run, { isDown, isOver, pollNs: POLL_NS }, (hasWaited) => {
      if (hasWaited) run.at(run.nowNs() + POLL_NS, arm);
      else count();
    });
  return { arm };
}

function watchWrites(
  run: ConditionContext,
  node: NodeName,
  { count, delayNs = 0 }: DiskWritesWait,
  isOver: () => boolean,
  begin: () => void,
): void {
  let writes = 0;
  const cancel = run.system.onDiskWrite?.(node, () => {
    writes += 1;
    if (writes === count) run.at(run.nowNs() + delayNs, begin);
    if (writes >= count || isOver()) cancel?.();
  });
}

/** Lets `count` syncs pass, and begins the crash while the next one is stalled. The crash removes that breakpoint. */
async function breakAtWrites(
  disks: SystemDisks,
  node: NodeName,
  { count, stallMs = 0 }: DiskWritesWait,
  isOver: () => boolean,
  begin: () => void,
): Promise<void> {
  for (let writes = 0; !isOver();) {
    const isLast = writes === count;
    await disks.request(node, {
      op: 'breakpoint',
      breakpoint: { step: ANY_SYNC, stallMs: isLast ? stallMs : 0 },
    });
    const { detail } = await disks.request(node, {
      op: 'await-breakpoint',
      timeoutMs: BREAKPOINT_TIMEOUT_MS,
    });
    if (detail === undefined) continue;
    if (isLast && !isOver()) return begin();
    await disks.request(node, { op: 'breakpoint' });
    await sleep(SAME_WRITE_MS);
    writes += 1;
  }
}
