/** The membership events that a replica logs at the default level: view changes, lease changes and outages. */
import { capitalize } from '../../../base/format.ts';
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import { FORCED_RECOVERY, type View, isSweep, printView } from '../membership.ts';
import type { Outage } from './outage.ts';

/** Returns the log line for an event, or undefined if the event appears only in traces. */
export function formatNotice(event: ProtocolEvent): string | undefined {
  if (event.type === 'outage') return describeOutage(event.detail as Outage);
  return NOTICES[event.type]?.(event.detail as Detail);
}

export function isWarning({ type }: ProtocolEvent): boolean {
  return /^(eviction-withheld|outage|lost|previous-release|view-conflicts|log-|sweep-)/.test(type);
}

interface Detail {
  readonly self: NodeRef;
  readonly view: View;
  readonly promoted: boolean;
  readonly inherits?: true;
  readonly wasDamaged?: boolean;
  readonly agoUs: number;
  readonly nodes: readonly NodeId[];
  readonly replicas: readonly NodeId[];
}

const NOTICES: Readonly<Record<string, (detail: Detail) => string>> = {
  install: ({ self, view, promoted, inherits, wasDamaged }) => {
    if (wasDamaged === true) return `${printView(view)}: repaired the log from the other members`;
    if (inherits) return `${printView(view)}: recovered the data from the log`;
    if (isSweep(view)) return `${printView(view)}: freed the deleted keys`;
    const isShadow = view.shadow.some((ref) => ref.id === self.id);
    return `${printView(view)}${isShadow ? ': copying data' : promoted ? ': promoted to full member' : ''}`;
  },
  recovering: ({ view }) => `${printView(view)}: comparing the log with those of the other members`,
  leave: ({ view }) => `${printView(view)}: removed from the view`,
  'log-damaged': () =>
    'the log lacks an acknowledged update, so it was damaged or restored from a backup: this replica does not vote until it has copied what is missing; check its disk',
  'log-conflicts': () => 'the cluster lacks an acknowledged update that this log holds: leaving',
  'view-conflicts': ({ nodes, view }) =>
    `ignoring ${formatNodes(nodes)}, whose view conflicts with ${printView(view)}: a recovery has gone on without an intact member`,
  'vote-restored': () => 'voting on views again',
  'previous-release': ({ nodes }) =>
    `${formatNodes(nodes)} runs the previous release, which cannot copy the data from this replica: upgrade it`,
  'eviction-withheld': ({ nodes, replicas }) =>
    `writes wait for ${formatNodes(nodes)}, because an eviction would leave the data on no majority of ${formatNodes(replicas)}: restart them or repair their links`,
  'sweep-failed': ({ nodes, agoUs }) =>
    `a purge of deleted keys failed after it had held back writes for ${Math.round(agoUs / 1000)} ms${nodes.length === 0 ? '' : `: ${formatNodes(nodes)} had not drained`}`,
  'sweep-blocked': ({ nodes }) =>
    `deleted keys cannot be freed without ${formatNodes(nodes)}: check for sweepBytes=0, a failing disk or a broken link`,
  'log-ignored': () =>
    'durable=false ignores the log, which may still hold the data: restart all replicas without that option before you reset the cluster',
  serves: () => 'lease acquired: serving requests',
  lapse: ({ agoUs }) => `lease expired ${Math.round(agoUs / 1000)} ms ago: rejecting requests`,
  lost: ({ view }) => `LOST: every full member of ${printView(view)} has lost its data`,
  found: ({ view }) => `data is not lost: a peer knows a view later than ${view.epoch}`,
};

function describeOutage({ cause, nodes, view, log }: Outage): string {
  const names = formatNodes(nodes);
  const remedy = describeRemedy(log);
  const choice = `To keep the cluster's data, move this directory away and start with an empty one. To keep this replica's data instead, ${FORCED_RECOVERY}.`;
  switch (cause) {
    case 'log-conflicts':
      return `not serving, because the cluster lacks acknowledged updates that this log holds. ${choice}`;
    case 'view-conflicts':
      return `not serving, because ${names} recovered without ${printView(view)}, and may lack acknowledged updates that this log holds. ${choice}`;
    case 'lost':
      return `not serving, because every full member of ${printView(view)} has lost its data. ${capitalize(remedy)}`;
    case 'votes-lost':
      return `not serving, because ${names} lost their votes with their logs, which leaves no majority of the acceptors. ${capitalize(remedy)}`;
    case 'absent':
      return view.epoch === 0
        ? `waiting for ${names}: the first view needs all initial members`
        : `waiting for ${names}: serving needs a majority of the acceptors and a full member of ${printView(view)}. Start them or repair their links. If they are gone for good, ${remedy}`;
  }
}

function describeRemedy(log: Outage['log']): string {
  if (log === undefined)
    return 'start a new cluster, because durable=false keeps the data only in memory. If the replicas last served without that option, their logs still hold the data: restart them all without it instead.';
  const own =
    log.condition === 'intact' && log.epoch > 0
      ? `This one was last complete in epoch ${log.epoch}.`
      : 'This one is not known to be complete.';
  return `choose the directory whose log is the most recent, and ${FORCED_RECOVERY}. ${own}`;
}

function formatNodes(ids: readonly NodeId[]): string {
  return ids.map(nodeName).join(', ');
}
