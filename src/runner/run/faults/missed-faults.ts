/**
 * Notices a kill or a pause that has not stopped the system, as happens if a node's command only controls a server that
 * runs elsewhere. It requires an operation that nothing else can explain.
 */
import { isResponse } from '../../../base/outcomes.ts';
import type { System } from '../../../cluster/system.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { getShapeSpec, KINDS } from '../../../nemesis/kinds.ts';
import { type Access, mayBePrefetched } from '../../clients/updates.ts';
import type { FaultRecord } from './fault-record.ts';

/** Receives the clients' events while a fault is in force, and returns the evidence once the fault has proved ineffective. */
export type MissDetector = (event: HistoryEvent, access: Access) => string | undefined;

/** Returns a detector for a fault whose injection has just been confirmed, if it must prevent every update. */
export function createMissDetector(
  { fault, nodes }: FaultRecord,
  { infos: [first] = [] }: Pick<System, 'infos'>,
): MissDetector | undefined {
  const state = KINDS[fault.kind].haltedState;
  if (state === undefined || getShapeSpec(fault)?.rolling) return undefined;
  // A fault reaches every process of a container, which a restart policy or Kubernetes may then start again.
  if (first === undefined || first.service !== undefined) return undefined;
  // A client may be redirected to any node that still runs.
  if (![first, ...first.peers].every(({ name }) => nodes.includes(name))) return undefined;
  const invokers = new Set<HistoryEvent['process']>();
  return (event, access) => {
    // The response to an earlier invocation may have been in flight, and the action of a test file may use any service.
    if (event.type === 'invoke' && event.id === undefined) invokers.add(event.process);
    // A client may serve a read from its cache, but it cannot decide an update by itself. A denial counts too, because
    // a lock may be held throughout the fault.
    const isDenied = access === 'attempt' && event.type === 'fail' && isResponse(event.f, event);
    const isDecided = access === 'update' || isDenied;
    if (!isDecided || mayBePrefetched(event) || !invokers.has(event.process)) return undefined;
    return `a client of ${event.node} completed an update (${event.f}) while all nodes were ${state}, so the server must be running elsewhere, such as in a container`;
  };
}
