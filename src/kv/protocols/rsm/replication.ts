/** The leader's replication progress for each follower. */
import type { Writer } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import { getBatchBytes, takeBatch } from '../batching.ts';
import { type Config, resend, sendOnce } from '../machine.ts';
import { type ReadBatchId, type ClientFacingState, sendReadIndex } from './clients.ts';
import {
  type LogEntry,
  type ReplicatedLog,
  type LogPosition,
  type SnapshotState,
  RETAINED_ENTRIES,
  entriesBetween,
  lastIndex,
  positionAt,
  durableLsnFor,
  termAt,
} from './log.ts';
import {
  type IncomingSnapshot,
  type OutgoingSnapshot,
  type SnapshotChunk,
  type SnapshotChunkAck,
  type Snapshot,
  type SnapshotFormat,
  applyChunkAck,
  nextSnapshotChunk,
  addChunk,
  finishSnapshot,
} from './snapshots.ts';

/** The maximum number of unacknowledged append messages per follower. Entries that arrive meanwhile are batched. */
const MAX_IN_FLIGHT = 8;
/** The maximum number of entries in one message. */
const MAX_BATCH_ENTRIES = 1_000;

export interface Peer {
  /** The index of the next entry to send. */
  next: number;
  /** The highest index that is known to be durable on the follower and to match the leader's log. */
  match: number;
  /** The incarnation of the follower that acknowledged `match`. Only Raft needs it. */
  matchIncarnation?: number;
  /** The latest heartbeat round that the follower has acknowledged. */
  round: number;
  /** The time of the follower's last response, in µs. */
  heardUs: number;
  /** The time of the follower's last membership request, in µs. */
  requestedUs?: number;
  /** The number of unacknowledged append messages. */
  flying: number;
  /** The snapshot that is being sent to the follower because the entries that it needs were compacted. */
  snapshot: OutgoingSnapshot | null;
}

export function newPeer(next: number, nowUs: number): Peer {
  return { next, match: 0, round: 0, heardUs: nowUs, flying: 0, snapshot: null };
}

/** Adds a peer, keeping the map sorted by id so that equal states behave identically. */
export function addPeer<P extends Peer>(s: { peers: Map<NodeId, P> }, id: NodeId, peer: P): void {
  s.peers = new Map([...s.peers, [id, peer] as const].toSorted(([a], [b]) => a - b));
}

/**
 * Returns the election timeout, randomized up to twice its value to make split votes rare. A new cluster has no leader
 * to disrupt, so its nodes start elections early, one after another.
 */
export function electionTimeout(
  { config, random, incarnation }: ElectionState,
  isNewCluster: boolean,
): number {
  const { electionUs, heartbeatUs } = config.timing;
  if (isNewCluster && incarnation === 1)
    return (1 + config.members.indexOf(config.self)) * heartbeatUs;
  return electionUs + (random?.below(electionUs) ?? 0);
}

interface ElectionState {
  readonly config: Config<{ readonly electionUs: number; readonly heartbeatUs: number }>;
  readonly random: Random | null;
  readonly incarnation: number;
}

/**
 * Returns whether the leader has heard from a node within the election timeout. The leader itself always counts as
 * responsive.
 */
export function isResponsive({ config, peers, nowUs }: LeaderState, id: NodeId): boolean {
  const sinceResponseUs = nowUs - (peers.get(id)?.heardUs ?? -Infinity);
  return id === config.self || sinceResponseUs < (config.timing['electionUs'] as number);
}

export interface LeaderState {
  readonly config: Config;
  readonly peers: ReadonlyMap<NodeId, Peer>;
  readonly nowUs: number;
}

/**
 * Returns whether a follower of a large store is still catching up. A compaction would make it start over with another
 * snapshot, and under a steady load it might never finish.
 */
export function hasLaggingFollower(s: ReplicatedLog & LeaderState): boolean {
  if (!s.store.values.isLarge) return false;
  for (const [id, { match }] of s.peers)
    if (match + RETAINED_ENTRIES < s.commit && isResponsive(s, id)) return true;
  return false;
}

