/** Classifies how a process has ended, from its status and its log alone. */
import { truncate } from '../../base/truncate.ts';
import { findUncaught, type Uncaught } from './find-uncaught.ts';

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: string | null;
  /** The last lines of the log. */
  readonly log: readonly string[];
  /** Enough lines for a whole stack trace, and if the runtime can tell, only those of the process that has exited. */
  readonly output?: readonly string[];
}

export const SEVERITIES = ['clean', 'error', 'abnormal', 'exception', 'bug', 'fatal'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** A shell reports a signal as 128 plus its number. Higher codes are ordinary, such as that of `exit(-1)`. */
const SIGNAL_CODES = { min: 129, max: 192 } as const;
/** A server may shut itself down by sending these signals to its own process. */
const SHUTDOWN_SIGNALS: readonly unknown[] = ['SIGINT', 130, 'SIGTERM', 143];
const FATAL_SIGNALS: readonly unknown[] = ['SIGILL', 'SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGSEGV'];
const FATAL_CODES: readonly unknown[] = [132, 134, 135, 136, 139];
/** Some programs report a failed assertion only by an ordinary exit. A logged exception and its frames do not count. */
const ASSERTION = /^(?!\s|.*AssertionError).*assert(?:ion)?\b/i;
const MAX_QUOTE_LENGTH = 200;

export function classifyExit(exit: ExitStatus): Severity {
  const { code, signal, log, output = log } = exit;
  if (code === 0) return 'clean';
  if (FATAL_SIGNALS.includes(signal) || FATAL_CODES.includes(code)) return 'fatal';
  if (SHUTDOWN_SIGNALS.includes(signal ?? code)) return 'error';
  const hasAssertion = output.slice(-log.length).some((line) => ASSERTION.test(line));
  const isAbnormal = code === null || isSignalled(exit) || hasAssertion;
  return findCause(exit)?.severity ?? (isAbnormal ? 'abnormal' : 'error');
}

/** Returns the line that names the uncaught error of an exit, if it had one. */
export function findExitError(exit: ExitStatus): string | undefined {
  return findCause(exit)?.line;
}

/** Returns a colon and the line that best explains an exit, or nothing if the exit was clean or silent. */
export function quoteError(exit: ExitStatus): string {
  const log = (exit.output ?? exit.log).slice(-exit.log.length);
  const line = findExitError(exit) ?? findError(log) ?? log.findLast((each) => each.trim() !== '');
  return exit.code === 0 || line === undefined ? '' : `: "${truncate(line, MAX_QUOTE_LENGTH)}"`;
}

/** Returns the signal or the exit code, such as `SIGSEGV` or `code 1`. */
export function formatStatus({ code, signal }: ExitStatus): string {
  return signal ?? (code === null ? 'no status' : `code ${code}`);
}

/** Returns the last line that names an exception or an error, which a stack trace may follow. */
export function findError(log: readonly string[]): string | undefined {
  return log.findLast((line) =>
    /^(?:Exception in thread |Caused by: |[\w.]*(?:Error|Exception|error)\b.*:)/.test(line),
  );
}

function findCause(exit: ExitStatus): Uncaught | undefined {
  return exit.code === 0 || isSignalled(exit) ? undefined : findUncaught(exit.output ?? exit.log);
}

function isSignalled({ code, signal }: ExitStatus): boolean {
  return signal !== null || (code !== null && code >= SIGNAL_CODES.min && code <= SIGNAL_CODES.max);
}
