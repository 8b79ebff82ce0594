/** Finds what distinguishes a panic from others whose report begins with the same line. */

/** The first line of a kind of report, and a pattern that captures its message or its first frame from a later line. */
type ReportFormat = readonly [header: RegExp, detail: RegExp];

/** The frames of the runtime, of libc and of signal handlers are skipped, because they are the same in every report. */
const FORMATS: readonly ReportFormat[] = [
  // Redis and Valkey print a failed assertion or the message of a panic before the stack trace.
  [
    /^=== \w+ BUG REPORT START/,
    /# (?:==>|Guru Meditation:) (.+)|^(?!\S*\/libc[.-]).*\((?!abort|raise|logStackTrace|sigsegvHandler|_)(\w+)\+0x/,
  ],
  [
    /^(?:panic: runtime error|fatal error|SIG\w+): |http: panic serving |^WARNING: DATA RACE$/,
    /^ *(?!runtime[./]|internal\/|net\/http\.|panic\()(\S+)\([^()]*\)$/,
  ],
  // Since version 1.73, Rust prints the message on a line of its own.
  [/ panicked at \S+:$/, /(\S.*)/],
  // A Java method has the same name whether it was interpreted or compiled.
  [/^# A fatal error has been detected by the Java/, /^# [CJVjv] +(?:\d+%? +c\d +)?([^(]+)/],
  [/java\.lang\.AssertionError$/, /^\s+at ([^(]+)/],
  [/^terminate called after throwing/, /^ +what\(\): +(.+)/],
  [/Sanitizer: /, /^ +#\d+ (?:0x\w+ in )?(?!__|0x)([^\s(]+)/],
];

/** Line numbers and offsets change with each build. */
const OFFSETS = /:\d+\b|\+0x[\da-f]+/g;

/** Valkey and Redis 7.4 print the stack of each thread in any order, and mark the one that crashed with an asterisk. */
const OTHER_THREADS = /^\d+ \S+\n(?:.*\[0x[\da-f]+\]\n)+/gm;

/** Returns the message or the first frame of a report, or undefined if its first line says all that is known. */
export function findPanicDetail([header = '', ...lines]: readonly string[]): string | undefined {
  const [, pattern] = FORMATS.find(([first]) => first.test(header)) ?? [];
  if (pattern === undefined) return undefined;
  for (const line of lines.join('\n').replaceAll(OTHER_THREADS, '').split('\n')) {
    const detail = pattern.exec(line)?.slice(1).find(Boolean);
    if (detail !== undefined) return detail.replaceAll(OFFSETS, '');
  }
  return undefined;
}
