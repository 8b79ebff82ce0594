/** Finds the leader for faults that strike it, at the moment when they are applied. */
import { withLeader } from '../nemesis/engine.ts';
import type { Fault } from '../nemesis/fault.ts';
import type { NodeInfo, Target } from '../target.ts';

/**
 * Replaces `leader` in a fault by the present leader (see `withLeader`). Other faults stay as they are. Rejects when
 * no node says who leads.
 */
export async function resolveLeader(
  fault: Fault,
  target: Pick<Target, 'leader'>,
  infos: readonly NodeInfo[],
): Promise<Fault> {
  if (fault.nodes !== 'leader') return fault;
  const leader = await target.leader?.(infos);
  if (leader === undefined) throw new Error('no node says who the leader is');
  const names = infos.map(({ name }) => name);
  return withLeader(fault, leader, names);
}
