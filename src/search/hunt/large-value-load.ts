/** Draws the load of a large-value round, whose large values fill the batches, blocks and log segments that integers never do. */
import type { Random } from '../../base/random.ts';
import { MIXED_MEAN_BYTES } from '../../runner/payloads/payload-codec.ts';
import { OPS_PER_LIST } from '../../runner/plan/plan-payloads.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { formatMix, type WorkloadChoice } from './draw-request.ts';

/** These limits assume that every operation writes. About half of them do. */
const MAX_BYTES = 300e6;
const MAX_BYTES_PER_SECOND = 10e6;
const MAX_OPS_PER_SECOND = 400;
const ROUND_S = 30;
/** Values below a page are small enough for ordinary rounds. */
const MIN_LARGE_VALUE_BYTES = 4096;
const TXN_LENGTH = 2;

const LARGE_VALUE_SIZES = [100_000, 25_000, 'mixed', 'mixed'] as const;

export function hasLargeValues({ valueBytes = 0 }: PlanRequest): boolean {
  return valueBytes === 'mixed' || valueBytes >= MIN_LARGE_VALUE_BYTES;
}

/** Returns the flags that keep a run within the limits, given those that are `fixed`. */
export function drawLargeValueLoad(
  source: Random,
  { mix, transactional }: WorkloadChoice,
  fixed: PlanRequest,
): PlanRequest {
  const isList = 'append' in mix;
  const {
    valueBytes = source.pick(LARGE_VALUE_SIZES),
    timeLimitS = ROUND_S,
    maxTxnLength = transactional ? TXN_LENGTH : undefined,
    opsPerKey = isList ? OPS_PER_LIST : source.pick([50, 200]),
  } = fixed;
  // Many systems rewrite a whole list for each append.
  const values = (maxTxnLength ?? 1) * (isList ? OPS_PER_LIST / 2 : 1);
  const opBytes = values * (valueBytes === 'mixed' ? MIXED_MEAN_BYTES : valueBytes);
  const bytesPerSecond = Math.min(MAX_BYTES_PER_SECOND, MAX_BYTES / timeLimitS);
  const rate = Math.max(1, Math.floor(Math.min(MAX_OPS_PER_SECOND, bytesPerSecond / opBytes)));
  return {
    valueBytes,
    timeLimitS,
    maxTxnLength,
    opsPerKey,
    rate: String(rate),
    ops: Math.ceil(Math.min(rate * timeLimitS, MAX_BYTES / opBytes)),
    // With many keys, live values remain in old blocks, which the system must then compact.
    keys: isList ? 10 : 100,
    concurrency: '12',
    mix: formatMix(mix),
  };
}
