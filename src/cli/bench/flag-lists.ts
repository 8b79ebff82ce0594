/** Parses comma-separated flag values. */
import { UserError } from '../../base/user-error.ts';

export function splitList(text: string): string[] {
  return text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
}

export function parseNumbers(flag: string, text: string, min: number, max: number): number[] {
  const all = text.split(',').map((word) => (word.trim() === '' ? Number.NaN : Number(word)));
  if (all.every((each) => each >= min && each <= max)) return all;
  throw new UserError(
    `Invalid --${flag} "${text}": expected a number from ${min} to ${max}.`,
    `Separate several values with commas: --${flag} ${min},${Math.min(max, min + 2)}.`,
  );
}

export function parseSeconds(flag: string, text: string, min: number): number {
  const found = Number(text);
  if (text.trim() !== '' && found >= min && found <= 3600) return found;
  throw new UserError(`Invalid --${flag} "${text}": expected ${min} to 3600 seconds.`);
}
