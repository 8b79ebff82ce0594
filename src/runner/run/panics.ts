/** Finds panics, failed assertions and sanitizer reports in the log of a node. */
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import { formatCrash } from '../../checkers/signature.ts';
import { findPanicDetail } from './panic-detail.ts';

export interface Panic {
  /** Whether the line only explains a crash, whose signature remains its exit status. */
  readonly isFatalLine?: boolean;
  readonly node: NodeName;
  /** The 1-based number of the first log line that matches a panic pattern. */
  readonly line: number;
  /** The matching log line and the next few, which hold the message or the top of the stack trace. */
  readonly excerpt: readonly string[];
  /** The message or the first frame, if the matching line is the same for different bugs. */
  readonly detail?: string;
}

/**
 * Each pattern matches what a runtime or library prints itself, not the word "panic". Java servers log exceptions
 * during every network fault, so only a failed assertion and a crash of the JVM count.
 */
export const DEFAULT_PANIC_PATTERNS: readonly RegExp[] = [
  // These patterns match Go's panics and data race reports.
  /^(?:panic|fatal error): /,
  /http: panic serving /,
  /^WARNING: DATA RACE$/,
  // This pattern matches Rust's panics and stack overflows.
  /thread '[^']*'(?: \(\d+\))? (?:panicked at|has overflowed its stack)/,
  // These patterns match JVM crashes and failed Java assertions.
  /^# A fatal error has been detected by the Java Runtime Environment/,
  /^(?:Exception in thread "[^"]*" )?java\.lang\.AssertionError\b/,
  // These patterns match the C and C++ aborts of glibc, musl, BSD, the stack protector and libstdc++.
  /: Assertion [`'].*' failed\.$/,
  /^Assertion failed: .*(?:, line \d+\.|: \d+\))$/,
  /^\*\*\* (?:stack smashing|buffer overflow) detected \*\*\*/,
  /^terminate called (?:after throwing|without an active exception)/,
  // These patterns match the reports of sanitizers.
  /(?:ERROR|WARNING): (?:Address|Leak|Memory|Thread|UndefinedBehavior)Sanitizer:/,
  /^\S+:\d+:\d+: runtime error: /,
  // Redis and Valkey print this banner after a failed assertion or a fatal signal.
  /^=== \w+ BUG REPORT START/,
  // PostgreSQL survives the crash of a backend, so only its log shows one.
  /^TRAP: |\bPANIC: {2}|\(PID \d+\) was terminated by signal (?:6|11)\b/,
];

/**
 * These lines explain the crash of a node, but are no panic in the log of one that kept running, where they may come from
 * a helper program.
 */
export const FATAL_PATTERNS: readonly RegExp[] = [
  // These patterns match the fatal signals of Go and the heap errors of glibc.
  /^SIG(?:SEGV: segmentation violation|ILL: illegal instruction|ABRT: abort)$/,
  /^(?:(?:free|malloc|realloc|munmap_chunk)\(\): |double free or corruption|corrupted (?:size|double-linked))/,
  // These patterns match a segmentation fault as dash, Python, Bash and MySQL report it.
  /^(?:Fatal Python error: )?Segmentation fault(?: \(core dumped\))?$/,
  /^\S+: line \d+: +\d+ Segmentation fault /,
  /\b(?:mysqld|mariadbd) got signal 11\b/,
];

const EXCERPT_LINES = 5;
/** Redis lists the arguments of the current command before a failed assertion. */
const REPORT_LINES = 100;
/** A server may log a disk error this many lines before it panics because of it. */
const CAUSE_LINES = 20;
const MAX_LINE_LENGTH = 400;
const DISK_ERROR = /ENOSPC|\bEIO\b|no space left|input\/output error|i\/o error/i;

/**
 * Returns the first panic in the lines. If hermes injected a disk error into the node, panics that name or follow a disk
 * error are skipped: stopping is a correct reaction to one.
 */
export async function findPanic(
  node: NodeName,
  lines: AsyncIterable<string> | Iterable<string>,
  patterns: readonly RegExp[],
  hadDiskError: boolean,
): Promise<Panic | undefined> {
  let diskErrorLine = -Infinity;
  let start = 0;
  let report: string[] = [];
  let line = 0;
  const isExpected = (): boolean => diskErrorLine >= start - CAUSE_LINES;
  for await (const text of lines) {
    line += 1;
    if (hadDiskError && report.length < EXCERPT_LINES && DISK_ERROR.test(text))
      diskErrorLine = line;
    if (report.length === 0) {
      if (!patterns.some((pattern) => text.search(pattern) >= 0)) continue;
      start = line;
    }
    if (report.push(text.slice(0, MAX_LINE_LENGTH)) === REPORT_LINES) break;
    if (report.length === EXCERPT_LINES && isExpected()) {
      report = [];
      diskErrorLine = -Infinity;
    }
  }
  if (report.length === 0 || isExpected()) return undefined;
  const excerpt = report.slice(0, EXCERPT_LINES);
  return { node, line: start, excerpt, ...given({ detail: findPanicDetail(report) }) };
}

export function describePanic({ node, line, excerpt, detail }: Panic): string {
  return `Line ${line} of nodes/${node}.log reports a panic: ${formatCrash(excerpt[0] ?? '', detail)}`;
}
