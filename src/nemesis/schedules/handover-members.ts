/** Chooses the membership changes of a run with handovers. */
import type { NodeName } from '../../base/operation.ts';
import { linkSelection, nodeSelection } from '../draw.ts';
import type { Fault, Injection } from '../fault.ts';
import type { Link } from '../selection.ts';
import type { HandoverSpec, Sides } from './handover-scripts.ts';

/** A change whose `atNs` is relative to the start of its handover. */
type Change = Omit<Injection, 'id' | 'forNs'> & Partial<Pick<Fault, 'forNs' | 'waits'>>;

/** Any delay makes a request wait until the partition is in force. */
const AFTER_CUT_NS = 1e6;
/** Healing waits for the network in any case, so a longer time would only slow down the retry of refused requests. */
const REQUESTS_NS = 1e9;

/** Returns the changes that accompany a handover. They stay in force until the network is healed. */
export function listChanges(
  { changes }: HandoverSpec,
  { cutOff, shared, nextShared }: Sides,
  replicas: readonly NodeName[],
): Change[] {
  if (changes === undefined) return [];
  const others = replicas.filter((node) => ![...cutOff, shared, nextShared].includes(node));
  const connected = [...new Set([shared, ...others, nextShared])];
  if (changes === 'replace') {
    // The first request may be refused, because the join is still pending.
    const recipients = [...connected, ...connected].toReversed();
    return [
      { ...nodeSelection([]), kind: 'member', shape: 'add', atNs: AFTER_CUT_NS },
      { ...requestRemovals(recipients, cutOff.slice(0, 1)), waits: [{ type: 'takeover' }] },
    ];
  }
  // With this many fewer members, the nodes that are cut off would be a majority. The first ones are also cut off next,
  // so that the replacement adds no further node to those that must be restored.
  const count = connected.length - cutOff.length + 1;
  return [requestRemovals(cutOff, connected.slice(0, count))];
}

/** The schedule does not know which of the recipients leads, so each gets every request. */
function requestRemovals(recipients: readonly NodeName[], members: readonly NodeName[]): Change {
  const links = members.flatMap((member) => recipients.map((to): Link => [to, member]));
  return {
    ...linkSelection(links, members),
    kind: 'member',
    shape: 'remove',
    atNs: AFTER_CUT_NS,
    forNs: REQUESTS_NS,
  };
}
