import { UserError } from '../base/user-error.ts';
import { MEMORY_MB } from '../checkers/analyze/check-in-worker.ts';

/** Parses `8g`, `512m` or a plain number into megabytes. The default is a quarter of the machine's memory. */
export function parseMemoryMb(text: string | undefined): number {
  if (text === undefined) return MEMORY_MB;
  const [, digits, unit] = /^(\d+)([gm]?)b?$/i.exec(text) ?? [];
  const mb = Number(digits) * (unit?.toLowerCase() === 'g' ? 1024 : 1);
  if (mb >= 16) return mb;
  throw new UserError(
    `Invalid --memory "${text}": expected a size of at least 16m.`,
    'For example: 512m or 8g',
  );
}
