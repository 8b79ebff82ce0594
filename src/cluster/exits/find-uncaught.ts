/**
 * Finds the uncaught error with which a process has ended. Servers log stack traces during every fault, so only what a
 * language's runtime prints itself counts.
 */
export interface Uncaught {
  /** A `bug` is a programming error, which no failure of the environment should cause. */
  readonly severity: 'exception' | 'bug' | 'fatal';
  /** The line that names the error. It is undefined if a long report has displaced it. */
  readonly line: string | undefined;
}

type Log = readonly string[];

/** A package manager, a file watcher or a shutdown hook may print this many lines after the report. */
const MAX_LATER_LINES = 15;

/** A program may throw an error of any class for its own assertions. */
const FAILED_ASSERTION = /\bassert(?:ion)? fail/i;
const NODE_BUG = /^(?:Type|Reference|Range|Assertion)Error\b/;
/** `fetch` reports a network error as a `TypeError`, and some clients do so with the code of a system call. */
const NODE_NETWORK_ERROR =
  /^TypeError: (?:fetch failed|terminated|failed to fetch|network)|\bcode: '(?:E[A-Z]+|UND_ERR_\w+)'/i;
const PYTHON_BUG =
  /^(?:Type|Attribute|Name|UnboundLocal|Index|Key|ZeroDivision|Recursion|Assertion)Error\b/;
const JAVA_BUG =
  /^(?:Exception in thread ".*?"|Caused by:) java\.\w+\.(?:(?:NullPointer|\w*IndexOutOfBounds|NegativeArraySize|ClassCast|Arithmetic|ConcurrentModification|NoSuchElement)Exception|(?:Assertion|StackOverflow)Error)\b/;

export function findUncaught(log: Log): Uncaught | undefined {
  const uncaught = findInGo(log) ?? findInNode(log) ?? findInJava(log) ?? findInPython(log);
  const isAssertion =
    uncaught?.severity === 'exception' && FAILED_ASSERTION.test(uncaught.line ?? '');
  return isAssertion ? { ...uncaught, severity: 'bug' } : uncaught;
}

/** The stacks of the goroutines follow the message of a panic that was not recovered. */
function findInGo(log: Log): Uncaught | undefined {
  const start = log.findLastIndex((line) => /^(?:panic|fatal error): /.test(line));
  const line = log[start];
  if (line === undefined || !log.slice(start).some((each) => /^goroutine \d+ /.test(each)))
    return undefined;
  return { severity: line.startsWith('panic: runtime error') ? 'bug' : 'fatal', line };
}

/** Node marks the source of the error with a caret, prints the error, and ends with its own version. */
function findInNode(log: Log): Uncaught | undefined {
  const end = log.findLastIndex((line) => /^Node\.js v\d/.test(line));
  if (end < 0 || log.length - end > MAX_LATER_LINES) return undefined;
  const caret = log.slice(0, end).findLastIndex((line) => /^\s*\^+\s*$/.test(line));
  // The caret is omitted in the long lines of a bundle.
  const start =
    caret < 0 ? log.slice(0, end).findLastIndex((line) => /^\w*Error\b/.test(line)) : caret + 1;
  const report = start < 0 ? [] : log.slice(start, end);
  const line = report.find((each) => /^\S/.test(each));
  const isBug = NODE_BUG.test(line ?? '') && !report.some((each) => NODE_NETWORK_ERROR.test(each));
  return { severity: isBug ? 'bug' : 'exception', line };
}

/** The JVM outlives any thread but the main one, so the exception of another must be the last thing in the log. */
function findInJava(log: Log): Uncaught | undefined {
  const start = log.findLastIndex((line) => line.startsWith('Exception in thread "'));
  if (start < 0) return undefined;
  const { trace, later } = split(log, start + 1, /^(?:\s|Caused by: )/);
  const isMain = log[start]?.startsWith('Exception in thread "main"');
  if (later.length > (isMain ? MAX_LATER_LINES : 0)) return undefined;
  const line = trace.findLast((each) => each.startsWith('Caused by: ')) ?? (log[start] as string);
  return { severity: JAVA_BUG.test(line) ? 'bug' : 'exception', line };
}

/** A traceback begins where the exception was caught, so that of an uncaught one begins at the top level. */
function findInPython(log: Log): Uncaught | undefined {
  const start = log.findLastIndex((line) => line.endsWith('Traceback (most recent call last):'));
  const [, frame] = /, in (<module>|_run_module_as_main)$/.exec(log[start + 1] ?? '') ?? [];
  if (start < 0 || frame === undefined) return undefined;
  const [line, ...rest] = split(log, start + 1, /^\s/).later;
  if (line === undefined) return undefined;
  // A script can also catch an exception at its top level, and then log it or continue.
  const isScript = frame === '<module>';
  if (isScript && !rest.every((each) => /^(?:[\s(]|\[SQL|\[parameters|$)/.test(each)))
    return undefined;
  const mayBeLogged = isScript && /\b(?:ERROR|CRITICAL|WARNING)\b/.test(log[start - 1] ?? '');
  return { severity: PYTHON_BUG.test(line) && !mayBeLogged ? 'bug' : 'exception', line };
}

/** Separates the lines of a stack trace, which begins at `start`, from the later ones. */
function split(log: Log, start: number, frame: RegExp): { trace: Log; later: Log } {
  const end = log.findIndex((line, i) => i >= start && !frame.test(line));
  return end < 0
    ? { trace: log.slice(start), later: [] }
    : { trace: log.slice(start, end), later: log.slice(end) };
}
