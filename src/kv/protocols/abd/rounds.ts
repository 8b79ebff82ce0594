/** The way of a request: a question to a majority, then, if need be, an order to a majority. */
import type { Command, NodeId, Result } from '../../../base/operation.ts';
import type { Input } from '../machine.ts';
import { DONE, failure } from '../results.ts';
import type { Get, Has, Held, Ok, Set } from './messages.ts';
import { type AbdState, type Round, type Version, majorityOf, versionOf } from './state.ts';
import { hold, placeOf } from './store.ts';
import { type Ts, NEVER, compareTs, printTs } from './timestamp.ts';

/** The one timer: it sends again (AB-9), and looks at deadlines (AB-10). */
const TICK = 'tick';

type Request = Extract<Input<never, never>, { kind: 'request' }>;

export function request(s: AbdState, { id, command, deadlineUs }: Request): void {
  if (s.lost) return s.out.reply(id, failure('LOST', 'this replica lost its disk'), 0);
  if (command.f !== 'get' && command.f !== 'set') return s.out.reply(id, refusal(command), 0);
  const round: Round = {
    id,
    key: command.key,
    ...(command.f === 'set' && { write: { value: command.value } }),
    deadlineUs,
    step: 'get',
    heard: [],
    newest: { ts: NEVER, value: null },
    agreed: true,
    sentUs: s.nowUs,
  };
  s.rounds.set(id, round);
  if (s.rounds.size === 1) armTick(s);
  const own = versionOf(s, round.key);
  if (round.write !== undefined && s.config.bugs.has('blind-timestamp'))
    return write(s, round, own.ts);
  send(s, round);
  answerMyself(s, round, own);
}

function refusal({ f }: Command): Result {
  return failure(
    'ERR',
    `abd reads and writes; "${f}" needs an order of all updates, which it has not`,
  );
}

/** To all who have not answered in this step. */
function send({ config, incarnation: life, out }: AbdState, round: Round): void {
  const { id, key, newest, heard } = round;
  const message: Get | Set =
    round.step === 'get'
      ? { kind: 'GET', life, id, key, brief: round.write !== undefined }
      : { kind: 'SET', life, id, key, ...newest };
  for (const to of config.members)
    if (to !== config.self && !heard.includes(to)) out.send(to, message, 0);
}

/** The node's own answer counts once it is on disk, like any other. */
function answerMyself(s: AbdState, round: Round, own: Version): void {
  if (placeOf(s, own) > s.durable) round.own = own;
  else if (round.step === 'get') hearHas(s, round, s.config.self, own);
  else hearOk(s, round, s.config.self);
}

/** The log is on disk up to there. */
export function written(s: AbdState, lsn: number): void {
  s.durable = lsn;
  for (const round of s.rounds.values()) {
    const { own } = round;
    if (own === undefined || own.lsn > lsn) continue;
    delete round.own;
    answerMyself(s, round, own);
  }
}

export function answered(s: AbdState, from: NodeId, m: Has | Ok): void {
  const round = m.life === s.incarnation ? s.rounds.get(m.id) : undefined;
  if (m.kind === 'HAS' && round?.step === 'get') hearHas(s, round, from, m);
  else if (m.kind === 'OK' && round?.step === 'set') hearOk(s, round, from);
}

function hearHas(s: AbdState, round: Round, from: NodeId, { ts, value }: Held): void {
  if (round.heard.includes(from)) return;
  const order = compareTs(ts, round.newest.ts);
  round.agreed &&= round.heard.length === 0 || order === 0;
  if (order > 0) round.newest = { ts, value };
  round.heard.push(from);
  if (round.heard.length < majorityOf(s)) return;
  if (round.write !== undefined) return write(s, round, round.newest.ts);
  // AB-7: a majority holds it already.
  if (round.agreed || s.config.bugs.has('no-write-back')) return done(s, round);
  s.writeBacks++;
  spread(s, round);
}

/** AB-3: above everything that a majority knows of. */
function write(s: AbdState, round: Round, highest: Ts): void {
  const { config, incarnation } = s;
  const { bugs } = config;
  const plain = bugs.has('no-writer');
  const ts = {
    v: highest.v + 1,
    node: plain ? 0 : config.self,
    life: plain || bugs.has('no-number') ? 0 : incarnation,
    nth: plain || bugs.has('no-number') ? 0 : ++s.made,
  };
  round.newest = { ts, value: round.write?.value ?? null };
  spread(s, round);
}

/** A majority shall hold the newest value, or a newer one (AB-4, AB-8). */
function spread(s: AbdState, round: Round): void {
  Object.assign(round, { step: 'set', heard: [], sentUs: s.nowUs });
  delete round.own;
  send(s, round);
  answerMyself(s, round, hold(s, round.key, round.newest));
}

function hearOk(s: AbdState, round: Round, from: NodeId): void {
  if (round.heard.includes(from)) return;
  round.heard.push(from);
  if (round.heard.length >= majorityOf(s)) done(s, round);
}

function done({ rounds, out }: AbdState, { id, key, write: blind, newest }: Round): void {
  rounds.delete(id);
  if (out.quiet !== true)
    out.event({ type: 'done', key, ts: printTs(newest.ts), op: id, detail: newest.ts });
  // What it tells is on the disks of a majority: nothing to wait for.
  out.reply(id, blind ? DONE : { type: 'value', value: newest.value }, 0);
}

/** Time passed: who is silent is told again, and nobody waits longer than he wants to. */
export function tick(s: AbdState): void {
  const { config, nowUs } = s;
  for (const round of s.rounds.values()) {
    if (nowUs >= round.deadlineUs) giveUp(s, round);
    else if (nowUs - round.sentUs >= (config.timing['retransmitUs'] as number)) {
      s.resends++;
      round.sentUs = nowUs;
      send(s, round);
    }
  }
  if (s.rounds.size > 0) armTick(s);
}

/** AB-10: an order may take effect long after, since whoever reads the value tells others. */
function giveUp({ rounds, out }: AbdState, { id, write: blind, step }: Round): void {
  rounds.delete(id);
  const ordered = blind !== undefined && step === 'set';
  const code = ordered ? 'UNKNOWN' : 'EXPIRED';
  out.reply(id, failure(code, 'no majority answered in time'), 0);
}

function armTick({ config, rounds, nowUs, out }: AbdState): void {
  const nextUs = Math.min(...[...rounds.values()].map(({ deadlineUs }) => deadlineUs - nowUs));
  out.setTimer(TICK, Math.max(1, Math.min(config.timing['retransmitUs'] as number, nextUs)));
}
