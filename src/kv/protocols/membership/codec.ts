/** The binary format of the membership messages and of its log record. */
import { readWhole } from '../../codec/compound.ts';
import { BOOL, type Codec, UINT, list, nullable, oneOf, struct } from '../../codec/codecs.ts';
import { MAX_NODES } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import type { Accepted } from '../paxos/acceptor.ts';
import { BALLOT, type Ballot } from '../paxos/ballot.ts';
import { type CodecsByKind, byKind, messageCodec } from '../message-codec.ts';
import type { RecordCodec } from '../protocol.ts';
import { ID, REF, VIEW } from '../view-codec.ts';
import {
  type Heartbeat,
  type MembershipMessage,
  SWEEP_PHASES,
  type ViewRequest,
} from './messages.ts';

/** A node's persistent state: the latest known view and, for an acceptor, its Paxos state for the next view. */
export interface AcceptorRecord {
  /**
   * Whether the node votes on views. An acceptor that has lost its disk must not vote until a view includes it again.
   */
  readonly votes: boolean;
  /** The acceptors that were configured at the node's first start. Later configuration does not change them. */
  readonly acceptors: readonly NodeId[];
  readonly chosen: View;
  readonly promised: Ballot;
  readonly accepted: Accepted<View> | null;
  /** Whether an admin command has asked the node to leave the view, so that it will not rejoin automatically. */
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

/** The bits of a heartbeat's flags. With `EXTENDED`, the hash of the view follows, and the later flags are valid. */
const FLAGS = { join: 1, caughtUp: 2, leaving: 4 } as const;
const EXTENDED = 8;
const EXTENDED_FLAGS = { recovering: 16, stopping: 32, abstains: 64 } as const;

function packFlags(m: Heartbeat, bits: Partial<Record<keyof Heartbeat, number>>): number {
  const isSet = ([name]: [string, number]): boolean => m[name as keyof Heartbeat] === true;
  return Object.entries(bits).reduce((sum, entry) => sum + (isSet(entry) ? entry[1] : 0), 0);
}

function unpackFlags<N extends string>(flags: number, bits: Record<N, number>): Record<N, boolean> {
  const entries = Object.entries<number>(bits).map(([name, bit]) => [name, (flags & bit) !== 0]);
  return Object.fromEntries(entries) as Record<N, boolean>;
}

const LOG_STATES = [undefined, 'durable', 'offered'] as const;

/**
 * The list of ids also carries two other fields. An impaired peer is listed a second time, and the state of the log is the
 * number of times that the sender's id is repeated at the start.
 */
const HEARTBEAT: Codec<Heartbeat> = {
  write(w, m) {
    // In the largest cluster, only an offer may displace a peer.
    const log = m.hears.length < MAX_NODES || m.log === 'offered' ? m.log : undefined;
    const marks = Array<NodeId>(LOG_STATES.indexOf(log)).fill(m.hears[0] as NodeId);
    BEAT.write(w, { ...m, hears: [...marks, ...m.hears, ...m.impaired].slice(0, MAX_NODES) });
    if (m.viewHash === undefined) return w.u8(packFlags(m, FLAGS));
    w.u8(packFlags(m, FLAGS) | EXTENDED | packFlags(m, EXTENDED_FLAGS));
    w.uint(m.viewHash);
  },
  read(r) {
    const beat = BEAT.read(r);
    const flags = r.u8();
    const isExtended = (flags & EXTENDED) !== 0;
    if (flags >= (isExtended ? 128 : EXTENDED)) r.failed = true;
    const ids = beat.hears;
    const marks = ids.length < 2 || ids[1] !== ids[0] ? 0 : ids[2] === ids[0] ? 2 : 1;
    return {
      kind: 'HB',
      ...beat,
      hears: [...new Set(ids)],
      impaired: ids.filter((id, i) => ids.indexOf(id) < i && i > marks),
      ...(marks > 0 && { log: LOG_STATES[marks] }),
      ...unpackFlags(flags, FLAGS),
      ...(isExtended && { viewHash: r.uint(), ...unpackFlags(flags, EXTENDED_FLAGS) }),
    };
  },
};

const PHASE_UNIT = 2 ** 48;

/** The phase of a sweep is encoded in the bits above the epoch. */
const VIEW_REQUEST: Codec<ViewRequest> = {
  write(w, { epoch, sweep }) {
    w.uint(epoch + (sweep === undefined ? 0 : (SWEEP_PHASES.indexOf(sweep) + 1) * PHASE_UNIT));
  },
  read(r) {
    const number = r.uint();
    const sweep = SWEEP_PHASES[Math.floor(number / PHASE_UNIT) - 1];
    if (sweep === undefined) return { kind: 'VIEW_REQ', epoch: number };
    return { kind: 'VIEW_REQ', epoch: number % PHASE_UNIT, sweep };
  },
};

const BALLOT_FIELDS = { slot: UINT, ballot: BALLOT };

const CODECS: CodecsByKind<MembershipMessage> = {
  HB: HEARTBEAT,
  HB_ACK: { to: REF, seq: UINT, grant: BOOL, leaseUs: UINT },
  PREPARE: BALLOT_FIELDS,
  PROMISE: { ...BALLOT_FIELDS, accepted: ACCEPTED },
  ACCEPT: { ...BALLOT_FIELDS, view: VIEW },
  ACCEPTED: BALLOT_FIELDS,
  HOLD: { ...BALLOT_FIELDS, leftUs: UINT },
  NACK: { ...BALLOT_FIELDS, why: oneOf('ballot', 'behind', 'invalid'), promised: BALLOT },
  DECIDE: { view: VIEW },
  VIEW_REQ: VIEW_REQUEST,
  RELINQUISH: {},
};

/** The first frame kind for membership messages. Lower kinds are reserved for the data path. */
export const FIRST_MEMBERSHIP_KIND = 32;

export const membershipMessages = messageCodec(CODECS, FIRST_MEMBERSHIP_KIND);

const BY_KIND = byKind(CODECS);

/** Encodes an embedded message as its kind followed by its payload. */
export const MESSAGE: Codec<MembershipMessage> = {
  write(w, m) {
    w.u8(BY_KIND.kinds.indexOf(m.kind));
    BY_KIND.write(w, m);
  },
  read(r) {
    const message = BY_KIND.read(r, r.u8());
    if (message === undefined) r.failed = true;
    return message ?? { kind: 'RELINQUISH' };
  },
};
