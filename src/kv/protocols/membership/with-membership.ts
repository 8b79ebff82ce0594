/**
 * The properties shared by protocols that use the reliable membership service: a combined message codec, the acceptor
 * log and the admin commands.
 */
import { type DataRecord, withDataRecords } from '../data-log.ts';
import { listMemberIds } from '../membership.ts';
import { FIRST_FRAME } from '../message-codec.ts';
import type { MessageCodec, Protocol } from '../protocol.ts';
import {
  type AcceptorRecord,
  FIRST_MEMBERSHIP_KIND,
  acceptorRecords,
  membershipMessages,
} from './codec.ts';
import { type MembershipMessage, formatMembershipMessage } from './messages.ts';
import { formatNotice, isWarning } from './notice.ts';
import type { MembershipCommand, MembershipState } from './state.ts';

type Shared<M> = Pick<
  Protocol<
    { readonly membership: MembershipState },
    M | MembershipMessage,
    AcceptorRecord | DataRecord,
    MembershipCommand
  >,
  | 'messages'
  | 'records'
  | 'dataFormat'
  | 'repairsLogs'
  | 'stopCommand'
  | 'notice'
  | 'isWarning'
  | 'show'
  | 'admin'
  | 'cancelCommand'
  | 'members'
  | 'recallMembers'
  | 'adminHelp'
  | 'firstUrgentKind'
>;

/**
 * Combines a data path's message format with that of the membership service. `data` is the codec for data path
 * messages, and `show` formats one as a line of text.
 */
export function withMembership<M extends { readonly kind: string }>(
  data: MessageCodec<M>,
  show: (message: M) => string,
): Shared<M> {
  // Among so few kinds, a linear search is faster than a set.
  const isData = (m: M | MembershipMessage): m is M => data.kinds.includes(m.kind);
  return {
    messages: {
      kinds: [
        ...padded(data.kinds, FIRST_MEMBERSHIP_KIND - FIRST_FRAME),
        ...membershipMessages.kinds,
      ],
      encode: (m, w) => (isData(m) ? data.encode(m, w) : membershipMessages.encode(m, w)),
      encodeForPrevious(m, w) {
        if (isData(m)) return data.encodeForPrevious?.(m, w);
        return membershipMessages.encode(m.kind === 'HB' ? { ...m, viewHash: undefined } : m, w);
      },
      decode: (frame, r) =>
        (frame < FIRST_MEMBERSHIP_KIND ? data : membershipMessages).decode(frame, r),
    },
    firstUrgentKind: FIRST_MEMBERSHIP_KIND,
    records: withDataRecords(acceptorRecords),
    dataFormat: 3,
    repairsLogs: true,
    stopCommand: { f: 'stop' },
    notice: formatNotice,
    isWarning,
    show: (m) => (isData(m) ? show(m) : formatMembershipMessage(m)),
    admin(words) {
      const f = words[0]?.toLowerCase();
      if (words.length !== 1) return undefined;
      return f === 'join' || f === 'leave' || f === 'mend' ? { f } : undefined;
    },
    cancelCommand: (id) => ({ f: 'cancel', id }),
    members: { join: 'JOIN', leave: 'LEAVE', mend: 'MEND' },
    // A node that does not vote may have been given any acceptors, so they are no evidence of the initial members.
    recallMembers: ({ membership: { acceptor, acceptors, chosen } }) => ({
      ...(acceptor !== null && { initial: acceptors }),
      ...(chosen.epoch > 0 && { current: listMemberIds(chosen) }),
    }),
    adminHelp: [
      'HERMES JOIN         rejoin after HERMES LEAVE; returns when this replica is serving',
      'HERMES LEAVE        leave the view and stay out; returns when a view without this replica is chosen',
      'HERMES MEND         succeed if this replica votes on views; one that lost its disk does so again when it has rejoined',
    ],
  };
}

function padded(kinds: readonly string[], length: number): string[] {
  return [...kinds, ...Array.from({ length: length - kinds.length }, () => 'unused')];
}
