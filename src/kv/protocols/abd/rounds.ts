/** The two phases of an operation: query a majority, then propagate the value to a majority if necessary. */
import type { Command, NodeId, Result } from '../../../base/operation.ts';
import { type Input, resend } from '../machine.ts';
import { DONE, failure } from '../results.ts';
import type { Get, Has, TimestampedValue, Ok, Set } from './messages.ts';
import { type AbdState, type Round, type Version, quorumSize, getVersion } from './state.ts';
import { storeIfNewer, requiredLsn } from './store.ts';
import { type Ts, INITIAL_TS, compareTs, formatTs } from './timestamp.ts';

/** The name of ABD's only timer, which drives retransmission (AB-9) and enforces deadlines (AB-10). */
export const TICK = 'tick';

type Request = Extract<Input<never, never>, { kind: 'request' }>;

export function onRequest(s: AbdState, { id, command, deadlineUs }: Request): void {
  if (s.lost) return s.out.reply(id, failure('LOST', 'this replica lost its disk'), 0);
  if (command.f !== 'get' && command.f !== 'set')
    return s.out.reply(id, rejectUnsupported(command), 0);
  const round = startRound(s, {
    id,
    key: command.key,
    ...(command.f === 'set' && { write: { value: command.value } }),
    deadlineUs,
  });
  const local = getVersion(s, round.key);
  if (round.write !== undefined && s.config.bugs.has('blind-timestamp'))
    return write(s, round, local.ts);
  if (isRepairing(s, round)) round.newest = { ts: local.ts, value: local.value };
  send(s, round);
  if (isRepairing(s, round)) respondLast(s, round);
  else respondLocally(s, round, local);
}

/** Propagates a version that was chosen elsewhere to a majority, and then responds to the request with `result`. */
export function propagateResult(
  s: AbdState,
  request: Pick<Round, 'id' | 'key' | 'deadlineUs'> & { readonly result: Result },
  version: TimestampedValue,
): void {
  const round = startRound(s, request);
  round.newest = version;
  propagate(s, round);
}

function startRound(
  s: AbdState,
  request: Pick<Round, 'id' | 'key' | 'write' | 'result' | 'deadlineUs'>,
): Round {
  const round: Round = {
    ...request,
    step: 'get',
    heard: [],
    newest: { ts: INITIAL_TS, value: null },
    agreed: true,
    sentUs: s.nowUs,
  };
  s.rounds.set(round.id, round);
  if (s.rounds.size === 1) armTick(s);
  return round;
}

/** Returns whether this is a round of Gryff that passes on an existing version instead of writing a new one. */
function isRepairing({ inGryff }: AbdState, { write: pendingWrite }: Round): boolean {
  return inGryff === true && pendingWrite === undefined;
}

/**
 * GR-3: the coordinator of a repairing read completes the quorum. It stores the newest version that the others reported,
 * so it never disagrees with them.
 */
function respondLast(s: AbdState, round: Round): void {
  if (round.heard.length !== quorumSize(s) - 1) return;
  const { lsn } = s.config.bugs.has('reader-stores-nothing')
    ? { lsn: 0 }
    : storeIfNewer(s, round.key, round.newest);
  respondLocally(s, round, { ...round.newest, lsn });
}

function rejectUnsupported({ f }: Command): Result {
  return failure(
    'ERR',
    `abd reads and writes; "${f}" needs an order of all updates, which it has not`,
  );
}

/** Sends the message of the current phase to every replica that has not responded. */
function send(s: AbdState, round: Round, isRetry = false): void {
  const { config, incarnation: life, out } = s;
  const known = isRepairing(s, round) && { known: round.newest };
  const { id, key, newest, heard } = round;
  const message: Get | Set =
    round.step === 'get'
      ? { kind: 'GET', life, id, key, brief: round.write !== undefined, ...known }
      : { kind: 'SET', life, id, key, ...newest };
  // GR-9: a version may be the result of a commit that only this node knows of, and that it could still lose.
  const after = known && !config.bugs.has('result-before-commit') ? undefined : 0;
  for (const to of config.members) {
    if (to === config.self || heard.includes(to)) continue;
    if (isRetry) resend(out, to, message, `${message.kind} ${id}`, after);
    else out.send(to, message, after);
  }
}

/** Counts the local replica's response, which like any other must wait until the version is durable. */
function respondLocally(s: AbdState, round: Round, local: Version): void {
  if (requiredLsn(s, local) > s.durable) round.own = local;
  else if (round.step === 'get') onHas(s, round, s.config.self, local);
  else onOk(s, round, s.config.self);
}