/** The entries that follow a log position. */
export interface Batch {
  readonly before: LogPosition;
  readonly entries: readonly LogEntry[];
}

/** The entries and the snapshot that a leader can send to a follower. */
interface ReplicationSource<M> {
  readonly term: number;
  /** The index of the last entry that may be sent. */
  readonly end: number;
  /**
   * The follower's `next` before its response. Earlier entries may still be in transit, because a heartbeat that overtakes
   * them is rejected as if they had been lost.
   */
  readonly sentBefore: number;
  make(batch: Batch): M;
  /** Builds a snapshot for a follower that needs compacted entries. */
  snapshot(): Snapshot;
}

/**
 * Sends a follower its missing entries, up to the in-flight limit, or the next snapshot chunk. Returns the last append
 * message. `last` is the message sent to the previous follower, which is reused if it starts at the right index, so
 * that it is encoded only once.
 */
export function sendMissing<M extends Batch>(
  s: ReplicatedLog,
  to: NodeId,
  peer: Peer,
  { term, end, sentBefore, make, snapshot }: ReplicationSource<M>,
  last?: M,
): M | undefined {
  if (peer.next <= s.base.index) {
    // An unacknowledged chunk is simply sent again.
    peer.snapshot ??= { ...snapshot(), at: 0 };
    const chunk = nextSnapshotChunk(peer.snapshot, term);
    sendOnce(s.out, to, chunk, `PIECE ${term} ${chunk.place.index} ${chunk.at}`);
    return last;
  }
  let lastMessage = last;
  while (peer.next <= end && peer.flying < MAX_IN_FLIGHT) {
    if (lastMessage?.before.index !== peer.next - 1)
      lastMessage = make(batchAfter(s, peer.next - 1, end));
    peer.next += lastMessage.entries.length;
    peer.flying++;
    if (peer.next > sentBefore) s.out.send(to, lastMessage, 0);
    else resend(s.out, to, lastMessage, `APPEND ${term} ${lastMessage.before.index}`, 0);
  }
  return lastMessage;
}

function batchAfter(s: ReplicatedLog, index: number, end: number): Batch {
  const missing = entriesBetween(s, index, Math.min(index + MAX_BATCH_ENTRIES, end));
  const maxBytes = s.config.bugs.has('unbounded-batch') ? Infinity : getBatchBytes(s.config);
  const entries = takeBatch(missing, maxBytes, ({ write }) => write?.command);
  return { before: positionAt(s, index), entries };
}

/** Returns the position that a heartbeat expects the follower's log to contain. */
export function precedingPosition(s: ReplicatedLog, { next }: Peer): LogPosition {
  return positionAt(s, Math.max(next - 1, s.base.index));
}

/** A follower's response. If `ok`, its log matches up to `index`; otherwise the leader should retry from `index`. */
export interface AppendResult {
  readonly ok: boolean;
  readonly index: number;
  readonly round: number;
}

/** Writes the fields that follow each protocol's own response header. */
export function writeAppendResult(w: Writer, { ok, index, round }: AppendResult): void {
  w.bool(ok);
  w.uint(index);
  w.uint(round);
}

export function onAppendResult(
  peer: Peer,
  { ok, index, round }: AppendResult,
  hadEntries: boolean,
): void {
  peer.round = Math.max(peer.round, round);
  if (hadEntries) peer.flying = Math.max(0, peer.flying - 1);
  if (ok) {
    peer.match = Math.max(peer.match, index);
    peer.next = Math.max(peer.next, index + 1);
    if (peer.match === peer.next - 1) peer.flying = 0;
  } else if (index < peer.next)
    Object.assign(peer, { next: Math.max(index, peer.match + 1), flying: 0 });
}

/**
 * Checks the follower's log against `before`. Returns undefined if it matches, or else the index from which the leader
 * should retry, skipping the whole conflicting term.
 */
