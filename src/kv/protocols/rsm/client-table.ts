/**
 * Exactly-once commands, as in RIFL (Lee et al., SOSP 2015). A client opens a session and numbers its commands. The
 * table stores each result until the client acknowledges it or the session's lease expires, so that a retry returns the
 * stored result. It is part of the replicated state and changes only when a log entry is applied. The rule numbers
 * (RS-5 to RS-8) refer to docs/store/raft.md.
 */
import { Reader, Writer } from '../../../base/bytes.ts';
import { latin1Bytes } from '../../../base/encodings.ts';
import { copyBytes } from '../../../base/memory.ts';
import type { Bytes, Command, Result } from '../../../base/operation.ts';
import { type Codec, LATIN1, UINT, map, oneOf, struct } from '../../codec/codecs.ts';
import { readResult, writeResult } from '../../codec/command-codec.ts';
import { readWhole } from '../../codec/compound.ts';
import { BYTES } from '../message-codec.ts';
import { DONE, failure } from '../results.ts';

/** The maximum number of unacknowledged commands per session, which bounds the number of stored results. */
export const MAX_UNACKNOWLEDGED = 512;
/** The interval at which the leader advances the lease clock, in ms. It is also the shortest lease. */
export const LEASE_TICK_MS = 1_000;
/** The longest lease, in ms. */
export const MAX_LEASE_MS = 3_600_000;

/** Opens a session. The random `nonce` keeps its id distinct from those of a cluster that used the same addresses. */
interface OpenRequest {
  readonly kind: 'open';
  readonly nonce: string;
  readonly leaseMs: number;
}

/** Applies a command, unless it has been applied already. */
interface ApplyRequest {
  readonly kind: 'apply';
  readonly session: string;
  /** The one-based sequence number of the command, which is the same in every retry. */
  readonly sequence: number;
  /** The sequence number up to which the client no longer waits for any result. */
  readonly acknowledged: number;
  readonly command: Bytes;
}

/** Advances the lease clock by one tick, provided that it still reads `from`. */
interface TickRequest {
  readonly kind: 'tick';
  readonly from: number;
}

export type SessionRequest = OpenRequest | ApplyRequest | TickRequest;

interface ClientSession {
  readonly leaseTicks: number;
  /** The reading of the lease clock when the last command was received. */
  renewedAt: number;
  acknowledged: number;
  /** The encoded results of the commands above `acknowledged`, by sequence number. */
  readonly results: Map<number, Bytes>;
}

export interface ClientTable {
  /** The number of sessions opened so far. It is part of each id, so an expired session is never opened again. */
  opened: number;
  /** The lease clock, which counts the ticks in the log. */
  clock: number;
  readonly sessions: Map<string, ClientSession>;
}

/** Both rejections are indeterminate, because the table no longer knows whether an earlier attempt was applied. */
export const SESSION_EXPIRED_MESSAGE = 'the session has expired';
const SESSION_EXPIRED = failure('UNKNOWN', SESSION_EXPIRED_MESSAGE);
const RESULT_FREED = failure('UNKNOWN', 'the command has been acknowledged and its result freed');

export function newClientTable(): ClientTable {
  return { opened: 0, clock: 0, sessions: new Map() };
}

/**
 * Applies an encoded `SessionRequest`. `execute` applies a command to the state machine. Its result is returned as an
 * encoded value, so that a client can distinguish a command that failed from an attempt that failed.
 */
export function applySessionRequest(
  table: ClientTable,
  bytes: Bytes,
  execute: (command: Bytes) => Result,
): Result {
  const request = readWhole(new Reader(bytes), REQUEST.read);
  if (request === undefined) return failure('ERR', 'invalid session request');
  if (request.kind === 'open') return openSession(table, request);
  return request.kind === 'tick' ? tick(table, request) : applyOnce(table, request, execute);
}

