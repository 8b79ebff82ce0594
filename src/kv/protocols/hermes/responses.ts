/** Responses to clients, at most one per request, and the events that describe them. */
import { DEFINITE } from '../../../base/outcomes.ts';
import type { Result } from '../../../base/operation.ts';
import { unavailableErrorFor } from '../in-view.ts';
import type { ProtocolEvent } from '../machine.ts';
import { type CompactResult, DONE, expandResult } from '../results.ts';
import { type Core, type KeyRecord, type Request, stateName } from './state.ts';
import { type Ts, formatTs } from './timestamp.ts';

/** Emits an event about a key. It does nothing if events are disabled. */
export function emitEvent(
  s: Core,
  type: string,
  rec: KeyRecord,
  ts: Ts = rec.ts,
  op?: number,
  detail?: unknown,
): void {
  if (s.out.quiet === true) return;
  const event: MutableEvent = {
    type,
    key: rec.key,
    ts: formatTs(ts),
    state: stateName(rec),
  };
  if (op !== undefined) event.op = op;
  if (detail !== undefined) event.detail = detail;
  s.out.event(event);
}

type MutableEvent = { -readonly [K in keyof ProtocolEvent]: ProtocolEvent[K] };

/** Responds to a request unless it has already completed. */
export function respond(s: Core, request: Request, result: CompactResult): void {
  if (request.phase === 'done') return;
  s.open.complete(request);
  if (typeof result !== 'number' || s.out.replyBorrowed === undefined)
    return reply(s, request.id, expandResult(result));
  emitReply(s, request.id, DONE);
  s.out.replyBorrowed(request.id, result);
}

/**
 * Sends a response by request id. Requests that complete immediately use this directly, because they are never added to
 * the pending list.
 */
export function reply(s: Core, id: number, result: Result): void {
  emitReply(s, id, result);
  s.out.reply(id, result, 0);
}

function emitReply(s: Core, id: number, result: Result): void {
  if (s.out.quiet !== true) s.out.event({ type: 'reply', op: id, detail: toReplyDetail(result) });
}

/** Returns the error for a request that this node cannot serve. */
export function unavailableError(s: Core): Result {
  return unavailableErrorFor(s, s.installed);
}

/** Completes a read with the current value. */
export function respondToRead(s: Core, rec: KeyRecord, id: number): void {
  emitRead(s, rec, id);
  if (s.out.replyBorrowed === undefined) return reply(s, id, { type: 'value', value: rec.value });
  emitReply(s, id, DONE);
  s.out.replyBorrowed(id, rec.borrowValue());
}

/** Records that a request read the current or a superseded version, which also applies to updates that wrote nothing. */
export function emitRead(s: Core, rec: KeyRecord, id: number, supersededTs?: Ts): void {
  if (s.out.quiet === true) return;
  const type = supersededTs === undefined ? 'read' : 'read-superseded';
  emitEvent(s, type, rec, supersededTs ?? rec.ts, id, { leaseLeftUs: s.leaseUntilUs - s.nowUs });
}

/** The outcome of a request, as recorded for the invariant checks. */
export type ReplyDetail = { readonly outcome: 'ok' | 'fail' | 'info' };

function toReplyDetail(result: Result): ReplyDetail {
  if (result.type === 'mismatch') return { outcome: 'fail' };
  if (result.type !== 'error') return { outcome: 'ok' };
  return { outcome: DEFINITE.has(result.code) ? 'fail' : 'info' };
}
