/** The text forms of the scores of sorted sets. */
import { latin1Bytes } from '../../../base/encodings.ts';
import type { Bytes } from '../../../base/operation.ts';
import { CommandError, lowerCaseArg } from './action.ts';

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/;
const HEXADECIMAL = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)\.?([\da-f]*)(?:p([+-]?\d+))?$/;
/** The longest hexadecimal score that is converted, which keeps its digits within the range of a double. */
const MAX_HEXADECIMAL_LENGTH = 128;

export function parseScore(arg: Bytes): number {
  const word = lowerCaseArg(arg);
  if (/^[+-]?inf(inity)?$/.test(word)) return word.startsWith('-') ? -Infinity : Infinity;
  const score = DECIMAL.test(word) ? Number(word) : NaN;
  if (!Number.isFinite(score)) throw new CommandError('value is not a valid float');
  return score;
}

/**
 * Converts a hexadecimal score to a decimal one. This precedes replication, because the replicated command rejects
 * that form, and a stored log must replay to the same state.
 */
export function toDecimalScore(arg: Bytes): Bytes {
  const match = arg.length <= MAX_HEXADECIMAL_LENGTH && HEXADECIMAL.exec(lowerCaseArg(arg));
  if (!match) return arg;
  const [, sign, whole = '', fraction = '', power = '0'] = match;
  const digits = Number(`0x${whole}${fraction}`);
  const exponent = Number(power) - 4 * fraction.length;
  // A single power of two could underflow although the product does not.
  const half = Math.trunc(exponent / 2);
  const score = digits === 0 ? 0 : digits * 2 ** half * 2 ** (exponent - half);
  const isInRange = Number.isFinite(score) && (score !== 0 || digits === 0);
  return isInRange ? latin1Bytes(`${sign}${score}`) : arg;
}