/** Handles the notification that the log is durable up to `lsn`. */
export function onDurable(s: AbdState, lsn: number): void {
  s.durable = lsn;
  for (const round of s.rounds.values()) {
    const { own: local } = round;
    if (local === undefined || local.lsn > lsn) continue;
    delete round.own;
    respondLocally(s, round, local);
  }
}

export function onResponse(s: AbdState, from: NodeId, m: Has | Ok): void {
  const round = m.life === s.incarnation ? s.rounds.get(m.id) : undefined;
  if (m.kind === 'HAS' && round?.step === 'get') onHas(s, round, from, m);
  else if (m.kind === 'OK' && round?.step === 'set') onOk(s, round, from);
}

function onHas(s: AbdState, round: Round, from: NodeId, { ts, value }: TimestampedValue): void {
  if (round.heard.includes(from)) return;
  const order = compareTs(ts, round.newest.ts);
  // A repairing read that waits only for its own disk has no use for another version.
  if (order !== 0 && round.own !== undefined && isRepairing(s, round)) return;
  round.agreed &&= round.heard.length === 0 || order === 0;
  if (order > 0) round.newest = { ts, value };
  round.heard.push(from);
  if (round.heard.length < quorumSize(s))
    return isRepairing(s, round) ? respondLast(s, round) : undefined;
  if (round.write !== undefined) return write(s, round, round.newest.ts);
  // AB-7: the write-back is unnecessary if a majority already stores this version.
  if (round.agreed || s.config.bugs.has('no-write-back')) return complete(s, round);
  s.writeBacks++;
  propagate(s, round);
}

/** AB-3: a write chooses a timestamp higher than any that the majority reported. */
function write(s: AbdState, round: Round, highest: Ts): void {
  const { config, incarnation } = s;
  const { bugs } = config;
  const omitsWriter = bugs.has('no-writer');
  const ts = {
    v: highest.v + 1,
    node: omitsWriter ? 0 : config.self,
    life: omitsWriter || bugs.has('no-number') ? 0 : incarnation,
    nth: omitsWriter || bugs.has('no-number') ? 0 : ++s.made,
  };
  round.newest = { ts, value: round.write?.value ?? null };
  propagate(s, round);
}

/** Starts the propagation phase, after which a majority stores this version or a newer one (AB-4, AB-8). */
function propagate(s: AbdState, round: Round): void {
  Object.assign(round, { step: 'set', heard: [], sentUs: s.nowUs });
  delete round.own;
  send(s, round);
  respondLocally(s, round, storeIfNewer(s, round.key, round.newest));
}

function onOk(s: AbdState, round: Round, from: NodeId): void {
  if (round.heard.includes(from)) return;
  round.heard.push(from);
  if (round.heard.length >= quorumSize(s)) complete(s, round);
}

function complete(
  { rounds, out }: AbdState,
  { id, key, write: pendingWrite, newest, result }: Round,
): void {
  rounds.delete(id);
  if (out.quiet !== true)
    out.event({ type: 'done', key, ts: formatTs(newest.ts), op: id, detail: newest.ts });
  // The version is durable on a majority, so the response need not wait for the local disk.
  out.reply(id, result ?? (pendingWrite ? DONE : { type: 'value', value: newest.value }), 0);
}

/** Retransmits to replicas that have not responded, and fails operations whose deadline has passed. */
export function onTick(s: AbdState): void {
  const { config, nowUs } = s;
  for (const round of s.rounds.values()) {
    if (nowUs >= round.deadlineUs) expire(s, round);
    else if (nowUs - round.sentUs >= (config.timing['retransmitUs'] as number)) {
      s.resends++;
      round.sentUs = nowUs;
      send(s, round, true);
    }
  }
  if (s.rounds.size > 0) armTick(s);
}

/** AB-10: a write in the propagation phase is indeterminate, because a later read may still write it back. */
function expire({ rounds, out }: AbdState, { id, write: pendingWrite, result, step }: Round): void {
  rounds.delete(id);
  const isPropagating = (pendingWrite !== undefined || result !== undefined) && step === 'set';
  const code = isPropagating ? 'UNKNOWN' : 'EXPIRED';
  out.reply(id, failure(code, 'no majority answered in time'), 0);
}

function armTick({ config, rounds, nowUs, out }: AbdState): void {
  const nextUs = Math.min(...[...rounds.values()].map(({ deadlineUs }) => deadlineUs - nowUs));
  out.setTimer(TICK, Math.max(1, Math.min(config.timing['retransmitUs'] as number, nextUs)));
}
