/**
 * What the entries of a log make: keys with their values, and of each node what was carried out for it. A command
 * that stands in the log twice is carried out once. Every replica makes the same of the same log. The rules
 * (RS-2, RS-4) are those of docs/internals/raft.md.
 */
import type { Reader, Writer } from '../../../base/bytes.ts';
import { readCommand, writeCommand } from '../../codec/command-codec.ts';
import { type Form, LATIN1, UINT, list, map, struct } from '../../codec/forms.ts';
import type { Bytes, Command, Key, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import { evaluate } from '../evaluate.ts';
import type { ByteMachine, Config } from '../machine.ts';
import { BYTES } from '../message-codec.ts';
import { DONE, failure } from '../results.ts';

/** Longest value that an append may make. */
const MAX_VALUE_BYTES = 64 * 1024 * 1024;

/** A command as an entry carries it. */
export interface Write {
  /** Who was asked, in which life: that is the session. */
  readonly origin: NodeRef;
  /** Number of the request, unlike any other of that life. */
  readonly id: number;
  /** Everything up to here is over for the origin: nobody waits for it. */
  readonly done: number;
  readonly command: Command;
}

/** What was carried out for one life of a node. */
interface Session {
  inc: number;
  done: number;
  /** Numbers above `done`, ascending. */
  carriedOut: number[];
}

export interface Store {
  readonly values: Map<Key, Bytes>;
  readonly sessions: Map<NodeId, Session>;
  /** State of a machine of somebody's own, until that takes it over; null: there is none. */
  readonly state: Bytes | null;
}

export function newStore(): Store {
  return { values: new Map(), sessions: new Map(), state: null };
}

/** The answer; undefined: it was carried out before, or belongs to a life that is over (RS-2, RS-4). */
export function apply(
  { values, sessions }: Store,
  { origin, id, done, command }: Write,
  { bugs, machine }: Pick<Config, 'bugs' | 'machine'>,
): Result | undefined {
  let session = sessions.get(origin.id);
  if (session !== undefined && isOver(session, origin.inc, id) && !bugs.has('repeat-applied'))
    return undefined;
  if (session?.inc !== origin.inc) {
    session = { inc: origin.inc, done: 0, carriedOut: [] };
    sessions.set(origin.id, session);
  }
  note(session, id, done);
  if (machine !== undefined) return applied(machine, command);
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

/** This number is carried out, and everything up to `done` is over. */
function note(session: Session, id: number, done: number): void {
  const { carriedOut } = session;
  if (done > session.done) session.done = done;
  // Most come one after the other, and nothing has to be remembered of them.
  if (id === session.done + 1) session.done = id;
  if (carriedOut.length > 0) forgetOver(session);
  if (id <= session.done) return;
  let at = carriedOut.length;
  while (at > 0 && (carriedOut[at - 1] as number) > id) at--;
  carriedOut.splice(at, 0, id);
}

function forgetOver(session: Session): void {
  const { carriedOut } = session;
  let over = 0;
  while (over < carriedOut.length && (carriedOut[over] as number) <= session.done + 1)
    session.done = Math.max(session.done, carriedOut[over++] as number);
  carriedOut.splice(0, over);
}

/** A command of somebody's own comes as the value of a `getset`, and its answer as the old value. */
function applied(machine: ByteMachine, command: Command): Result {
  if (command.f !== 'getset') return failure('ERR', `this replica serves no "${command.f}"`);
  return answerOf(() => machine.apply(command.value));
}

/** The answer of somebody's machine. What it throws, it throws everywhere. */
export function answerOf(ask: () => Bytes): Result {
  try {
    return { type: 'value', value: ask() };
  } catch (thrown) {
    return failure('ERR', String((thrown as Error | undefined)?.message ?? thrown));
  }
}

export function isSame(a: Write | undefined, b: Write): boolean {
  return a?.id === b.id && a.origin.id === b.origin.id && a.origin.inc === b.origin.inc;
}

/** It was, or never will be. */
export function isCarriedOut(
  { sessions }: Pick<Store, 'sessions'>,
  { origin, id }: Pick<Write, 'origin' | 'id'>,
): boolean {
  const known = sessions.get(origin.id);
  return known !== undefined && isOver(known, origin.inc, id);
}

function isOver({ inc, done, carriedOut }: Session, life: number, id: number): boolean {
  return life < inc || (life === inc && (id <= done || carriedOut.includes(id)));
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
  return { ...STORE.read(r), state: r.maybeKept() };
}

export const WRITE: Form<Write> = {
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
