/**
 * Limits proofs to the orders that a history records. Without times or clients, the checker has no real-time or process
 * edges, so a commit order that it finds may contradict the order in which the transactions actually ran.
 */
import type { Txns } from '../../history/columnar/txns.ts';
import type { Consistency } from '../verdict.ts';
import { LEVELS, type Level } from './levels.ts';
import { implies, requiredExtensions } from './models.ts';

/**
 * Explains why the history does not record an order that the model constrains, or returns undefined if it does.
 * `proved` is the level that has been proved, whose real-time order implies the order of every client.
 */
export function explainMissingOrder(
  { untimed, hasUnknownClients }: Txns,
  model: string,
  proved?: Level,
): string | undefined {
  const { session, realtime } = requiredExtensions([model]);
  if (realtime && untimed === true)
    return 'the history has no invocation times, so the real-time order is unknown';
  if (session && hasUnknownClients === true && proved?.order !== 'realtime')
    return 'the history does not record the client and the session order of every transaction';
  return undefined;
}

/** Returns the strongest level that a proof of `level` establishes, given the orders that the history records. */
export function recordedLevel(txns: Txns, level: Level): Level | undefined {
  return LEVELS.find(
    ({ model, rule }) =>
      rule === level.rule &&
      implies(level.model, model) &&
      explainMissingOrder(txns, model) === undefined,
  );
}

/** Records whether the history has times, so that the report of its anomalies claims nothing about real time. */
export function markUntimed({ untimed }: Txns, consistency: Consistency): Consistency {
  return untimed === true ? { ...consistency, untimed } : consistency;
}