/** RS-5: opens a session and returns its id. */
function openSession(table: ClientTable, { nonce, leaseMs }: OpenRequest): Result {
  const id = `${++table.opened}-${nonce}`;
  const leaseTicks = Math.ceil(leaseMs / LEASE_TICK_MS);
  const session = { leaseTicks, renewedAt: table.clock, acknowledged: 0, results: new Map() };
  table.sessions.set(id, session);
  return { type: 'value', value: latin1Bytes(id) };
}

/** RS-6, RS-7: returns the stored result of a command, and applies the command first if there is none. */
function applyOnce(
  table: ClientTable,
  { session: id, sequence, acknowledged, command }: ApplyRequest,
  execute: (command: Bytes) => Result,
): Result {
  const session = table.sessions.get(id);
  if (session === undefined) return SESSION_EXPIRED;
  session.renewedAt = table.clock;
  acknowledge(session, acknowledged);
  if (sequence <= session.acknowledged) return RESULT_FREED;
  if (sequence > session.acknowledged + MAX_UNACKNOWLEDGED)
    return failure('ERR', `a session allows at most ${MAX_UNACKNOWLEDGED} unacknowledged commands`);
  const value = session.results.get(sequence) ?? encode(RESULT, execute(command));
  session.results.set(sequence, value);
  return { type: 'value', value };
}

function acknowledge(session: ClientSession, upTo: number): void {
  // No result is stored beyond the window, however far the acknowledgement reaches.
  const last = Math.min(upTo, session.acknowledged + MAX_UNACKNOWLEDGED);
  for (let sequence = session.acknowledged + 1; sequence <= last; sequence++)
    session.results.delete(sequence);
  session.acknowledged = Math.max(session.acknowledged, upTo);
}

/** RS-8: advances the lease clock and removes the sessions whose leases have expired. */
function tick(table: ClientTable, { from }: TickRequest): Result {
  // The ticks that a leader proposes without a quorum may commit together later, and must count only once.
  if (from !== table.clock) return DONE;
  table.clock++;
  // The comparison is strict because the first tick may follow the renewal immediately.
  for (const [id, { renewedAt, leaseTicks }] of table.sessions)
    if (table.clock > renewedAt + leaseTicks) table.sessions.delete(id);
  return DONE;
}

/** Wraps a request in a command. Its key is unique, so that a connection pipelines the commands of one session. */
export function toSessionCommand(request: SessionRequest): Command {
  const key = request.kind === 'apply' ? `${request.session}/${request.sequence}` : request.kind;
  return { f: 'session', key, value: encode(REQUEST, request) };
}

/** Decodes the response to an `apply` request. Returns undefined if the bytes are invalid. */
export function decodeStoredResult(bytes: Bytes): Result | undefined {
  return readWhole(new Reader(bytes), RESULT.read);
}

function encode<T>(codec: Codec<T>, value: T): Bytes {
  const w = new Writer(64);
  codec.write(w, value);
  return copyBytes(w.view());
}

const RESULT: Codec<Result> = { write: writeResult, read: readResult };

/** The kinds are persisted by index, so new ones must be appended. */
const KIND = oneOf('open', 'apply', 'tick');
const FIELDS = {
  open: struct<Omit<OpenRequest, 'kind'>>({ nonce: LATIN1, leaseMs: UINT }),
  apply: struct<Omit<ApplyRequest, 'kind'>>({
    session: LATIN1,
    sequence: UINT,
    acknowledged: UINT,
    command: BYTES,
  }),
  tick: struct<Omit<TickRequest, 'kind'>>({ from: UINT }),
};

const REQUEST: Codec<SessionRequest> = {
  write(w, request) {
    KIND.write(w, request.kind);
    FIELDS[request.kind].write(w, request as never);
  },
  read(r) {
    const kind = KIND.read(r);
    return { kind, ...FIELDS[kind].read(r) } as SessionRequest;
  },
};

export const CLIENT_TABLE = struct<ClientTable>({
  opened: UINT,
  clock: UINT,
  sessions: map(
    LATIN1,
    struct<ClientSession>({
      leaseTicks: UINT,
      renewedAt: UINT,
      acknowledged: UINT,
      results: map(UINT, BYTES),
    }),
  ),
});
