/** The size limits of simulated links. They are far below the real ones, so that small values reach them. */
import type { LinkLimits } from '../../runner/plan/sim-conditions.ts';
import { BATCH_BYTES } from '../protocols/batching.ts';
import type { Config } from '../protocols/machine.ts';

/** The limits in a plan are meant for values up to this size. */
const SMALL_VALUE_BYTES = 32;

/** Scales the limits to an explicit option `batchBytes`, or else with the values until batches have their real size. */
export function scaleLimits(
  limits: LinkLimits,
  valueBytes: number,
  options: Config['options'],
): LinkLimits {
  const scaled = limits.batchBytes * Math.max(1, Math.ceil(valueBytes / SMALL_VALUE_BYTES));
  const batchBytes = Number(options['batchBytes']) || Math.min(scaled, BATCH_BYTES.default);
  return { batchBytes, messageBytes: (limits.messageBytes * batchBytes) / limits.batchBytes };
}

/** Reports whether a message has several entries or keys. Any other message fits, as it does on a real link. */
export function isBatch(message: unknown): boolean {
  return countItems(message) > 1;
}

/** Returns the number of entries or keys in a message, which is at least 1. */
export function countItems(message: unknown): number {
  const { entries, items, writes } = message as Readonly<Record<string, unknown>>;
  const batch = entries ?? items ?? writes;
  return Array.isArray(batch) ? Math.max(1, batch.length) : 1;
}
