/**
 * The ghost state of bounded waiting (I14). It counts the updates that overtake a waiting request, and knows
 * nothing of claims. The bound is a count rather than a time, so it holds under any delay or loss of messages.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import { ownerOf, parseTs } from './timestamp.ts';

/** The first update tells its coordinator that a node is waiting, and the coordinator may itself have waited longer. */
const MAX_OVERTAKING_UPDATES = 2;

export interface OvertakenRequest {
  readonly op: number | undefined;
  readonly epoch: number;
  /** For each coordinator, its latest update that the waiting node adopted, and how many such updates it completed. */
  readonly by: Map<NodeId, { readonly ts: string; completed: number }>;
}

/** Records that `node` adopted the event's timestamp while the event's request was waiting. */
export function recordOvertaking(
  overtaken: Map<NodeId, OvertakenRequest>,
  node: NodeId,
  epoch: number,
  { op, ts = '0' }: ProtocolEvent,
): void {
  let request = overtaken.get(node);
  if (request === undefined || request.op !== op || request.epoch !== epoch)
    overtaken.set(node, (request = { op, epoch, by: new Map() }));
  const coordinator = ownerOf(parseTs(ts).c);
  request.by.set(coordinator, { ts, completed: request.by.get(coordinator)?.completed ?? 0 });
}

/** Records that the coordinator has received all ACKs of the event's timestamp, and returns the violation, if any. */
export function countOvertaking(
  overtaken: ReadonlyMap<NodeId, OvertakenRequest>,
  coordinator: NodeId,
  epoch: number,
  { key, ts }: ProtocolEvent,
): string | undefined {
  for (const [node, request] of overtaken) {
    const updates = request.epoch === epoch ? request.by.get(coordinator) : undefined;
    if (updates === undefined || updates.ts !== ts) continue;
    if (++updates.completed > MAX_OVERTAKING_UPDATES)
      return `${nodeName(coordinator)} completed ${updates.completed} updates of ${key} while request ${request.op} waited at ${nodeName(node)}`;
  }
  return undefined;
}
