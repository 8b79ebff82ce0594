/**
 * The reliable membership service (§3.1 and §8 of the paper). Views are chosen by one Paxos instance per epoch, leases
 * are granted by a majority of acceptors, and no view revokes a lease before it has expired.
 *
 * The initial members are the acceptors for the lifetime of the cluster, whereas data members change with each view. An
 * acceptor that loses its disk stops voting until a view includes it again.
 */
import type { MembershipTiming } from './timing.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import type { Config, Input } from '../machine.ts';
import { type Boot, type Membership, type View, includesRef, isMember } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { type Acceptor, newAcceptor } from '../paxos/acceptor.ts';
import { NO_BALLOT } from '../paxos/ballot.ts';
import { majority } from '../paxos/proposer.ts';
import {
  HOLD_TIMER,
  MAX_RECORDS,
  learnView,
  onAccept,
  onAcceptedBy,
  onHold,
  onNack,
  onPrepare,
  onPromised,
  onRelinquish,
  persist,
  sendTo,
  buildRecord,
  tryAccept,
} from './agreement.ts';
import type { AcceptorRecord } from './codec.ts';
import { isFromConflictingPeer } from './conflicts.ts';
import { isAlive, newDetector } from './detector.ts';
import {
  HEARTBEAT_TIMER,
  considerProposal,
  sendHeartbeats,
  onHeartbeat,
  onHeartbeatAck,
} from './heartbeat.ts';
import { MEMBERSHIP_INVARIANTS } from './invariants.ts';
import { holdUs, newLease } from './lease.ts';
import type { MembershipMessage } from './messages.ts';
import { settleAdminCommands, onAdminCommand } from './admin-commands.ts';
import { loadMembership, saveMembership } from './save.ts';
import {
  type MembershipCommand,
  type MembershipState,
  type MembershipStep,
  findVoter,
} from './state.ts';
import { announce, findSweepEnd, newSweep, onSweepPhase } from './sweep.ts';

const NO_VIEW: View = { epoch: 0, full: [], shadow: [], gen: {}, maxInc: {} };

export const reliableMembership: Membership<
  MembershipState,
  MembershipMessage,
  AcceptorRecord,
  MembershipCommand
> = {
  invariants: MEMBERSHIP_INVARIANTS,

  init(config: Config<MembershipTiming>, boot, nowUs, out, port) {
    const s = recoverState(config, boot, nowUs);
    if (port.sweeps !== undefined) s.sweep = newSweep(nowUs);
    const step: MembershipStep = { s, nowUs, out, port };
    // The first boot writes a record, so an empty log at a later boot means that the disk was lost.
    if (boot.records.length === 0 || isForced(config, boot)) persist(step);
    else if (boot.records.length > MAX_RECORDS) s.recordLsn = out.checkpoint([buildRecord(s)]);
    if (s.chosen.epoch > 0) port.view(s.chosen);
    sendHeartbeats(step);
    deliverLocalMessages(step);
    return s;
  },

  step(s, input, nowUs, out, port) {
    const step: MembershipStep = { s, nowUs, out, port };
    handle(step, input);
    deliverLocalMessages(step);
    if (s.orders.length > 0) settleAdminCommands(step);
  },

  // Request each newer epoch only once, because peers also send the view in response to heartbeats.
  behind(s, epoch, from, _nowUs, out) {
    if (epoch > s.chosen.epoch && epoch > s.askedFor) {
      s.askedFor = epoch;
      out.send(from.id, { kind: 'VIEW_REQ', epoch: s.chosen.epoch }, 0);
    }
  },

  caughtUp(s) {
    s.caughtUp = includesRef(s.chosen.shadow, s.self);
  },

  drained(s, nowUs, out, port) {
    const step: MembershipStep = { s, nowUs, out, port };
    if (s.sweep !== undefined) announce(step, s.sweep, 'drained');
    proposeSweepEnd(step);
    deliverLocalMessages(step);
  },

  listRecords: (s) => [buildRecord(s)],

  standing: (s, nowUs) => ({
    left: s.intent === 'left' && !isMember(s.chosen, s.self),
    leader: findLeader(s, nowUs),
    acceptors: s.acceptors,
    vote: s.acceptors.includes(s.self.id) ? (s.acceptor === null ? 'lost' : 'yes') : 'none',
    counters: s.counters,
  }),

  save: saveMembership,
  load: loadMembership,
};

function recoverState(
  config: Config<MembershipTiming>,
  boot: Boot<AcceptorRecord>,
  nowUs: number,
): MembershipState {
  const self = { id: config.self, inc: boot.incarnation };
  const stored = boot.records.at(-1);
  const record = isForced(config, boot) ? forceNewCluster(config, self, stored) : stored;
  const acceptors = record?.acceptors ?? config.acceptors ?? config.members;
  const chosen = record?.chosen ?? NO_VIEW;
  return {
    config,
    self,
    acceptors,
    quorum: majority(acceptors.length),
    random: config.seed === undefined ? undefined : random(`${config.seed}/membership`),
    chosen,
    acceptor: bootAcceptor(acceptors, self, record, chosen, config.bugs.has('forget-promises')),
    grants: {
      holds: new Map(),
      relinquished: new Set(),
      coldUntilUs: record === undefined ? 0 : nowUs + holdUs(config.timing.leaseUs),
    },
    waiting: null,
    proposal: null,
    held: new Map(),
    round: config.bugs.has('ballot-reuse') ? 0 : (record?.promised.round ?? 0),
    defeats: 0,
    // After a restart, wait for heartbeats from other nodes before proposing.
    quietUntilUs: record === undefined ? 0 : nowUs + config.timing.stepUs,
    beatUs: nowUs,
    recordLsn: 0,
    wantSinceUs: null,
    lease: newLease(),
    detector: newDetector(),
    intent: record?.left === true ? 'left' : 'member',
    serves: false,
    orders: [],
    caughtUp: false,
    askedFor: 0,
    lost: false,
    mail: [],
    durableLsn: 0,
    sweep: undefined,
    diskHealthyUntilUs: 0,
    withheldBeats: 0,
    outdatedBeats: 0,
    outageBeats: 0,
    conflicts: new Map(),
    counters: { withheldEvictions: 0, failedSweeps: 0 },
  };
}

