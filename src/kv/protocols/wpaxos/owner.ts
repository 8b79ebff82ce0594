/** The leader of a key: it steals the key with phase 1, and then commits commands with phase 2. */
import type { Key, NodeId } from '../../../base/operation.ts';
import { resend } from '../machine.ts';
import { type Ballot, compareBallots, printBallot } from '../paxos/ballot.ts';
import { accept, onAccept, onPrepare, reject } from './acceptor.ts';
import type { Message } from './messages.ts';
import { findZone, isPhase1Quorum, isPhase2Quorum } from './quorums.ts';
import {
  type Submission,
  EMPTY_SNAPSHOT,
  applyCommand,
  comparePositions,
  formatPosition,
} from './snapshot.ts';
import {
  type Demand,
  type Leadership,
  type Proposal,
  type Row,
  type WPaxosState,
  NO_DEMAND,
  getRow,
  isOwner,
  send,
} from './state.ts';

/** The maximum number of uncommitted proposals per key. Further commands are batched. */
const MAX_PROPOSALS = 8;
/** The default margin of requests at which a key is handed over to another zone. */
export const HANDOVER_MARGIN = 3;

/** WP-2: starts phase 1 with a ballot that is higher than any seen for the key. */
export function steal(s: WPaxosState, key: Key): Leadership {
  const { self } = s.config;
  const ballot = { round: getRow(s, key).promised.round + 1, id: self, inc: s.incarnation };
  const leadership = startLeading(s, key, ballot, { voters: [], highest: EMPTY_SNAPSHOT });
  const prepare = { kind: 'PREPARE', key, ballot } as const;
  broadcast(s, leadership, prepare, []);
  onPrepare(s, self, prepare);
  return leadership;
}

function startLeading(
  s: WPaxosState,
  key: Key,
  ballot: Ballot,
  phase1: Leadership['phase1'],
): Leadership {
  const { nowUs } = s;
  const leadership = { ballot, phase1, queue: [], proposals: [], sentUs: nowUs, activeUs: nowUs };
  s.leading.set(key, leadership);
  return leadership;
}

/** WP-3: once a phase-1 quorum has promised, the new owner continues from the highest snapshot that it reported. */
export function onPromise(s: WPaxosState, from: NodeId, m: Message<'PROMISE'>): void {
  const { key, ballot, accepted } = m;
  const { bugs } = s.config;
  const leadership = findLeadership(s, m);
  if (!leadership?.phase1 || leadership.phase1.voters.includes(from)) return;
  const { phase1 } = leadership;
  phase1.voters.push(from);
  const slotOrder = bugs.has('slot-before-ballot') ? accepted.slot - phase1.highest.slot : 0;
  if ((slotOrder || comparePositions(accepted, phase1.highest)) > 0) phase1.highest = accepted;
  if (!isPhase1Quorum(s.grid, phase1.voters, bugs)) return;
  leadership.phase1 = null;
  s.counters.steals++;
  if (s.out.quiet !== true) s.out.event({ type: 'own', key, ts: printBallot(ballot) });
  const row = getRow(s, key);
  const recovered = bugs.has('steal-without-recovery') ? row.accepted : phase1.highest;
  accept(s, key, row, { ...recovered, ballot });
}

/** Queues a command, or rejects it if another node has the highest ballot (WP-9). */
export function submit(s: WPaxosState, key: Key, submission: Submission): void {
  const { origin, id, done, command } = submission;
  const row = getRow(s, key);
  if (row.promised.id !== s.config.self) return reject(s, origin.id, key, row);
  if (command.f === 'get' && s.config.bugs.has('owner-reads-locally') && isOwner(s, row)) {
    const result = { type: 'value', value: row.accepted.value } as const;
    return send(s, origin.id, { kind: 'RESULT', key, inc: origin.inc, id, result });
  }
  const leadership =
    s.leading.get(key) ??
    (isOwner(s, row) ? startLeading(s, key, row.promised, null) : steal(s, key));
  leadership.activeUs = s.nowUs;
  const isSame = (other: Pick<Submission, 'origin' | 'id'>): boolean =>
    other.id === id && other.origin.id === origin.id && other.origin.inc === origin.inc;
  const { queue, proposals } = leadership;
  if (queue.some(isSame) || proposals.some(({ responses }) => responses.some(isSame))) return;
  // Dropping the commands that the origin no longer waits for bounds the queue while there is no quorum.
  const isAwaited = (other: Submission): boolean =>
    other.origin.id !== origin.id || (other.origin.inc - origin.inc || other.id - done) > 0;
  leadership.queue = [...queue.filter(isAwaited), submission];
}

/** Proposes the queued commands if possible, and releases the key's volatile state once there is no more work. */
export function flush(s: WPaxosState, key: Key): void {
  const leadership = s.leading.get(key);
  if (leadership?.phase1 !== null) return;
  const { queue, proposals } = leadership;
  if (queue.length > 0 && proposals.length < MAX_PROPOSALS) propose(s, key, leadership);
  if (proposals.length === 0) s.leading.delete(key);
}

