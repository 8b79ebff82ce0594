/** Reads `--memory`, in megabytes. */
import { UserError } from '../base/user-error.ts';
import { MEMORY_MB } from '../checkers/analyze/check-in-worker.ts';

/** Takes `8g`, `512m`, or a number of megabytes; by default a quarter of the machine's memory. Throws a `UserError`. */
export function memoryMb(text: string | undefined): number {
  if (text === undefined) return MEMORY_MB;
  const [, digits, unit] = /^(\d+)([gm]?)b?$/i.exec(text) ?? [];
  const mb = Number(digits) * (unit?.toLowerCase() === 'g' ? 1024 : 1);
  if (mb >= 16) return mb;
  throw new UserError(
    `--memory ${text} is no amount of memory.`,
    'Write 512m or 8g; at least 16m.',
  );
}
