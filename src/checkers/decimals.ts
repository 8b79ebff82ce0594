/**
 * Adds decimal amounts exactly, although they are parsed as binary numbers. A store that adds in binary floating point is
 * right too, so its results may deviate by their rounding errors, which are far smaller than any amount.
 */
import type { Value } from '../base/operation.ts';
import type { Call } from './calls.ts';

export interface Decimals {
  /** Multiplying by this power of ten makes every amount and every sum an exact integer. It is undefined if a double has too few digits. */
  readonly scale: number | undefined;
  /** The largest deviation of a result from the exact sum that rounding can explain. */
  readonly tolerance: number;
  /** Returns the exact sum that a binary one approximates. */
  readonly round: (sum: number) => number;
}

export const INTEGERS: Decimals = { scale: 1, tolerance: 0, round: (sum) => sum };

/** The relative rounding errors of one addition in double and in single precision. */
const DOUBLE_ERROR = 2 ** -52;
const SINGLE_ERROR = 2 ** -23;
/** Up to this many units, the error of a sum stays far below one unit. */
const UNITS_MAX = 2 ** 48;

/** Describes sums of at most `additions` of the amounts, whose absolute values never exceed `magnitude`. */
export function describeAmounts(
  amounts: readonly number[],
  additions: number,
  magnitude: number,
): Decimals {
  const places = amounts.reduce((most, amount) => Math.max(most, countPlaces(amount)), 0);
  if (places === 0) return INTEGERS;
  const scale = 10 ** places;
  const error = (relative: number): number => additions * magnitude * relative;
  if (!(scale * Math.max(magnitude, 1 / UNITS_MAX) <= UNITS_MAX))
    return { ...INTEGERS, scale: undefined, tolerance: error(DOUBLE_ERROR) };
  // A lost or repeated amount changes a result by a whole unit, and a wrong digit by a tenth of one.
  const tolerance = Math.max(
    Math.min(error(DOUBLE_ERROR), 0.25 / scale),
    Math.min(error(SINGLE_ERROR), 0.05 / scale),
  );
  return { scale, tolerance, round: (sum) => Math.round(sum * scale) / scale + 0 };
}

/** Describes the values that a counter or a register can reach through these operations. */
export function describeSums(calls: readonly Call[], initial: Value | undefined): Decimals {
  const hasFraction = ({ invoke }: Call): boolean => isFraction(invoke.value);
  if (!isFraction(initial) && !calls.some(hasFraction)) return INTEGERS;
  const updates = calls.filter(({ invoke }) => invoke.f !== 'read');
  // The expected value of a cas may come from a read, and so have a rounding error.
  const amounts = [initial, ...updates.map(({ invoke }) => [invoke.value].flat().at(-1))].filter(
    (amount) => typeof amount === 'number',
  );
  const magnitude = amounts.reduce((sum, amount) => sum + Math.abs(amount), 0);
  return describeAmounts(amounts, amounts.length, magnitude);
}

/** Returns an amount in units of the last decimal place. It is an integer only if some sum of the amounts can be that value. */
export function toUnits(amount: number, { scale = 1, round, tolerance }: Decimals): number {
  const isSum = scale !== 1 && Math.abs(amount - round(amount)) <= tolerance;
  return isSum ? Math.round(amount * scale) : amount * scale;
}

function isFraction(value: Value | undefined): boolean {
  if (Array.isArray(value)) return isFraction(value.at(-1) as Value);
  return typeof value === 'number' && !Number.isInteger(value);
}

function countPlaces(amount: number): number {
  if (Number.isInteger(amount)) return 0;
  const [digits = '', exponent] = Math.abs(amount).toExponential().split('e');
  return digits.replace('.', '').length - 1 - Number(exponent);
}
