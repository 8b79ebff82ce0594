/**
 * ZAB (Junqueira, Reed and Serafini 2011) as ZooKeeper implements it: election, discovery, synchronization and then
 * broadcast. The rule numbers (ZB-1 …) refer to docs/internals/zab.md.
 */
import { recallState } from '../rsm/log.ts';
import { logMachine } from '../rsm/machine.ts';
import { findMembers, holdsMajority, membersAt, recallEntry } from '../rsm/member-log.ts';
import { stateOf } from '../rsm/snapshots.ts';
import { CHANGES, settleChange } from './changes.ts';
import { CLIENTS, onConfirmed } from './clients.ts';
import { follow, onEra, onNewLeader, onPieceOf, onPropose, waitForLeader } from './following.ts';
import {
  advance,
  beginSynchronising,
  establish,
  keepLeading,
  lead,
  onAck,
  onEraOk,
  onFollow,
  onPiecedBy,
  onReady,
} from './leading.ts';
import { HEARTBEAT, hasAgreed, look, onNote, onWanted } from './looking.ts';
import { AT_BASE } from './log.ts';
import type { ZabMessage, ZabRecord } from './messages.ts';
import { type ZabState, newState } from './state.ts';

export const zabMachine = logMachine<ZabState, ZabMessage, ZabRecord>({
  newState,
  first: { kind: 'promised', epoch: 0 },
  recall(s, record) {
    if (record.kind === 'entry') recallEntry(s, record);
    else if (record.kind === 'base')
      recallState(s, record.place, stateOf(record.bytes, AT_BASE.read));
    else s[record.kind] = record.epoch;
  },
  begin(s) {
    findMembers(s);
    look(s);
  },

  clients: CLIENTS,
  changes: CHANGES,
  members: (s) => membersAt(s, s.commit),
  // The term is constant so that pending requests are resent only when the leader changes.
  termOf: () => 0,
  receive(s, from, m) {
    switch (m.kind) {
      case 'PROPOSE':
      case 'COMMIT':
      case 'BEAT':
        return onPropose(s, from, m);
      case 'ACK':
      case 'HEARD':
        onAck(s, from, m);
        return onConfirmed(s);
      case 'NOTE':
        return onNote(s, from, m);
      case 'NAMED':
        if (s.role !== 'looking') return;
        if (m.leader !== s.config.self) return follow(s, m.leader);
        return onWanted(s, from.id);
      case 'FOLLOW':
        if (s.role === 'looking') return onWanted(s, from.id);
        return onFollow(s, from, m);
      case 'EPOCH':
        return onEra(s, from, m);
      case 'EPOCHOK':
        return onEraOk(s, from, m);
      case 'NEWLEADER':
        return onNewLeader(s, from, m);
      case 'READY':
        return onReady(s, from, m);
      case 'PIECE':
        return onPieceOf(s, from, m);
      case 'PIECED':
        return onPiecedBy(s, from, m);
    }
  },
  stored(s) {
    beginSynchronising(s);
    establish(s);
    advance(s);
  },
  timers: { [HEARTBEAT]: onHeartbeat },
  settle: settleChange,

  status: (s) => ({
    role: ROLES[s.leader === s.config.self ? 'established' : s.role],
    facts: { 'in epoch': s.epoch, phase: phaseOf(s), commit: s.commit },
  }),
  leads: ({ role, leader, era }) =>
    role === 'leading' && leader !== null && era !== null ? era : undefined,
  isMajority: holdsMajority,
});

/** A prospective leader is reported as a candidate until a majority has its history. */
const ROLES = {
  established: 'leader',
  leading: 'candidate',
  following: 'follower',
  looking: 'looking',
} as const;

/** Returns the current phase, named as in the paper. */
function phaseOf({ role, leader, chosen, era, promisedTo, chief }: ZabState): string {
  if (role === 'looking') return 'election';
  if (leader !== null) return 'broadcast';
  const hasEpoch = role === 'leading' ? chosen && era !== null : promisedTo?.id === chief;
  return hasEpoch ? 'synchronisation' : 'discovery';
}

function onHeartbeat(s: ZabState): void {
  s.out.setTimer(HEARTBEAT, s.config.timing.heartbeatUs);
  if (s.role === 'leading') return keepLeading(s);
  if (s.role === 'following') return waitForLeader(s);
  if (!hasAgreed(s)) return;
  if (s.vote.id === s.config.self) lead(s);
  else follow(s, s.vote.id);
}
