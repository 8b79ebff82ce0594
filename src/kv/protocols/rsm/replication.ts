/** What a leader knows of a node that follows it, and what that lacks. */
import type { Writer } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import type { Config } from '../machine.ts';
import { type Question, type Serving, tell } from './clients.ts';
import {
  type LogEntry,
  type Logged,
  type Place,
  between,
  lastIndex,
  placeAt,
  positionOf,
  termAt,
} from './log.ts';
import {
  type Arriving,
  type Leaving,
  type Piece,
  type Pieced,
  type Snapshot,
  afterPiece,
  nextPiece,
  withPiece,
} from './snapshots.ts';

/** Messages with entries that a node may owe an answer for; what comes meanwhile goes together. */
const FLYING = 8;
/** Entries in one. */
const MOST = 1_000;

export interface Peer {
  /** The entry that it is sent next. */
  next: number;
  /** Up to here it has on disk what the leader has. */
  match: number;
  /** The latest round of messages that it answered. */
  round: number;
  /** When it was last heard, µs. */
  heardUs: number;
  /** Messages with entries that it has not answered. */
  flying: number;
  /** The state that it is sent where the entries are gone. */
  snapshot: Leaving | null;
}

export function newPeer(next: number, nowUs: number): Peer {
  return { next, match: 0, round: 0, heardUs: nowUs, flying: 0, snapshot: null };
}

/** Peers ascend by their ids, however they come, so that the same state always does the same. */
export function addPeer<P extends Peer>(s: { peers: Map<NodeId, P> }, id: NodeId, peer: P): void {
  s.peers = new Map([...s.peers, [id, peer] as const].toSorted(([a], [b]) => a - b));
}

/**
 * How long a node waits for a leader before it wants to lead: by chance up to twice as long, so that ties are rare.
 * Where nobody ever led nobody is disturbed, and the nodes try one after the other.
 */
export function patience({ config, chance, incarnation }: Waiting, neverLed: boolean): number {
  const { electionUs, heartbeatUs } = config.timing;
  if (neverLed && incarnation === 1) return (1 + config.members.indexOf(config.self)) * heartbeatUs;
  return electionUs + (chance?.below(electionUs) ?? 0);
}

interface Waiting {
  readonly config: Config<{ readonly electionUs: number; readonly heartbeatUs: number }>;
  readonly chance: Random | null;
  readonly incarnation: number;
}

/** As leader: it was heard lately, or is the leader itself. */
export function isHeard({ config, peers, nowUs }: Leading, id: NodeId): boolean {
  const silentUs = nowUs - (peers.get(id)?.heardUs ?? -Infinity);
  return id === config.self || silentUs < (config.timing['electionUs'] as number);
}

interface Leading {
  readonly config: Config;
  readonly peers: ReadonlyMap<NodeId, Peer>;
  readonly nowUs: number;
}

/** Entries behind a place. */
export interface Batch {
  readonly before: Place;
  readonly entries: readonly LogEntry[];
}

/** What a leader may send. */
interface Sending<M> {
  readonly term: number;
  /** The last entry that may go. */
  readonly end: number;
  make(batch: Batch): M;
  /** For those that lack entries which are gone. */
  snapshot(): Snapshot;
}

/**
 * What a node lacks, as long as it answers: entries, or the next piece of the state. Returns the last message with
 * entries. `last`: that of the node before; if this one needs the same, it gets the same, which is put into bytes once.
 */
export function sendLacking<M extends Batch>(
  s: Logged,
  to: NodeId,
  peer: Peer,
  { term, end, make, snapshot }: Sending<M>,
  last?: M,
): M | undefined {
  if (peer.next <= s.base.index) {
    // Once more, if nobody said that it came.
    peer.snapshot ??= { ...snapshot(), at: 0 };
    s.out.send(to, nextPiece(peer.snapshot, term), 0);
    return last;
  }
  let sent = last;
  while (peer.next <= end && peer.flying < FLYING) {
    if (sent?.before.index !== peer.next - 1) sent = make(batchBehind(s, peer.next - 1, end));
    peer.next += sent.entries.length;
    peer.flying++;
    s.out.send(to, sent, 0);
  }
  return sent;
}

function batchBehind(s: Logged, index: number, end: number): Batch {
  const entries = between(s, index, Math.min(index + MOST, end));
  return { before: placeAt(s, index), entries };
}

