/**
 * Recognizes reports of failures, both at the end of an exited process's log and anywhere in the log of a running one.
 * The lists cannot be complete, so a stack trace that they do not explain is never taken for harmless.
 */

export type Log = readonly string[];

/** The message of a panic is within this many lines. */
export const EXCERPT_LINES = 5;
const GO_FATAL_ERROR = /^fatal error: /;
const HEAP_ERROR =
  /^(?:(?:free|malloc|realloc|munmap_chunk)\(\): |double free or corruption|corrupted (?:size|double-linked))/;

/**
 * Each pattern matches what a runtime or library prints itself, not the word "panic". Java servers log exceptions
 * during every network fault, so only a failed assertion and a crash of the JVM count.
 */
export const DEFAULT_PANIC_PATTERNS: readonly RegExp[] = [
  // These patterns match Go's panics and data race reports.
  /^panic: /,
  GO_FATAL_ERROR,
  /http: panic serving /,
  /^WARNING: DATA RACE$/,
  // This pattern matches Rust's panics and stack overflows.
  /thread '[^']*'(?: \(\d+\))? (?:panicked at|has overflowed its stack)/,
  // These patterns match JVM crashes and failed Java assertions.
  /^# A fatal error has been detected by the Java Runtime Environment/,
  /^(?:Exception in thread "[^"]*" )?java\.lang\.AssertionError\b/,
  // Ruby aborts after this line and hundreds of others, so its exit alone looks deliberate.
  /: \[BUG\] Segmentation fault at /,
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
  /^TRAP: |\bPANIC: {2}|\(PID \d+\) was terminated by signal (?:[4678]|11)\b/,
];

/**
 * These lines explain the crash of a node, but are no panic in the log of one that kept running, where they may come from
 * a helper program.
 */
export const FATAL_PATTERNS: readonly RegExp[] = [
  // These patterns match the fatal signals of Go and the heap errors of glibc.
  /^SIG(?:SEGV: segmentation violation|ILL: illegal instruction|BUS: bus error|ABRT: abort)$/,
  HEAP_ERROR,
  // These patterns match a segmentation fault as dash, Python, Bash and MySQL report it.
  /^(?:Fatal Python error: )?Segmentation fault(?: \(core dumped\))?$/,
  /^\S+: line \d+: +\d+ Segmentation fault /,
  /\b(?:mysqld|mariadbd) got signal \d/,
];

/** No failure of the environment and no damaged file should cause an error of these classes. */
const BUG_CLASS =
  /(?:Type|Reference|Range|Attribute|Name|UnboundLocal|Index|Key|NoMethod|ArgumentCount|ZeroDivision|DivisionByZero|Recursion|SystemStack|StackOverflow)Error|(?:NullPointer|NullReference|\w*IndexOutOf(?:Bounds|Range)|NegativeArraySize|ClassCast|InvalidCast|Arithmetic|DivideByZero|ConcurrentModification)Exception/;
