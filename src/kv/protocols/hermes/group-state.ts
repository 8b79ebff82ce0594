/** The groups of writes that a node holds, and the locks on their keys (G-3). */
import type { BytesLike } from '../../../base/byte-view.ts';
import type { Bytes, NodeId, NodeRef } from '../../../base/operation.ts';
import type { ClosedGroups } from './closed-groups.ts';
import type { GroupId } from './group-messages.ts';
import { type HermesMessage, retainMessage } from './messages.ts';
import type { Core, KeyRecord, Request } from './state.ts';
import { type Ts, compareTs } from './timestamp.ts';

export const GROUP_TIMER = 'groups';

export interface DeferredMessage {
  readonly from: NodeRef;
  readonly message: HermesMessage;
}

/** A group is *open* at a node that holds it, until that node learns that every member does. */
export interface Group extends GroupId {
  readonly writes: Bytes;
  /** The record of each write's key. */
  readonly records: readonly KeyRecord[];
  client: Request | undefined;
  /** The members whose acknowledgement is missing. It is empty unless this node is replicating the group. */
  missing: NodeId[];
  /** The log position for which the group waits after its last acknowledgement (P-3), or 0 if it does not. */
  lsn: number;
  /** The bitmask of the writes that some member did not hold. */
  superseded: number;
  /** The number of times that the timer has fired since the group was opened or the view changed. */
  age: number;
  deferred: DeferredMessage[];
}

export interface Groups {
  /** The open groups, oldest first. Responses arrive in that order, so a linear search ends early. */
  readonly open: Group[];
  closed: ClosedGroups;
  /** The deferred messages of the groups that this step has closed. */
  readonly released: DeferredMessage[];
  lastSerial: number;
  /** The other members that have agreed to groups in this epoch (G-7). */
  agreed: NodeId[];
  /** Whether the others have been asked since the timer last fired. */
  hasProbed: boolean;
  isTimerArmed: boolean;
}

/** The state is created on first use, so that a node which never sees a pipeline saves none. */
export function getGroups(s: Core): Groups {
  return (s.groups ??= {
    open: [],
    closed: new Map(),
    released: [],
    lastSerial: 0,
    agreed: [],
    hasProbed: false,
    isTimerArmed: false,
  });
}

/** One timer serves all groups, so that most of them never touch it. */
export function armGroupTimer(s: Core): void {
  const groups = getGroups(s);
  if (!groups.isTimerArmed) s.out.setTimer(GROUP_TIMER, s.config.timing.retransmitUs);
  groups.isTimerArmed = true;
}

export function openGroup(
  s: Core,
  { ts, serial }: GroupId,
  writes: Bytes,
  records: readonly KeyRecord[],
): Group {
  const group: Group = {
    ts,
    serial,
    writes,
    records,
    client: undefined,
    missing: [],
    lsn: 0,
    superseded: 0,
    age: 0,
    deferred: [],
  };
  for (const rec of records) rec.locks++;
  getGroups(s).open.push(group);
  armGroupTimer(s);
  return group;
}

export function findGroup(s: Core, { ts, serial }: GroupId): Group | undefined {
  return s.groups?.open.find((group) => group.serial === serial && compareTs(group.ts, ts) === 0);
}

/** G-3: defers a message about a key if an open group has written that key with a lower timestamp. Returns whether it did. */
export function deferIfLocked(
  s: Core,
  from: NodeRef,
  m: HermesMessage<BytesLike> & { readonly ts: Ts },
  rec: KeyRecord,
): boolean {
  if (rec.locks === 0) return false;
  for (const { ts, records, deferred } of getGroups(s).open) {
    if (compareTs(ts, m.ts) >= 0 || !records.includes(rec)) continue;
    deferred.push({ from, message: retainMessage(m) });
    return true;
  }
  return false;
}

/** Lets the group of a request, if it has one, continue without a client. */
export function detachFromGroup(s: Core, request: Request): void {
  const group = s.groups?.open.find(({ client }) => client === request);
  if (group !== undefined) group.client = undefined;
}
