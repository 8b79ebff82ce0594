/**
 * How the program ends after an error: the exit code and the message. Codes are decided only here and by `EXIT`;
 * verdicts (1, 2) never come through here.
 */
import { mendOf as mendErrno } from '../base/file-error.ts';
import { printable } from '../base/printable.ts';
import { redact } from '../base/secrets.ts';
import { UserError } from '../base/user-error.ts';

/** Exit codes (see the README). After a signal that came before the verdict: 128 + its number. */
export const EXIT = { valid: 0, invalid: 1, unknown: 2, user: 254, ours: 255 } as const;

export interface Ending {
  readonly code: number;
  /** Undefined: the command has already said it, or only help was asked for. */
  readonly message?: string;
  readonly hint?: string | undefined;
}

/** What oclif adds to the errors that it throws for wrong input. */
interface Thrown extends Error {
  readonly code?: string;
  readonly syscall?: string;
  readonly oclif?: { readonly exit?: number };
  /** For `EndedBySignal`: 128 + its number. For `InitFailed`: the code that Maelstrom has for it. */
  readonly exitCode?: number;
}

/**
 * The ending for anything that was thrown. 254 for what the user can mend: a `UserError`, input that oclif refuses, an
 * errno with a known remedy. 255 for the rest, which is our fault.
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
    return ours(`something that is no error was thrown: ${String(error)}`);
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

/** The lines for stderr, with the stack only where `DEBUG` is set. */
export function endingText(ending: Ending, error: unknown, debug: boolean): string {
  if (ending.message === undefined) return '';
  const lines = [`Error: ${ending.message}`];
  if (ending.hint !== undefined) lines.push(...ending.hint.split('\n').map((line) => `  ${line}`));
  if (debug && error instanceof Error && error.stack !== undefined) lines.push(redact(error.stack));
  return `${printable(lines.join('\n'))}\n`;
}

function mendOf(errno: string | undefined, syscall: string): string | undefined {
  if (errno === 'ENOENT' && syscall.startsWith('spawn')) {
    return 'That program is not installed; hermes doctor lists what is needed for what.';
  }
  return mendErrno(errno);
}

function ours(message: string): Ending {
  return {
    code: EXIT.ours,
    message,
    hint: 'This is a fault in hermes, not in what you asked for. DEBUG=1 shows where it happened.',
  };
}

/** `exitWith` sets the codes 1 and 2 of verdicts; nothing else may end with them. */
function exitAsked(code: number | undefined): number {
  if (code === undefined || code === EXIT.valid) return EXIT.valid;
  return code > EXIT.unknown ? code : EXIT.ours;
}

/** oclif's message in one line, without its pointer to the help: ours names the command. */
function wrongInput(message: string): string {
  return message
    .replace(/\nSee more help with --help$/, '')
    .replace(/^The following errors? occurred:\s*/, '')
    .replaceAll(/:?\s*\n\s*/g, ': ')
    .trim();
}
