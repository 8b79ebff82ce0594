/** Validates numeric flags. */
import { UserError } from '../../base/user-error.ts';

/** Throws a `UserError` that names the flag unless `x` is an integer in range. */
export function requireInteger(flag: string, x: number, low: number, high: number): number {
  if (Number.isInteger(x) && x >= low && x <= high) return x;
  throw new UserError(
    `${flag} ${x} is out of range.`,
    `Expected an integer from ${low} to ${high.toLocaleString('en-US')}.`,
  );
}

/** Throws a `UserError` that names the flag unless `x` is positive. */
export function requirePositive(flag: string, x: number): number {
  if (Number.isFinite(x) && x > 0) return x;
  throw new UserError(`${flag} ${x} is out of range.`, 'Expected a number greater than 0.');
}
