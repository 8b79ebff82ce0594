/** Serializes the membership state so that equal states have equal bytes. */
import type { Reader, Writer } from '../../../base/bytes.ts';
import {
  BOOL,
  type Codec,
  INT32,
  LATIN1,
  RANDOM,
  UINT,
  list,
  map,
  nullable,
  oneOf,
  optional,
  set,
  struct,
} from '../../codec/codecs.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { Config } from '../machine.ts';
import type { View } from '../membership.ts';
import type { Acceptor } from '../paxos/acceptor.ts';
import { BALLOT } from '../paxos/ballot.ts';
import { type Proposal, majority } from '../paxos/proposer.ts';
import { REF, VIEW } from '../view-codec.ts';
import { ACCEPTED, IDS, MESSAGE } from './codec.ts';
import type { Detector, Peer } from './detector.ts';
import type { Grants, Lease } from './lease.ts';
import { type Heartbeat, SWEEP_PHASES } from './messages.ts';
import type { MembershipState, PendingCommand, HeldProposal, Sweep } from './state.ts';
import { newSweep } from './sweep.ts';
import type { MembershipTiming } from './timing.ts';

const TIMES = map(UINT, UINT);

const PEER_LIST = list(
  struct<Peer>({
    ref: REF,
    sinceUs: UINT,
    heardUs: UINT,
    last: MESSAGE as Codec<Heartbeat>,
    backlogUs: UINT,
    disturbedUs: UINT,
    responds: BOOL,
  }),
);

const PEERS: Codec<Map<NodeId, Peer>> = {
  write(w, peers) {
    const sorted = [...peers.values()].toSorted((a, b) => a.ref.id - b.ref.id);
    PEER_LIST.write(w, sorted);
  },
  read: (r) => new Map(PEER_LIST.read(r).map((peer) => [peer.ref.id, peer])),
};

interface SavedState extends Omit<MembershipState, 'config' | 'quorum' | 'sweep'> {
  readonly sweep: Sweep;
  /** If false, `sweep` is only a placeholder. */
  readonly sweeps: boolean;
}

const STATE = struct<SavedState>({
  acceptors: IDS,
  self: REF,
  random: optional(RANDOM),
  chosen: VIEW,
  acceptor: nullable(struct<Acceptor<View>>({ slot: UINT, promised: BALLOT, accepted: ACCEPTED })),
  grants: struct<Grants>({
    holds: map(LATIN1, UINT),
    relinquished: set(LATIN1),
    coldUntilUs: UINT,
  }),
  held: TIMES,
  waiting: nullable(struct<HeldProposal>({ from: UINT, ballot: BALLOT, view: VIEW })),
  proposal: nullable(
    struct<Proposal<View>>({
      slot: UINT,
      ballot: BALLOT,
      phase: oneOf('prepare', 'accept'),
      promises: map(UINT, ACCEPTED),
      accepts: set(UINT),
      value: nullable(VIEW),
      found: BOOL,
    }),
  ),
  round: UINT,
  defeats: UINT,
  quietUntilUs: UINT,
  askedFor: UINT,
  durableLsn: UINT,
  beatUs: UINT,
  recordLsn: UINT,
  wantSinceUs: nullable(UINT),
  lease: struct<Lease>({ seq: UINT, sentAt: TIMES, ends: TIMES, untilUs: UINT, stopped: BOOL }),
  detector: struct<Detector>({
    peers: PEERS,
    highestInc: TIMES,
    connectedSinceUs: TIMES,
    probationUs: TIMES,
    admittedUs: TIMES,
    evictSinceUs: nullable(UINT),
  }),
  intent: oneOf('member', 'left', 'stopping'),
  serves: BOOL,
  caughtUp: BOOL,
  lost: BOOL,
  // Command ids are encoded as signed integers, because the server gives admin commands negative ids.
  orders: list(
    struct<PendingCommand>({ id: INT32, f: oneOf('join', 'leave', 'stop'), untilUs: UINT }),
  ),
  mail: list(struct<MembershipState['mail'][number]>({ lsn: UINT, message: MESSAGE })),
  sweep: struct<Sweep>({
    sinceUs: UINT,
    phases: map(UINT, oneOf(...SWEEP_PHASES)),
    reportUs: nullable(UINT),
    heldSinceUs: nullable(UINT),
  }),
  sweeps: BOOL,
  diskHealthyUntilUs: UINT,
  withheldBeats: UINT,
  outdatedBeats: UINT,
  outageBeats: UINT,
  conflicts: TIMES,
  counters: struct<MembershipState['counters']>({ withheldEvictions: UINT, failedSweeps: UINT }),
});

export function saveMembership(s: MembershipState, w: Writer): void {
  STATE.write(w, { ...s, sweep: s.sweep ?? newSweep(0), sweeps: s.sweep !== undefined });
}

export function loadMembership(r: Reader, config: Config<MembershipTiming>): MembershipState {
  const { sweep, sweeps, ...s } = STATE.read(r);
  return { ...s, sweep: sweeps ? sweep : undefined, config, quorum: majority(s.acceptors.length) };
}