function isForced({ forcedIncarnation }: Config, { incarnation }: Boot<unknown>): boolean {
  return incarnation === forcedIncarnation;
}

/** P-16: returns the record of a new cluster whose only member is this node. Its epoch follows all those in the data. */
function forceNewCluster(config: Config, self: NodeRef, stored?: AcceptorRecord): AcceptorRecord {
  const acceptors = config.acceptors ?? config.members;
  const chosen = nextView({ ...NO_VIEW, epoch: stored?.chosen.epoch ?? 0 }, [self], [], acceptors);
  return { votes: true, acceptors, chosen, promised: NO_BALLOT, accepted: null, left: false };
}

/**
 * Restores the acceptor, or creates it at the first boot. Returns null for a non-acceptor or one that has lost its
 * disk.
 */
function bootAcceptor(
  acceptors: readonly NodeId[],
  self: NodeRef,
  record: AcceptorRecord | undefined,
  chosen: View,
  forgetsPromises: boolean,
): Acceptor<View> | null {
  if (!acceptors.includes(self.id)) return null;
  if (record === undefined) return self.inc === 1 ? newAcceptor(1) : null;
  if (!record.votes) return null;
  if (forgetsPromises) return newAcceptor(chosen.epoch + 1);
  return { slot: chosen.epoch + 1, promised: record.promised, accepted: record.accepted };
}

function handle(step: MembershipStep, input: Input<MembershipMessage, MembershipCommand>): void {
  switch (input.kind) {
    case 'message':
      if (isFromConflictingPeer(step, input.from, input.message)) return;
      return receive(step, input.from, input.message);
    case 'timer':
      if (input.timer === HEARTBEAT_TIMER) sendHeartbeats(step);
      else if (input.timer === HOLD_TIMER) tryAccept(step);
      return;
    case 'durable':
      step.s.durableLsn = input.lsn;
      // A durable node starts its heartbeats when it owns its log.
      if (step.s.lease.seq === 0) sendHeartbeats(step);
      return;
    case 'admin':
      return onAdminCommand(step, input.id, input.command);
    case 'request':
    case 'gone':
      return;
  }
}

type Handlers = {
  readonly [K in MembershipMessage['kind']]: (
    step: MembershipStep,
    from: NodeRef,
    m: Extract<MembershipMessage, { kind: K }>,
  ) => void;
};

/** The handler for each kind of membership message. The mapped type makes a missing handler a compile error. */
const HANDLERS: Handlers = {
  HB: onHeartbeat,
  HB_ACK: (step, from, m) => onHeartbeatAck(step, from.id, m),
  PREPARE: (step, from, m) => onPrepare(step, from.id, m),
  PROMISE: (step, from, m) => onPromised(step, from.id, m),
  ACCEPT: (step, from, m) => onAccept(step, from.id, m),
  ACCEPTED: (step, from, m) => onAcceptedBy(step, from.id, m),
  HOLD: (step, from, m) => onHold(step, from.id, m),
  NACK: (step, from, m) => onNack(step, from.id, m),
  DECIDE: (step, _from, m) => learnView(step, m.view),
  VIEW_REQ(step, from, m) {
    if (m.epoch < step.s.chosen.epoch)
      sendTo(step, from.id, { kind: 'DECIDE', view: step.s.chosen });
    if (m.sweep === undefined || m.epoch !== step.s.chosen.epoch) return;
    onSweepPhase(step, from, m.sweep);
    proposeSweepEnd(step);
  },
  RELINQUISH: onRelinquish,
};

/** Updates are waiting, so the end of a sweep does not wait for the next heartbeat. */
function proposeSweepEnd(step: MembershipStep): void {
  const { s, nowUs } = step;
  const voter = findVoter(step);
  if (voter !== null && s.proposal === null && findSweepEnd(s, nowUs) !== undefined)
    considerProposal(step, voter);
}

function receive(step: MembershipStep, from: NodeRef, m: MembershipMessage): void {
  (HANDLERS[m.kind] as (step: MembershipStep, from: NodeRef, m: MembershipMessage) => void)(
    step,
    from,
    m,
  );
}

/** Returns the node that proposes first: the live acceptor with the lowest id, as far as this node knows. */
function findLeader(s: MembershipState, nowUs: number): NodeId | null {
  const { suspectUs } = s.config.timing;
  const leaderId = s.acceptors.find((id) =>
    id === s.self.id ? s.acceptor !== null : isAlive(s.detector, id, nowUs, suspectUs),
  );
  return leaderId ?? null;
}

/** Delivers the messages that this node sent to itself, once their log positions are durable. */
function deliverLocalMessages(step: MembershipStep): void {
  const { s } = step;
  for (;;) {
    const position = s.mail.findIndex(({ lsn }) => lsn <= s.durableLsn);
    if (position < 0) return;
    const [pending] = s.mail.splice(position, 1);
    if (pending !== undefined) receive(step, s.self, pending.message);
  }
}
