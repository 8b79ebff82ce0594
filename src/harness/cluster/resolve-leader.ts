/** Resolves the leader for faults that target it, at the time of injection. */
import { withLeader } from '../nemesis/engine.ts';
import type { Fault } from '../nemesis/fault.ts';
import type { NodeInfo, Target } from '../target.ts';

/**
 * Replaces `leader` in a fault with the current leader (see `withLeader`). Other faults are returned unchanged. Rejects
 * if no node reports a leader.
 */
export async function resolveLeader(
  fault: Fault,
  target: Pick<Target, 'leader'>,
  infos: readonly NodeInfo[],
): Promise<Fault> {
  if (fault.nodes !== 'leader') return fault;
  const leader = await target.leader?.(infos);
  if (leader === undefined) throw new Error('no node reports a leader');
  const names = infos.map(({ name }) => name);
  return withLeader(fault, leader, names);
}
