/** Classifies how a process has ended, from its status and its log alone. */

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: string | null;
  readonly log: readonly string[];
}

export const SEVERITIES = ['clean', 'error', 'abnormal', 'fatal'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** A shell reports a signal as 128 plus its number. Higher codes are ordinary, such as that of `exit(-1)`. */
const SIGNAL_CODES = { min: 129, max: 192 } as const;
/** A server may shut itself down by sending these signals to its own process. */
const SHUTDOWN_SIGNALS: readonly unknown[] = ['SIGINT', 130, 'SIGTERM', 143];
const FATAL_SIGNALS: readonly unknown[] = ['SIGABRT', 134, 'SIGSEGV', 139];
/** Some programs report a failed assertion only by an ordinary exit. */
const ASSERTION = /assert(?:ion)?(?:\b|error)/i;

export function classifyExit({ code, signal, log }: ExitStatus): Severity {
  if (code === 0) return 'clean';
  if (FATAL_SIGNALS.includes(signal ?? code)) return 'fatal';
  if (SHUTDOWN_SIGNALS.includes(signal ?? code)) return 'error';
  const isSignal = code === null || (code >= SIGNAL_CODES.min && code <= SIGNAL_CODES.max);
  return isSignal || log.some((line) => ASSERTION.test(line)) ? 'abnormal' : 'error';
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
