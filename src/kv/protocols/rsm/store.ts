/**
 * The replicated state machine: the key-value store, and a session per node that records its applied updates. A command
 * that appears twice in the log is applied once, and the same log yields the same state on every replica. The rule
 * numbers (RS-2, RS-4) refer to docs/internals/raft.md.
 */
import type { Reader, Writer } from '../../../base/bytes.ts';
import { readCommand, writeCommand } from '../../codec/command-codec.ts';
import { type Codec, LATIN1, UINT, list, map, struct } from '../../codec/codecs.ts';
import type { Bytes, Command, Key, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import { evaluate } from '../evaluate.ts';
import type { ByteMachine, Config } from '../machine.ts';
import { BYTES } from '../message-codec.ts';
import { DONE, failure } from '../results.ts';

/** The maximum length of a value that an append may produce. */
const MAX_VALUE_BYTES = 64 * 1024 * 1024;

/** A client command as stored in a log entry. */
export interface Write {
  /** The incarnation that received the request, which identifies the session. */
  readonly origin: NodeRef;
  /** The sequence number of the request, unique within that incarnation. */
  readonly id: number;
  /** The origin no longer waits for any request up to this number. */
  readonly done: number;
  readonly command: Command;
}

/** The deduplication state of one incarnation. */
interface Session {
  inc: number;
  done: number;
  /** The applied sequence numbers above `done`, in ascending order. */
  carriedOut: number[];
}

export interface Store {
  readonly values: Map<Key, Bytes>;
  readonly sessions: Map<NodeId, Session>;
  /** The snapshot of a custom state machine until it has been restored, and otherwise null. */
  readonly state: Bytes | null;
}

export function newStore(): Store {
  return { values: new Map(), sessions: new Map(), state: null };
}

/**
 * Applies a write and returns its result. Returns undefined for a duplicate or a write from an earlier incarnation
 * (RS-2, RS-4).
 */
export function applyWrite(
  { values, sessions }: Store,
  { origin, id, done, command }: Write,
  { bugs, machine }: Pick<Config, 'bugs' | 'machine'>,
): Result | undefined {
  let session = sessions.get(origin.id);
  if (session !== undefined && isFinished(session, origin.inc, id) && !bugs.has('repeat-applied'))
    return undefined;
  if (session?.inc !== origin.inc) {
    session = { inc: origin.inc, done: 0, carriedOut: [] };
    sessions.set(origin.id, session);
  }
  recordApplied(session, id, done);
  if (machine !== undefined) return applyCustom(machine, command);
  if (command.f === 'set') {
    values.set(command.key, command.value);
    return DONE;
  }
  const value = values.get(command.key) ?? null;
  if (command.f === 'get') return { type: 'value', value };
  const { next, result } = evaluate(command, value, MAX_VALUE_BYTES);
  if (next === null) values.delete(command.key);
  else if (next !== undefined) values.set(command.key, next);
  return result;
}

/** Records that `id` has been applied and that all requests up to `done` are finished. */
function recordApplied(session: Session, id: number, done: number): void {
  const { carriedOut } = session;
  if (done > session.done) session.done = done;
  // Most requests arrive in sequence, so they need no individual record.
  if (id === session.done + 1) session.done = id;
  if (carriedOut.length > 0) pruneSession(session);
  if (id <= session.done) return;
  let at = carriedOut.length;
  while (at > 0 && (carriedOut[at - 1] as number) > id) at--;
  carriedOut.splice(at, 0, id);
}

function pruneSession(session: Session): void {
  const { carriedOut } = session;
  let finished = 0;
  while (finished < carriedOut.length && (carriedOut[finished] as number) <= session.done + 1)
    session.done = Math.max(session.done, carriedOut[finished++] as number);
  carriedOut.splice(0, finished);
}

/** A custom state machine's command is passed as the value of a `getset`, and its result as the old value. */
function applyCustom(machine: ByteMachine, command: Command): Result {
  if (command.f !== 'getset') return failure('ERR', `this replica serves no "${command.f}"`);
  return callMachine(() => machine.apply(command.value));
}

/** Calls a custom state machine. An exception becomes an error result, which is the same on every replica. */
export function callMachine(call: () => Bytes): Result {
  try {
    return { type: 'value', value: call() };
  } catch (thrown) {
    return failure('ERR', String((thrown as Error | undefined)?.message ?? thrown));
  }
}

export function isSameWrite(a: Write | undefined, b: Write): boolean {
  return a?.id === b.id && a.origin.id === b.origin.id && a.origin.inc === b.origin.inc;
}

/** Reports whether the write has been applied or can no longer be. */
export function isApplied(
  { sessions }: Pick<Store, 'sessions'>,
  { origin, id }: Pick<Write, 'origin' | 'id'>,
): boolean {
  const known = sessions.get(origin.id);
  return known !== undefined && isFinished(known, origin.inc, id);
}

function isFinished({ inc, done, carriedOut }: Session, incarnation: number, id: number): boolean {
  return incarnation < inc || (incarnation === inc && (id <= done || carriedOut.includes(id)));
}

const STORE = struct<Pick<Store, 'values' | 'sessions'>>({
  values: map(LATIN1, BYTES),
  sessions: map(UINT, struct<Session>({ inc: UINT, done: UINT, carriedOut: list(UINT) })),
});

export function writeStore(w: Writer, store: Store, machine?: ByteMachine): void {
  STORE.write(w, store);
  w.maybeBytes(machine?.snapshot() ?? null);
}

export function readStore(r: Reader): Store {
  return { ...STORE.read(r), state: r.maybeCopiedBytes() };
}

export const WRITE: Codec<Write> = {
  write(w, { origin, id, done, command }) {
    w.uint(origin.id);
    w.uint(origin.inc);
    w.uint(id);
    w.uint(done);
    writeCommand(w, command);
  },
  read(r) {
    const origin = { id: r.uint(), inc: r.uint() };
    return { origin, id: r.uint(), done: r.uint(), command: readCommand(r) };
  },
};
