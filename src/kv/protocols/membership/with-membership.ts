/**
 * What protocols with the reliable membership have in common beside it: messages of both parts in one codec,
 * the log of the acceptors, and the words by which members come and go.
 */
import { FIRST_FRAME } from '../message-codec.ts';
import type { MessageCodec, Protocol } from '../protocol.ts';
import {
  type AcceptorRecord,
  FIRST_OF_MEMBERSHIP,
  acceptorRecords,
  membershipMessages,
} from './codec.ts';
import { type MembershipMessage, showMembershipMessage } from './messages.ts';
import { notice } from './notice.ts';
import type { MembershipCommand } from './state.ts';

type Shared<M> = Pick<
  Protocol<never, M | MembershipMessage, AcceptorRecord, MembershipCommand>,
  'messages' | 'records' | 'notice' | 'show' | 'admin' | 'members' | 'adminHelp'
>;

/** @param data messages of the data path, @param show one of them in a line */
export function withMembership<M extends { readonly kind: string }>(
  data: MessageCodec<M>,
  show: (message: M) => string,
): Shared<M> {
  const own = new Set(data.kinds);
  const isData = (m: M | MembershipMessage): m is M => own.has(m.kind);
  return {
    messages: {
      kinds: [
        ...padded(data.kinds, FIRST_OF_MEMBERSHIP - FIRST_FRAME),
        ...membershipMessages.kinds,
      ],
      encode: (m, w) => (isData(m) ? data.encode(m, w) : membershipMessages.encode(m, w)),
      decode: (frame, r) =>
        (frame < FIRST_OF_MEMBERSHIP ? data : membershipMessages).decode(frame, r),
    },
    records: acceptorRecords,
    notice,
    show: (m) => (isData(m) ? show(m) : showMembershipMessage(m)),
    admin(words) {
      const f = words[0]?.toLowerCase();
      if (words.length !== 1) return undefined;
      return f === 'join' || f === 'leave' || f === 'mend' ? { f } : undefined;
    },
    members: { join: 'JOIN', leave: 'LEAVE', mend: 'MEND' },
    adminHelp: [
      'HERMES JOIN         be let in again after HERMES LEAVE; answers when this replica serves',
      'HERMES LEAVE        leave the view and stay out; answers when the others go on without it',
      'HERMES MEND         decide on views again after this replica lost its disk, once it is a member',
    ],
  };
}

function padded(kinds: readonly string[], length: number): string[] {
  return [...kinds, ...Array.from({ length: length - kinds.length }, () => 'unused')];
}
