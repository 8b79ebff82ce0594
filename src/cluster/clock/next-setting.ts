/** Computes the setting of a process's clock from its current setting and a requested error. */
import type { ClockError } from './clock-errors.ts';
import type { ClockSetting } from './clock-stub.ts';

const DEFAULT_PERIOD_MS = 100;

const toNs = (ms: number): bigint => BigInt(Math.round(ms * 1e6));

function toSetting(error: ClockError, since: bigint): ClockSetting {
  const { offsetMs = 0, ratePpm = 0, strobeMs = 0, periodMs = DEFAULT_PERIOD_MS } = error;
  return {
    offset: toNs(offsetMs),
    since,
    rate: BigInt(Math.round((ratePpm / 1e6) * 2 ** 32)),
    // The stub divides by the period, so it must not be zero.
    period: toNs(Math.max(1, periodMs)),
    strobe: toNs(strobeMs),
    baseline: 0n,
    requested: toNs(offsetMs),
  };
}

export const TRUE_CLOCK: ClockSetting = toSetting({}, 0n);

/** Returns whether a setting already implements an error. */
export function implementsError(setting: ClockSetting, error: ClockError): boolean {
  const wanted = toSetting(error, 0n);
  const fields = ['requested', 'rate', 'period', 'strobe'] as const;
  return fields.every((field) => setting[field] === wanted[field]);
}

export function nextWall(current: ClockSetting, error: ClockError, now: bigint): ClockSetting {
  return implementsError(current, error) ? current : toSetting(error, now);
}

/** The new setting continues from the error at `now`, so that the clock never goes backward. */
export function nextMonotonic(current: ClockSetting, error: ClockError, now: bigint): ClockSetting {
  if (implementsError(current, error)) return current;
  const next = toSetting(error, now);
  const baseline = current.offset + (((now - current.since) * current.rate) >> 32n);
  const jump = next.requested > current.requested ? next.requested - current.requested : 0n;
  return { ...next, offset: baseline + jump, baseline };
}