export function findConflict(s: ReplicatedLog, before: LogPosition): number | undefined {
  if (before.index < s.base.index) return undefined;
  const term = termAt(s, before.index);
  if (term === before.term) return undefined;
  if (term === undefined) return lastIndex(s) + 1;
  let index = before.index;
  while (index - 1 > s.commit && termAt(s, index - 1) === term) index--;
  return index;
}

/** A batch of reads that waits for a majority to confirm that this node is still the leader. */
interface PendingConfirmation {
  readonly to: NodeId;
  readonly question: ReadBatchId;
  readonly index: number;
  readonly round: number;
}

/** The heartbeat rounds with which a leader confirms its leadership. */
export interface Rounds {
  round: number;
  /** The rounds that no majority has acknowledged yet, with their send times. */
  rounds: (readonly [round: number, sentUs: number])[];
  confirmations: PendingConfirmation[];
}

/**
 * Releases the reads whose round a majority has acknowledged. Returns the send time in µs of the latest newly
 * acknowledged round.
 * @param quorumValue Returns the highest value that a majority has reached, given the value of each node.
 */
export function releaseConfirmedReads(
  s: ClientFacingState & Rounds & { readonly peers: ReadonlyMap<NodeId, Peer> },
  quorumValue: (of: (id: NodeId) => number) => number,
): number | undefined {
  const { self } = s.config;
  if (s.leader !== self || s.rounds.length + s.confirmations.length === 0) return undefined;
  const round = quorumValue((id) => (id === self ? s.round : (s.peers.get(id)?.round ?? 0)));
  const acknowledgedIndex = s.rounds.findLastIndex(([number]) => number <= round);
  const [, sentUs] = s.rounds.splice(0, acknowledgedIndex + 1).at(-1) ?? [];
  const confirmedReads = s.confirmations.filter((pending) => pending.round <= round);
  if (confirmedReads.length > 0)
    s.confirmations = s.confirmations.filter((pending) => pending.round > round);
  for (const { to, question, index } of confirmedReads) sendReadIndex(s, to, question, index);
  return sentUs;
}

/**
 * Handles a snapshot chunk acknowledgement. Returns `done` if the follower has the whole snapshot, `next` if the next
 * chunk may be sent, and `old` for a stale acknowledgement.
 */
export function onChunkAck(peer: Peer, m: SnapshotChunkAck): 'done' | 'next' | 'old' {
  const progress = applyChunkAck(peer.snapshot, m);
  if (progress !== 'done') return progress;
  const { index } = m.place;
  Object.assign(peer, { match: Math.max(peer.match, index), next: index + 1, snapshot: null });
  return progress;
}

/** The state with which a follower receives snapshots. */
export interface SnapshotReceiver {
  arriving: IncomingSnapshot | null;
  /** The number of chunks that this incarnation has accepted. It is absent until the first one. */
  receivedChunks?: number;
}

/** Handles a snapshot chunk. `install` receives the complete snapshot if it is valid. */
export function receiveChunk<S extends ReplicatedLog & SnapshotReceiver>(
  s: S,
  from: NodeId,
  m: SnapshotChunk,
  format: SnapshotFormat,
  install: (s: S, position: LogPosition, state: SnapshotState) => void,
): void {
  const { place: position, of, term } = m;
  const acknowledge = (at: number, after: number): void =>
    s.out.send(from, { kind: 'PIECED', term, place: position, at }, after);
  // A committed entry may not be durable here yet, and the leader never resends what was acknowledged.
  if (position.index <= s.commit) return acknowledge(of, durableLsnFor(s, position.index));
  const previousAt = s.arriving?.at;
  const arriving = (s.arriving = addChunk(s.arriving, m, format));
  if (arriving.at > 0 && arriving.at !== previousAt) s.receivedChunks = (s.receivedChunks ?? 0) + 1;
  if (arriving.at < of) return acknowledge(arriving.at, 0);
  s.arriving = null;
  const state = finishSnapshot(arriving, format);
  if (state === undefined) return acknowledge(0, 0);
  install(s, position, state);
  acknowledge(of, durableLsnFor(s, position.index));
}