/** The place that an empty message says the node should have. */
export function beforeNext(s: Logged, { next }: Peer): Place {
  return placeAt(s, Math.max(next - 1, s.base.index));
}

/** `ok`: the node holds what the leader does up to `index`. Else: it may from `index` on. */
export interface Answer {
  readonly ok: boolean;
  readonly index: number;
  readonly round: number;
}

/** Behind what each protocol begins its answers with. */
export function writeAnswer(w: Writer, { ok, index, round }: Answer): void {
  w.bool(ok);
  w.uint(index);
  w.uint(round);
}

export function onAnswer(peer: Peer, { ok, index, round }: Answer, toEntries: boolean): void {
  peer.round = Math.max(peer.round, round);
  if (toEntries) peer.flying = Math.max(0, peer.flying - 1);
  if (ok) {
    peer.match = Math.max(peer.match, index);
    peer.next = Math.max(peer.next, index + 1);
    if (peer.match === peer.next - 1) peer.flying = 0;
  } else if (index < peer.next)
    Object.assign(peer, { next: Math.max(index, peer.match + 1), flying: 0 });
}

/** A node that follows: from there on the leader shall send, so that it skips whole terms; undefined: it fits. */
export function whereItDiffers(s: Logged, before: Place): number | undefined {
  if (before.index < s.base.index) return undefined;
  const term = termAt(s, before.index);
  if (term === before.term) return undefined;
  if (term === undefined) return lastIndex(s) + 1;
  let index = before.index;
  while (index - 1 > s.commit && termAt(s, index - 1) === term) index--;
  return index;
}

/** Somebody's reads, which wait until a majority has said that this node leads still. */
interface Confirmation {
  readonly to: NodeId;
  readonly question: Question;
  readonly index: number;
  readonly round: number;
}

/** Messages to all by which a leader learns that it is one. */
export interface Rounds {
  round: number;
  /** Those that no majority has answered yet, and when they were sent. */
  rounds: (readonly [round: number, sentUs: number])[];
  confirmations: Confirmation[];
}

/**
 * Answers the reads for which a majority has confirmed that this node leads. Returns when the latest round was sent that
 * a majority answered just now, µs.
 * @param reached of numbers by node, the highest that a majority has reached
 */
export function answerConfirmed(
  s: Serving & Rounds & { readonly peers: ReadonlyMap<NodeId, Peer> },
  reached: (of: (id: NodeId) => number) => number,
): number | undefined {
  const { self } = s.config;
  if (s.leader !== self || s.rounds.length + s.confirmations.length === 0) return undefined;
  const round = reached((id) => (id === self ? s.round : (s.peers.get(id)?.round ?? 0)));
  const answered = s.rounds.findLastIndex(([number]) => number <= round);
  const [, sentUs] = s.rounds.splice(0, answered + 1).at(-1) ?? [];
  const sure = s.confirmations.filter((one) => one.round <= round);
  if (sure.length > 0) s.confirmations = s.confirmations.filter((one) => one.round > round);
  for (const { to, question, index } of sure) tell(s, to, question, index);
  return sentUs;
}

/** A node says how much is there. `done`: all of it, and entries go on from there; `next`: the next piece may go. */
export function onPieced(peer: Peer, m: Pieced): 'done' | 'next' | 'old' {
  const now = afterPiece(peer.snapshot, m);
  if (now !== 'done') return now;
  const { index } = m.place;
  Object.assign(peer, { match: Math.max(peer.match, index), next: index + 1, snapshot: null });
  return now;
}

/** A piece arrives. `install` takes the whole; false: these bytes are no state. */
export function onPiece<S extends Logged & { arriving: Arriving | null }>(
  s: S,
  from: NodeId,
  m: Piece,
  install: (s: S, place: Place, bytes: Uint8Array) => boolean,
): void {
  const { place, of, term } = m;
  const have = (at: number, after: number): void =>
    s.out.send(from, { kind: 'PIECED', term, place, at }, after);
  if (place.index <= s.commit) return have(of, 0);
  const { arriving, whole } = withPiece(s.arriving, m);
  s.arriving = arriving;
  if (whole === undefined) return have(arriving.at, 0);
  s.arriving = null;
  if (install(s, place, whole)) have(of, positionOf(s, place.index));
  else have(0, 0);
}
