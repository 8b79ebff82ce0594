import { UserError } from './user-error.ts';

/** Parses `8g`, `512m` or a plain number into megabytes. Throws a `UserError` that mentions `name` if it is under 16. */
export function parseMegabytes(text: string, name: string): number {
  const [, digits, unit] = /^(\d+)([gm]?)b?$/i.exec(text) ?? [];
  const mb = Number(digits) * (unit?.toLowerCase() === 'g' ? 1024 : 1);
  if (mb >= 16) return mb;
  throw new UserError(
    `Invalid ${name} "${text}": expected a size of at least 16m.`,
    'For example: 512m or 8g',
  );
}
