/** Ensures that the order of each client's operations is not ignored in a history without invocation times. */
import { UserError } from '../../base/user-error.ts';
import type { History, HistoryEvent } from '../event.ts';
import { canonicalName } from './vocabulary.ts';
import { surveyEvents } from '../survey.ts';

/**
 * Returns whether the history has no invocation times and some client has several operations, whose order a check must
 * then respect.
 */
export function hasUntimedOrder(events: readonly HistoryEvent[]): boolean {
  const clients = new Set<number | string>();
  for (const { untimedClient } of events) {
    if (untimedClient === undefined) continue;
    if (clients.has(untimedClient)) return true;
    clients.add(untimedClient);
  }
  return false;
}

/**
 * Throws a `UserError` if reads would be checked as register operations, because the checkers for linearizability and
 * session guarantees take the order of a client's operations from real time and would ignore `untimedClient`.
 */
export function rejectUntimedRegisters({ events, header }: History, model?: string): void {
  const { names, hasRareField } = surveyEvents(events);
  if (!hasRareField) return;
  const isRegisterCheck =
    model === 'multi-register' ||
    (header.checks === undefined && [...names].some((f) => canonicalName(f) === 'read'));
  if (!isRegisterCheck || !hasUntimedOrder(events)) return;
  throw new UserError(
    "the history has no invocation times, so it can be checked only as transactions: other checks would ignore the order of each client's operations.",
    'Record when each operation starts and ends, or use only reads, writes and appends and omit --model.',
  );
}
