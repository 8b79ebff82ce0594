/** The node that receives a request is responsible for it: it finds the owner, retransmits, and steals if necessary. */
import type { Key } from '../../../base/operation.ts';
import { type Input, resend } from '../machine.ts';
import { compareBallots, printBallot } from '../paxos/ballot.ts';
import { failure } from '../results.ts';
import type { Message } from './messages.ts';
import { flush, steal, submit } from './owner.ts';
import { type PendingKey, type Request, type WPaxosState, getRow, isOwner, send } from './state.ts';

/** The number of times that the backoff doubles. */
const MAX_DOUBLINGS = 4;

const INDETERMINATE = failure('UNKNOWN', 'the update was not committed in time, but may be later');
const EXPIRED = failure('EXPIRED', 'no quorum responded in time');

type RequestInput = Extract<Input<never, never>, { kind: 'request' }>;

export function onRequest(s: WPaxosState, { id, command, deadlineUs }: RequestInput): void {
  if (s.lost) return s.out.reply(id, failure('LOST', 'this replica lost its disk'), 0);
  const { key } = command;
  const pending = s.pending.get(key) ?? { requests: new Map(), preemptions: 0, backoffUntilUs: 0 };
  s.pending.set(key, pending);
  const unsent = { submittedTo: null, firstSentUs: 0, sentUs: 0 };
  pending.requests.set(++s.lastRequest, { clientId: id, command, deadlineUs, ...unsent });
  const owner = getRow(s, key).promised.id;
  const prefersStealing = s.config.mode === 'immediate' || s.suspects.includes(owner);
  if (prefersStealing && owner !== s.config.self && s.nowUs >= pending.backoffUntilUs)
    steal(s, key);
  advance(s, key);
}

/** Reacts to any change of a key: steps down if preempted, submits requests to a new owner, and proposes. */
export function advance(s: WPaxosState, key: Key): void {
  const pending = s.pending.get(key);
  const leadership = s.leading.get(key);
  if (pending === undefined && leadership === undefined) return;
  const row = getRow(s, key);
  const { promised } = row;
  if (leadership !== undefined && compareBallots(promised, leadership.ballot) > 0) {
    s.leading.delete(key);
    s.counters.preemptions++;
    if (s.out.quiet !== true) s.out.event({ type: 'preempted', key, ts: printBallot(promised) });
    if (pending !== undefined) backOff(s, pending);
  }
  if (promised.round > 0 && (promised.id !== s.config.self || isOwner(s, row))) {
    for (const [id, request] of pending?.requests ?? []) {
      if (request.submittedTo && compareBallots(request.submittedTo, promised) === 0) continue;
      request.submittedTo = promised;
      request.firstSentUs = s.nowUs;
      transmit(s, id, request, false);
    }
  } else if (!s.leading.has(key)) steal(s, key);
  flush(s, key);
}

/** WP-12: a preempted node forwards its requests to the winner, and does not steal again for a random time. */
function backOff(s: WPaxosState, pending: PendingKey): void {
  const minUs = s.config.timing.backoffUs * 2 ** Math.min(pending.preemptions++, MAX_DOUBLINGS);
  pending.backoffUntilUs = s.nowUs + minUs + (s.random?.below(minUs + 1) ?? 0);
}

function transmit(s: WPaxosState, id: number, request: Request, isRetry: boolean): void {
  const { command, submittedTo } = request;
  const { key } = command;
  const { self } = s.config;
  const [oldest = id] = s.pending.get(key)?.requests.keys() ?? [];
  const fields = { id, done: oldest - 1, command, isRetry };
  request.sentUs = s.nowUs;
  if (submittedTo === null || submittedTo.id === self)
    return submit(s, key, { origin: { id: self, inc: s.incarnation }, ...fields });
  s.counters.forwards++;
  const m = { kind: 'FORWARD', key, ...fields } as const;
  if (isRetry) resend(s.out, submittedTo.id, m, `FORWARD ${id}`, 0);
  else send(s, submittedTo.id, m);
}

export function onResult(s: WPaxosState, { key, inc, id, result }: Message<'RESULT'>): void {
  const pending = s.pending.get(key);
  const request = inc === s.incarnation ? pending?.requests.get(id) : undefined;
  if (pending === undefined || request === undefined) return;
  pending.preemptions = 0;
  removeRequest(s, key, id);
  // The command is durable on a quorum, so the response need not wait for the local disk.
  s.out.reply(request.clientId, result, 0);
}

/** Discards the request of a client that has disconnected. */
export function onDisconnect(s: WPaxosState, clientId: number): void {
  for (const [key, { requests }] of s.pending)
    for (const [id, request] of requests)
      if (request.clientId === clientId) return removeRequest(s, key, id);
}

function removeRequest(s: WPaxosState, key: Key, id: number): void {
  const { requests } = s.pending.get(key) as PendingKey;
  requests.delete(id);
  if (requests.size === 0) s.pending.delete(key);
}

/** WP-14: an update that was submitted to an owner is indeterminate, because a later owner may still recover it. */
export function expireRequests(s: WPaxosState): void {
  for (const [key, { requests }] of s.pending)
    for (const [id, { clientId, command, deadlineUs, submittedTo }] of requests) {
      if (s.nowUs < deadlineUs) continue;
      removeRequest(s, key, id);
      s.out.reply(clientId, submittedTo && command.f !== 'get' ? INDETERMINATE : EXPIRED, 0);
    }
}

/** Retransmits forwarded commands (WP-13), and steals the keys whose owner does not respond (WP-11). */
export function retryRequests(s: WPaxosState): void {
  const { self, timing } = s.config;
  for (const [key, { requests, backoffUntilUs }] of s.pending) {
    const owner = getRow(s, key).promised.id;
    if (owner === self) continue;
    const [oldest] = requests.values();
    const isOverdue = s.nowUs - (oldest as Request).firstSentUs >= timing.suspectUs;
    if (isOverdue && !s.suspects.includes(owner)) s.suspects.push(owner);
    if (s.suspects.includes(owner) && s.nowUs >= backoffUntilUs) steal(s, key);
    else
      for (const [id, request] of requests)
        if (s.nowUs - request.sentUs >= timing.retransmitUs) transmit(s, id, request, true);
  }
}
