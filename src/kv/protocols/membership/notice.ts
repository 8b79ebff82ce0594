/** The membership events that a replica logs at the default level: view changes and lease changes. */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import { type View, isSweep, printView } from '../membership.ts';

/** Returns the log line for an event, or undefined if the event appears only in traces. */
export function formatNotice(event: ProtocolEvent): string | undefined {
  return NOTICES[event.type]?.(event.detail as Detail);
}

export function isWarning({ type }: ProtocolEvent): boolean {
  return /^(eviction-withheld|awaiting|log-ignored|sweep-)/.test(type);
}

interface Detail {
  readonly self: NodeRef;
  readonly view: View;
  readonly promoted: boolean;
  readonly inherits?: true;
  readonly agoUs: number;
  readonly nodes: readonly NodeId[];
  readonly replicas: readonly NodeId[];
}

const NOTICES: Readonly<Record<string, (detail: Detail) => string>> = {
  install: ({ self, view, promoted, inherits }) => {
    if (inherits) return `${printView(view)}: recovered the data from the log`;
    if (isSweep(view)) return `${printView(view)}: freed the deleted keys`;
    const isShadow = view.shadow.some((ref) => ref.id === self.id);
    return `${printView(view)}${isShadow ? ': copying data' : promoted ? ': promoted to full member' : ''}`;
  },
  leave: ({ view }) => `${printView(view)}: removed from the view, discarded all data`,
  'eviction-withheld': ({ nodes, replicas }) =>
    `writes wait for ${formatNodes(nodes)}, because an eviction would leave the data on no majority of ${formatNodes(replicas)}: restart them or repair their links`,
  'sweep-failed': ({ nodes, agoUs }) =>
    `a sweep failed after it had held back writes for ${Math.round(agoUs / 1000)} ms${nodes.length === 0 ? '' : `: ${formatNodes(nodes)} had not drained`}`,
  'sweep-blocked': ({ nodes }) =>
    `deleted keys cannot be freed without ${formatNodes(nodes)}: check for sweepBytes=0, a failing disk or a broken link`,
  awaiting: ({ nodes, view }) =>
    `waiting for ${formatNodes(nodes)}: recovery needs a majority of the acceptors and a full member of ${printView(view)}`,
  'awaiting-durable': ({ nodes }) =>
    `recovery needs a majority of durable acceptors: restart ${formatNodes(nodes)} with this build and without durable=false`,
  'log-ignored': () =>
    'durable=false ignores the log, which may still hold the data: restart all replicas without that option before you reset the cluster',
  serves: () => 'lease acquired: serving requests',
  lapse: ({ agoUs }) => `lease expired ${Math.round(agoUs / 1000)} ms ago: rejecting requests`,
  lost: ({ view }) => `LOST: every full member of ${printView(view)} has lost its data`,
  found: ({ view }) => `data is not lost: a peer knows a view later than ${view.epoch}`,
};

function formatNodes(ids: readonly NodeId[]): string {
  return ids.map(nodeName).join(', ');
}
