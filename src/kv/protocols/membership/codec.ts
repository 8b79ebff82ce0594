/** The binary format of the membership messages and of its log record. */
import { readWhole } from '../../codec/compound.ts';
import { BOOL, type Form, UINT, list, nullable, oneOf, struct } from '../../codec/forms.ts';
import { MAX_NODES } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import type { Accepted } from '../paxos/acceptor.ts';
import { BALLOT, type Ballot } from '../paxos/ballot.ts';
import { type Forms, byKind, messagesOf } from '../message-codec.ts';
import type { RecordCodec } from '../protocol.ts';
import { ID, REF, VIEW } from '../view-codec.ts';
import type { Heartbeat, MembershipMessage } from './messages.ts';

/** A node's persistent state: the latest known view and, for an acceptor, the state of the open slot. */
export interface AcceptorRecord {
  /** Whether the node votes. An acceptor that has lost its disk must not vote until it is repaired (see `mend`). */
  readonly votes: boolean;
  /** The acceptors that were configured at the node's first start. Later configuration does not change them. */
  readonly acceptors: readonly NodeId[];
  readonly chosen: View;
  readonly promised: Ballot;
  readonly accepted: Accepted<View> | null;
  /** Whether the node was told to leave the view and will not rejoin automatically. */
  readonly left: boolean;
}

export const IDS = list(ID, MAX_NODES);

export const ACCEPTED = nullable(struct<Accepted<View>>({ ballot: BALLOT, value: VIEW }));

const RECORD = struct<AcceptorRecord>({
  votes: BOOL,
  acceptors: IDS,
  chosen: VIEW,
  promised: BALLOT,
  accepted: ACCEPTED,
  left: BOOL,
});

export const acceptorRecords: RecordCodec<AcceptorRecord> = {
  encode: (record, w) => RECORD.write(w, record),
  decode: (r) => readWhole(r, RECORD.read),
};

const BEAT = struct<Pick<Heartbeat, 'seq' | 'epoch' | 'hears'>>({
  seq: UINT,
  epoch: UINT,
  hears: IDS,
});

const HEARTBEAT: Form<Heartbeat> = {
  write(w, m) {
    BEAT.write(w, m);
    w.u8((m.join ? 1 : 0) | (m.caughtUp ? 2 : 0) | (m.leaving ? 4 : 0));
  },
  read(r) {
    const beat = BEAT.read(r);
    const flags = r.u8();
    if (flags > 7) r.failed = true;
    return {
      kind: 'HB',
      ...beat,
      join: (flags & 1) !== 0,
      caughtUp: (flags & 2) !== 0,
      leaving: (flags & 4) !== 0,
    };
  },
};

const PROPOSED = { slot: UINT, ballot: BALLOT };

const FORMS: Forms<MembershipMessage> = {
  HB: HEARTBEAT,
  HB_ACK: { to: REF, seq: UINT, grant: BOOL, leaseUs: UINT },
  PREPARE: PROPOSED,
  PROMISE: { ...PROPOSED, accepted: ACCEPTED },
  ACCEPT: { ...PROPOSED, view: VIEW },
  ACCEPTED: PROPOSED,
  HOLD: { ...PROPOSED, leftUs: UINT },
  NACK: { ...PROPOSED, why: oneOf('ballot', 'behind', 'invalid'), promised: BALLOT },
  DECIDE: { view: VIEW },
  VIEW_REQ: { epoch: UINT },
  RELINQUISH: {},
};

/** The first frame kind for membership messages. Lower kinds are reserved for the data path. */
export const FIRST_OF_MEMBERSHIP = 32;

export const membershipMessages = messagesOf(FORMS, FIRST_OF_MEMBERSHIP);

const KINDED = byKind(FORMS);

/** Encodes an embedded message as its kind followed by its payload. */
export const MESSAGE: Form<MembershipMessage> = {
  write(w, m) {
    w.u8(KINDED.kinds.indexOf(m.kind));
    KINDED.write(w, m);
  },
  read(r) {
    const message = KINDED.read(r, r.u8());
    if (message === undefined) r.failed = true;
    return message ?? { kind: 'RELINQUISH' };
  },
};
