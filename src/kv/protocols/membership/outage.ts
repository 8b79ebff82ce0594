/** Finds out why a node cannot serve, and logs that at growing intervals. */
import type { NodeId } from '../../../base/operation.ts';
import type { LogStatus } from '../data-log.ts';
import type { View } from '../membership.ts';
import { type Observer, findHeartbeat, isHeard } from './connectivity.ts';
import { isAliveAs } from './detector.ts';
import type { MembershipStep } from './state.ts';

/** The first report waits for this multiple of `stableUs`, which exceeds an ordinary view change. */
const FIRST_REPORT = 2;

interface Cause {
  readonly cause: 'log-conflicts' | 'view-conflicts' | 'lost' | 'votes-lost' | 'absent';
  /** The nodes that are the cause. */
  readonly nodes: readonly NodeId[];
}

export interface Outage extends Cause {
  readonly view: View;
  /** It is absent if the data is in memory. */
  readonly log?: LogStatus | undefined;
}

/** It must be called on every heartbeat. */
export function checkOutage(step: MembershipStep, o: Observer): void {
  const { s, out, port } = step;
  const cause = s.serves ? undefined : findCause(step, o);
  s.outageBeats = cause === undefined ? 0 : s.outageBeats + 1;
  const { heartbeatUs, stableUs } = o.timing;
  const periods = s.outageBeats / Math.ceil((FIRST_REPORT * stableUs) / heartbeatUs);
  if (cause === undefined || periods < 1 || !Number.isInteger(Math.log2(periods))) return;
  const detail: Outage = { ...cause, view: s.chosen, log: port.log?.status };
  out.event({ type: 'outage', detail });
}

function findCause({ s, port }: MembershipStep, o: Observer): Cause | undefined {
  const { acceptors, quorum, chosen } = s;
  if (port.log?.status.condition === 'conflicting') return { cause: 'log-conflicts', nodes: [] };
  if (s.lost) return { cause: 'lost', nodes: [] };
  const isAbsent = (id: NodeId): boolean => findHeartbeat(o, id) === undefined;
  const abstaining = acceptors.filter((id) => findHeartbeat(o, id)?.abstains === true);
  const voters = acceptors.filter((id) => !isAbsent(id) && !abstaining.includes(id));
  const hasMember = chosen.full.some((ref) =>
    isAliveAs(o.detector, ref, o.nowUs, o.timing.stableUs),
  );
  if (voters.length >= quorum && hasMember) return undefined;
  if (s.conflicts.size > 0) return { cause: 'view-conflicts', nodes: [...s.conflicts.keys()] };
  if (acceptors.length - abstaining.length < quorum)
    return { cause: 'votes-lost', nodes: abstaining };
  const members = chosen.full.map(({ id }) => id).filter((id) => !isHeard(o, id));
  const nodes = [...new Set([...members, ...acceptors.filter(isAbsent)])].toSorted((a, b) => a - b);
  return nodes.length > 0 ? { cause: 'absent', nodes } : undefined;
}
