/** Parses comma-separated flag values. */
import { UserError } from '../../base/user-error.ts';

export function words(text: string): string[] {
  return text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
}

export function numbers(flag: string, text: string, least: number, most: number): number[] {
  const all = text.split(',').map((word) => (word.trim() === '' ? Number.NaN : Number(word)));
  if (all.every((each) => each >= least && each <= most)) return all;
  throw new UserError(
    `Invalid --${flag} "${text}": expected a number from ${least} to ${most}.`,
    `Separate several values with commas: --${flag} ${least},${Math.min(most, least + 2)}.`,
  );
}

export function seconds(flag: string, text: string, least: number): number {
  const found = Number(text);
  if (text.trim() !== '' && found >= least && found <= 3600) return found;
  throw new UserError(`Invalid --${flag} "${text}": expected ${least} to 3600 seconds.`);
}
