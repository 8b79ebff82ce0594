/** Classifies how a process has ended, from its status and its log alone. */
import { truncate } from '../../base/truncate.ts';
import {
  CAUSE_LINES,
  CORRUPTION,
  DISK_ERROR,
  hasTrace,
  isBugPanic,
  listPanics,
  LOGGED_ASSERTION,
  type Log,
  namesDeliberateError,
} from './failure-reports.ts';
import { findInDotNet, findUncaught, type Uncaught } from './find-uncaught.ts';

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: string | null;
  /** The last lines of the log. */
  readonly log: readonly string[];
  /** Enough lines for a whole stack trace, and if the runtime can tell, only those of the process that has exited. */
  readonly output?: readonly string[];
  /** Whether the program may have been PID 1. That ignores its own SIGABRT, so `abort()` ends it with SIGSEGV. */
  readonly isPid1?: boolean;
}

/** A `fatal` exit is a deliberate stop, and a `bug` is a programming error or a memory fault. A `suspect` one is a failed assertion, which may be either. */
export const SEVERITIES = [
  'clean',
  'error',
  'abnormal',
  'exception',
  'fatal',
  'suspect',
  'bug',
] as const;
export type Severity = (typeof SEVERITIES)[number];

/** A shell reports a signal as 128 plus its number. Higher codes are ordinary, such as that of `exit(-1)`. */
const SIGNAL_CODES = { min: 129, max: 192 } as const;
/** A server may shut itself down by sending these signals to its own process. */
const SHUTDOWN_SIGNALS: readonly unknown[] = ['SIGINT', 130, 'SIGTERM', 143];
/** `abort()` raises SIGTRAP in PID 1 on ARM64, and Rust exits with 101 after a panic, whatever its hook prints. */
const ABORTS: readonly unknown[] = ['SIGABRT', 134, 'SIGTRAP', 133, 101];
/** A mapped file raises SIGBUS if it was truncated or cannot be read. */
const BUS_ERRORS: readonly unknown[] = ['SIGBUS', 135];
const SEGMENTATION_FAULTS: readonly unknown[] = ['SIGSEGV', 139];
const MEMORY_FAULTS = [...SEGMENTATION_FAULTS, 'SIGILL', 132, 'SIGFPE', 136];
const MAX_QUOTE_LENGTH = 200;

export function classifyExit(exit: ExitStatus): Severity {
  const { code, signal, log, output = log } = exit;
  const status = signal ?? code;
  if (code === 0) return 'clean';
  if (SHUTDOWN_SIGNALS.includes(status)) return 'error';
  if (mayBeAbort(exit) || BUS_ERRORS.includes(status)) {
    // The JVM, glibc and the sanitizers abort after they have reported a memory fault.
    const reported = listPanics(output).some(isBugPanic) ? 'bug' : findUncaught(output)?.severity;
    if (reported === 'bug' || reported === 'suspect') return reported;
    return isSignalled(exit) && findCause(exit) !== undefined ? 'exception' : 'fatal';
  }
  if (MEMORY_FAULTS.includes(status)) return 'bug';
  const hasAssertion = getTail(exit).some((line) => LOGGED_ASSERTION.test(line));
  const isAbnormal = code === null || isSignalled(exit) || hasAssertion;
  return findCause(exit)?.severity ?? (isAbnormal ? 'abnormal' : 'error');
}

/** Returns the worst that an exit may stand for, because its log may report a crash in a form that hermes does not recognize. */
export function classifyAtWorst(exit: ExitStatus): Severity {
  const { log, output = log } = exit;
  const severity = classifyExit(exit);
  if (severity === 'bug' || severity === 'suspect') return severity;
  if (severity === 'fatal' && MEMORY_FAULTS.includes(exit.signal ?? exit.code)) return 'bug';
  // A signal handler may print a long report, and then exit with an ordinary code.
  if (listPanics(output).some(isBugPanic)) return 'bug';
  const tail = getTail(exit);
  if (!hasTrace(tail)) return severity;
  const reported = severity === 'fatal' ? severity : findUncaught(output)?.severity;
  return reported === 'exception' || reported === 'fatal' || namesDeliberateError(tail)
    ? 'fatal'
    : 'bug';
}

/** Returns whether a signal has ended the process that it cannot have sent on purpose. */
export function isInvoluntary(exit: ExitStatus): boolean {
  return [...MEMORY_FAULTS, ...BUS_ERRORS].includes(exit.signal ?? exit.code) && !mayBeAbort(exit);
}

/** Returns whether the end of the log names an I/O error or corruption. A long report may follow the line that does. */
export function namesStorageError(exit: ExitStatus): boolean {
  const { log, output = log } = exit;
  const reportLength = listPanics(output).at(-1)?.length ?? 0;
  const end = output.slice(-Math.max(log.length, reportLength + CAUSE_LINES));
  const lines = [findExitError(exit) ?? '', ...end];
  return lines.some((line) => DISK_ERROR.test(line) || CORRUPTION.test(line));
}

/** Returns the last lines of the process that has exited. */
function getTail({ log, output = log }: ExitStatus): Log {
  return output.slice(-log.length);
}

/** Returns the line that names the uncaught error of an exit, if it had one. */
export function findExitError(exit: ExitStatus): string | undefined {
  return findCause(exit)?.line;
}

/** Returns a colon and the line that best explains an exit, or nothing if the exit was clean or silent. */
export function quoteError(exit: ExitStatus): string {
  const log = getTail(exit);
  const line =
    findExitError(exit) ??
    listPanics(exit.output ?? log).at(-1)?.[0] ??
    findError(log) ??
    log.findLast((each) => /^\S/.test(each));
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
  const output = exit.output ?? exit.log;
  if (mayBeAbort(exit) && isSignalled(exit)) return findInDotNet(output);
  return exit.code === 0 || isSignalled(exit) ? undefined : findUncaught(output);
}

function isSignalled({ code, signal }: ExitStatus): boolean {
  return signal !== null || (code !== null && code >= SIGNAL_CODES.min && code <= SIGNAL_CODES.max);
}

function mayBeAbort({ code, signal, isPid1 = false }: ExitStatus): boolean {
  return (
    ABORTS.includes(signal ?? code) || (isPid1 && SEGMENTATION_FAULTS.includes(signal ?? code))
  );
}