/** These patterns match the panics that report a programming error or a memory fault. */
const BUG_PANICS: readonly RegExp[] = [
  /runtime error: |DATA RACE|Sanitizer: |\*\*\* .* detected \*\*\*/,
  /^fatal error: (?:concurrent map|stack overflow|all goroutines are asleep)/,
  /^panic: (?:interface conversion|assignment to entry in nil map|(?:send on|close of) \w+ channel)/,
  /has overflowed its stack|(?:^|')attempt to [\w ]+ (?:with overflow|by zero|of zero)/,
  /(?:^|')(?:index out of bounds: the len|range \w+ index \d+ out of range)|::_M_range_check: /,
  /\bSIG(?:SEGV|ILL|FPE)\b|Segmentation fault|\bsignal:? (?:4|8|11)\b/,
  HEAP_ERROR,
];
/** `fetch` reports a network error as a `TypeError`, and `parseArgs` an unknown option. */
const EXPECTED_TYPE_ERROR =
  /TypeError(?:: (?:fetch failed|terminated|failed to fetch|network ?error|network request)\b(?!\.| is not)| \[ERR_PARSE_ARGS_)/i;

/** A server may log a disk error this many lines before it panics because of it. */
export const CAUSE_LINES = 20;
/** This pattern matches the names, messages and numbers of EIO and ENOSPC. */
export const DISK_ERROR =
  /ENOSPC|\bEIO\b|no space left|disk (?:is )?full|input\/output error|\bi\/?o error|(?:\berrno|\berror(?: number)?|sync\(\) returned)\W{1,3}(?:5|28)\b/i;
export const CORRUPTION =
  /corrupt|checksum|\bcrc|damaged|malformed|truncated|unexpected (?:EOF|end of)|EOFE(?:rror|xception)/i;

/** Some programs report a failed assertion only by an ordinary exit. A logged exception and its frames do not count. */
export const LOGGED_ASSERTION = /^(?!\s|.*AssertionError).*assert(?:ion)?\b/i;
/** These patterns match the frames of any language, and the lines that begin or end a stack trace. */
const FRAMES: readonly RegExp[] = [
  /^[\s│](?:\s*at \S|.*(?:\w\.[a-z]+:\d|\bline \d))|:\d+:in [`']/,
  // Go's loggers attach their caller's stack to every fatal error, so in a JSON string only that of a panic counts.
  /\\n(?:\\t| +)(?:at |File |\S*runtime\/panic\.go)/,
  /^\s*(?:#\d+ +\S|\d+: +(?:0x|\S+::)|in (?:function|call from) |(?:Raised at|Called from) )/,
  /\[0x[\da-f]+\]$|\{line, ?\d+\}| at \S+ line \d+|^Node\.js v\d/,
  /(?:stack ?trace|backtrace|traceback|call ?stack)\b.{0,30}(?::\s*$|─)/i,
];
/** These patterns match the first frames, goroutines or nested properties of a report, and then the others. */
const LONG_TRACES: readonly RegExp[] = [
  /^((?:[ \t]+(?:at|from) .*\n){4})(?:[ \t]+(?:at|from) .*\n)+/gm,
  /^(([ |]*) {2}File ".*\n(?:\2 {2}.*\n){8})(?:\2 {2}.*\n)+(?=\2 {2}File ")/gm,
  /^((?: {4,}[^\s|+].*\n){20})(?: {4,}[^\s|+].*\n)+/gm,
  /^((?:\S.*\n\t\S+:\d+\b.*\n){4})(?:\S.*\n\t\S+:\d+\b.*\n)+/gm,
  /^(goroutine \d+ .*\n(?:\S.*\n\t.*\n|\.{3}.*\n)+)(?:\ngoroutine \d+ .*\n(?:\S.*\n\t.*\n|\.{3}.*\n)+)+/gm,
];

/** Omits the middle frames of long stack traces, so that the end of a log still has their errors. */
export function shortenTraces(text: string): string {
  return LONG_TRACES.reduce((rest, pattern) => rest.replaceAll(pattern, '$1'), text);
}

/** Returns whether the lines that begin with a match of `pattern` are a panic. Other programs print Go's prefix too. */
export function isPanic(pattern: RegExp, report: Log): boolean {
  return pattern !== GO_FATAL_ERROR || hasGoroutines(report);
}

/** Returns whether a line is PostgreSQL's report that a backend has aborted, which follows that backend's own panic. */
export function isAbortNotice(line: string): boolean {
  return /\(PID \d+\) was terminated by signal 6\b/.test(line);
}

/** Returns whether a line is the first of PostgreSQL's startup process, which begins after all earlier backends have ended. */
export function isStartupNotice(line: string): boolean {
  return /\bLOG: .*\bdatabase system (?:shutdown )?was /.test(line);
}

export function hasGoroutines(report: Log): boolean {
  return report.some((line) => /^goroutine \d+ /.test(line));
}

/** Returns whether the panic with which the lines begin reports a programming error or a memory fault. */
export function isBugPanic(report: Log): boolean {
  return report.slice(0, EXCERPT_LINES).some((line) => matchesAny(BUG_PANICS, line));
}

/** Returns each panic and fatal line of a log, with the lines that follow it. */
export function listPanics(log: Log): Log[] {
  return log.flatMap((line, i) => {
    const pattern = [...DEFAULT_PANIC_PATTERNS, ...FATAL_PATTERNS].find((each) => each.test(line));
    return pattern !== undefined && isPanic(pattern, log.slice(i)) ? [log.slice(i)] : [];
  });
}

/** Returns whether an error is a programming error. It begins with its class, of which a library may have a namesake. */
export function isBugError(error: string): boolean {
  const [, name = ''] = /^(?:java\.\w+\.|System\.)?(\w*)/.exec(error) ?? [];
  return name === BUG_CLASS.exec(name)?.[0] && !EXPECTED_TYPE_ERROR.test(error);
}

/** Returns whether the lines have stack frames, a failed assertion or a panic. */
export function hasTrace(log: Log): boolean {
  return listPanics(log).length > 0 || log.some(isTraceLine);
}

/**
 * Returns whether the last trace is that of an error, a failed assertion or a panic, and nothing suggests a programming error.
 * Only a line beside the frames can name it, because a server logs other errors during every fault.
 */
export function namesDeliberateError(log: Log): boolean {
  const end = log.findLastIndex(isTraceLine) + 1;
  const isUnindented = (line: string): boolean => /^\S/.test(line);
  const adjacent = [log.slice(0, end).findLast(isUnindented), log.slice(end).find(isUnindented)];
  const isNamed = (line = ''): boolean =>
    matchesAny([/(?:Error|Exception)(?:: |$)|"error":/, LOGGED_ASSERTION], line);
  const mayBeBug = (line: string): boolean =>
    matchesAny([BUG_CLASS, ...BUG_PANICS], line) && !EXPECTED_TYPE_ERROR.test(line);
  return (adjacent.some(isNamed) || listPanics(log).length > 0) && !log.some(mayBeBug);
}

function isTraceLine(line: string): boolean {
  return matchesAny([...FRAMES, LOGGED_ASSERTION], line);
}

function matchesAny(patterns: readonly RegExp[], line: string): boolean {
  return patterns.some((pattern) => pattern.test(line));
}