/** WP-4: applies the queued commands and proposes the resulting snapshot. Reads alone need no new slot (WP-7). */
function propose(s: WPaxosState, key: Key, leadership: Leadership): void {
  const { self, bugs, mode, options } = s.config;
  const threshold = Math.max(1, Number(options['handover'] ?? HANDOVER_MARGIN));
  const row = getRow(s, key);
  const responses: Proposal['responses'][number][] = [];
  let { accepted: snapshot, demand }: Row = row;
  let successor: NodeId | null = null;
  for (const submission of leadership.queue.splice(0)) {
    const { origin, id, isRetry } = submission;
    const [next, result] = applyCommand(snapshot, submission, bugs);
    snapshot = next;
    if (result !== undefined) responses.push({ origin, id, result });
    if (mode === 'immediate' || isRetry) continue;
    demand = countRequest(s, demand, origin.id);
    if (demand.margin >= threshold) [successor, demand] = [origin.id, NO_DEMAND];
  }
  if (demand !== row.demand) s.rows.set(key, { ...row, demand });
  if (responses.length === 0) return;
  const { ballot, slot } = snapshot;
  const number = ++s.lastProposal;
  leadership.proposals.push({ ballot, slot, number, voters: [], responses, successor });
  const message = { kind: 'ACCEPT', key, proposal: number, snapshot } as const;
  broadcast(s, leadership, message, []);
  onAccept(s, self, message);
}

/** WP-10: the Boyer-Moore majority vote finds a remote zone that sends most requests, in constant space. */
function countRequest({ grid, config }: WPaxosState, demand: Demand, from: NodeId): Demand {
  const zone = findZone(grid, from);
  if (demand.margin === 0)
    return zone === findZone(grid, config.self) ? demand : { zone, margin: 1 };
  return { zone: demand.zone, margin: demand.margin + (zone === demand.zone ? 1 : -1) };
}

/** WP-4: a vote also counts for all earlier proposals, because its snapshot includes theirs. */
export function onAccepted(s: WPaxosState, from: NodeId, m: Message<'ACCEPTED'>): void {
  const proposals = findLeadership(s, m)?.proposals ?? [];
  for (const { number, voters } of proposals)
    if (number <= m.proposal && !voters.includes(from)) voters.push(from);
  while (proposals[0] !== undefined && isPhase2Quorum(s.grid, proposals[0].voters, s.config.bugs))
    commit(s, m.key, proposals.shift() as Proposal);
}

function commit(s: WPaxosState, key: Key, { ballot, slot, responses, successor }: Proposal): void {
  const detail = { ballot, slot };
  if (s.out.quiet !== true)
    s.out.event({ type: 'commit', key, ts: formatPosition(detail), detail });
  for (const { origin, id, result } of responses)
    send(s, origin.id, { kind: 'RESULT', key, inc: origin.inc, id, result });
  if (successor !== null) send(s, successor, { kind: 'HANDOVER', key, ballot });
}

/** WP-10: a handover that was delayed or duplicated has no effect, because it names the ballot that it replaces. */
export function onHandover(s: WPaxosState, { key, ballot }: Message<'HANDOVER'>): void {
  if (compareBallots(ballot, getRow(s, key).promised) === 0) steal(s, key);
}

/** WP-13: retransmits the current phase of each key, and abandons the keys for which no node is waiting. */
export function retransmit(s: WPaxosState): void {
  const { retransmitUs, suspectUs } = s.config.timing;
  for (const [key, leadership] of s.leading) {
    const { ballot, phase1, proposals, activeUs, sentUs } = leadership;
    if (!s.pending.has(key) && s.nowUs - activeUs >= suspectUs) s.leading.delete(key);
    else if (s.nowUs - sentUs < retransmitUs) continue;
    else if (phase1)
      broadcast(
        s,
        leadership,
        { kind: 'PREPARE', key, ballot },
        phase1.voters,
        `PREPARE ${ballot.round} ${key}`,
      );
    else {
      const { number, voters } = proposals.at(-1) as Proposal;
      const snapshot = getRow(s, key).accepted;
      broadcast(
        s,
        leadership,
        { kind: 'ACCEPT', key, proposal: number, snapshot },
        voters,
        `ACCEPT ${number}`,
      );
    }
  }
}

function findLeadership(
  s: WPaxosState,
  { key, ballot }: Message<'PROMISE' | 'ACCEPTED'>,
): Leadership | undefined {
  const leadership = s.leading.get(key);
  return leadership && compareBallots(leadership.ballot, ballot) === 0 ? leadership : undefined;
}

/** The message need not wait for the local disk, because a restarted node never reuses a ballot. */
function broadcast(
  s: WPaxosState,
  leadership: Leadership,
  message: Message,
  except: readonly NodeId[],
  retryName?: string,
): void {
  leadership.sentUs = s.nowUs;
  for (const to of s.config.members) {
    if (to === s.config.self || except.includes(to)) continue;
    if (retryName === undefined) send(s, to, message);
    else resend(s.out, to, message, retryName, 0);
  }
}
