/** Selects the faults that the live view shows, for the run and for each node. */
import type { NodeName } from '../../base/operation.ts';
import type { FaultKind } from '../../nemesis/fault.ts';
import type { FaultRecord } from '../../runner/run/faults/fault-record.ts';
import type { Progress } from '../../runner/run/run-record.ts';

/** The state shown for a node whose process a fault has stopped. */
const STOPPED_STATES: Readonly<Partial<Record<FaultKind, string>>> = {
  pause: 'paused',
  kill: 'killed',
};

/** These labels explain why a node serves nothing, so they take precedence over the others, in this order. */
const OUTAGES = ['killed', 'power', 'paused', 'cut'];

/** A fault counts as ended once it is being healed, even if its nodes are still recovering. */
export function activeFaults({ faults }: Progress): Progress['faults'] {
  return faults.filter(({ startNs, endNs }) => startNs !== undefined && endNs === undefined);
}

/** Names the most severe fault that affects a node, or else the latest. `cut` means that it cannot reach a majority. */
export function findNodeFault(node: NodeName, progress: Progress): string | undefined {
  const labels = activeFaults(progress).flatMap(
    (record) => labelNode(node, record, progress.status.size) ?? [],
  );
  return OUTAGES.find((label) => labels.includes(label)) ?? labels.at(-1);
}

function labelNode(
  node: NodeName,
  { fault: { kind }, nodes, links }: FaultRecord,
  nodeCount: number,
): string | undefined {
  if (links.length === 0) return nodes.includes(node) ? (STOPPED_STATES[kind] ?? kind) : undefined;
  const nodeLinks = links.filter((link) => link.includes(node));
  const peers = new Set(nodeLinks.map(([a, b]) => (a === node ? b : a))).size;
  if (kind === 'partition') return peers > (nodeCount - 1) / 2 ? 'cut' : undefined;
  // A default run disturbs every link throughout, which would hide the state of every node.
  const isEverywhere = links.length >= nodeCount * (nodeCount - 1);
  return peers > 0 && !isEverywhere ? kind : undefined;
}
