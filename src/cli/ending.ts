/** Maps errors to exit codes and messages. The exit codes of verdicts (1 and 2) never come from here. */
import { mendOf as mendErrno } from '../base/file-error.ts';
import { printable } from '../base/printable.ts';
import { redact } from '../base/secrets.ts';
import { UserError } from '../base/user-error.ts';

/** The exit codes. A signal that arrives before the verdict gives 128 plus its number. */
export const EXIT = { valid: 0, invalid: 1, unknown: 2, user: 254, ours: 255 } as const;

export interface Ending {
  readonly code: number;
  /** It is undefined if the command has already reported the error, or if only help was requested. */
  readonly message?: string;
  readonly hint?: string | undefined;
}

/** The properties that Node and oclif add to errors. */
interface Thrown extends Error {
  readonly code?: string;
  readonly syscall?: string;
  readonly oclif?: { readonly exit?: number };
  /** For `EndedBySignal`, 128 plus the signal number; for `InitFailed`, Maelstrom's exit code. */
  readonly exitCode?: number;
}

/**
 * Returns 254 for errors that the user can fix: a `UserError`, input that oclif rejects, or an errno with a known
 * remedy. Anything else is a bug in hermes and gives 255.
 */
export function endingOf(error: unknown): Ending {
  const { code, message, hint } = classify(error);
  // Errors repeat flags and server responses, which may contain a password.
  return {
    code,
    ...(message && { message: redact(message) }),
    ...(hint && { hint: redact(hint) }),
  };
}

function classify(error: unknown): Ending {
  if (error instanceof UserError)
    return { code: EXIT.user, message: error.message, hint: error.hint };
  if (!(error instanceof Error))
    return ours(`a value that is not an Error was thrown: ${String(error)}`);
  const thrown: Thrown = error;
  const { name, exitCode = EXIT.ours } = thrown;
  if (name === 'EndedBySignal') return { code: exitCode };
  if (name === 'InitFailed') return { code: exitCode, message: thrown.message };
  if (thrown.code === 'EEXIT') return { code: exitAsked(thrown.oclif?.exit) };
  if (thrown.code === 'MODULE_NOT_FOUND' || thrown.code === 'ERR_MODULE_NOT_FOUND') {
    return ours(thrown.message);
  }
  if (thrown.oclif?.exit !== undefined)
    return { code: EXIT.user, message: wrongInput(thrown.message) };
  const mend = thrown.syscall === undefined ? undefined : mendOf(thrown.code, thrown.syscall);
  if (mend !== undefined) return { code: EXIT.user, message: thrown.message, hint: mend };
  return ours(thrown.message === '' ? thrown.name : thrown.message);
}

/** Formats the error for stderr, with its stack if `debug` is set. */
export function endingText(ending: Ending, error: unknown, debug: boolean): string {
  if (ending.message === undefined) return '';
  const lines = [`Error: ${ending.message}`];
  if (ending.hint !== undefined) lines.push(...ending.hint.split('\n').map((line) => `  ${line}`));
  if (debug && error instanceof Error && error.stack !== undefined) lines.push(redact(error.stack));
  return `${printable(lines.join('\n'))}\n`;
}

function mendOf(errno: string | undefined, syscall: string): string | undefined {
  if (errno === 'ENOENT' && syscall.startsWith('spawn')) {
    return 'That program is not installed; hermes doctor lists the requirements.';
  }
  return mendErrno(errno);
}

function ours(message: string): Ending {
  return {
    code: EXIT.ours,
    message,
    hint: 'This is a bug in hermes, not a problem with your input. Run with DEBUG=1 for a stack trace.',
  };
}

/** Exit codes 1 and 2 are reserved for verdicts, which set them through `exitWith`. */
function exitAsked(code: number | undefined): number {
  if (code === undefined || code === EXIT.valid) return EXIT.valid;
  return code > EXIT.unknown ? code : EXIT.ours;
}

/** Returns oclif's message on one line, without its generic help hint. */
function wrongInput(message: string): string {
  return message
    .replace(/\nSee more help with --help$/, '')
    .replace(/^The following errors? occurred:\s*/, '')
    .replaceAll(/:?\s*\n\s*/g, ': ')
    .trim();
}
