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
  /^TypeError: (?:fetch failed|terminated|failed to fetch|network ?error|network request)\b(?!\.| is not)|\bcode: '(?:E[A-Z]+|UND_ERR_\w+)'/i;
/** `parseArgs` rejects an unknown option with a `TypeError`. */
const NODE_USAGE_ERROR = /^TypeError \[ERR_PARSE_ARGS_/;
const TRACEBACK = 'Traceback (most recent call last):';
const PYTHON_BUG =
  /^(?:Type|Attribute|Name|UnboundLocal|Index|Key|ZeroDivision|Recursion|Assertion)Error\b/;
const JAVA_BUG =
  /^(?:Exception in thread ".*?"|Caused by:) java\.\w+\.(?:(?:NullPointer|\w*IndexOutOfBounds|NegativeArraySize|ClassCast|Arithmetic|ConcurrentModification|NoSuchElement)Exception|(?:Assertion|StackOverflow)Error)\b/;
const RUBY_BUG = /\((?:NoMethod|Name|Type|Index|Key|ZeroDivision|SystemStack)Error\)$/;
const PHP_BUG = /Uncaught (?:Type|ArgumentCount|DivisionByZero|Assertion)?Error:/;
/** These lines may follow the error of Python: details, and the warnings of the interpreter as it shuts down. */
const PYTHON_EPILOGUE = /^(?:[\s(]|\[SQL|\[parameters|sys:1: |\+-+$|$)/;

export function findUncaught(log: Log): Uncaught | undefined {
  const uncaught =
    findInGo(log) ??
    findInNode(log) ??
    findInJava(log) ??
    findInPython(log) ??
    findInRuby(log) ??
    findInPhp(log);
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
  // The message of an assertion may have a caret too, below the lines of a diff.
  const isCaret = (line: string, i: number): boolean =>
    /^\s*\^+\s*$/.test(line) && !/^[+-] /.test(log[i - 1] ?? '');
  const caret = log.slice(0, end).findLastIndex(isCaret);
  // The caret is omitted in the long lines of a bundle.
  const start =
    caret < 0 ? log.slice(0, end).findLastIndex((line) => /^\w*Error\b/.test(line)) : caret + 1;
  const report = start < 0 ? [] : log.slice(start, end);
  const line = report.find((each) => /^\S/.test(each));
  const isExpected = report.some(
    (each) => NODE_NETWORK_ERROR.test(each) || NODE_USAGE_ERROR.test(each),
  );
  const isBug = NODE_BUG.test(line ?? '') && !isExpected;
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
  // A `Scanner` reports the end of a connection as a `NoSuchElementException`.
  const isBug = JAVA_BUG.test(line) && !trace.some((each) => each.includes('java.util.Scanner.'));
  return { severity: isBug ? 'bug' : 'exception', line };
}

/** A traceback begins where the exception was caught, so that of an uncaught one begins at the top level. */
function findInPython(fullLog: Log): Uncaught | undefined {
  const group = fullLog.findLastIndex((line) => line.includes('+ Exception Group Traceback'));
  const isGroup = group >= 0 && fullLog.findLastIndex((line) => line.startsWith(TRACEBACK)) < group;
  // The members of an exception group follow its own traceback, and every line has a margin.
  const log = isGroup ? fullLog.map((line) => line.replace(/^ +(?:\| |(?=\+))/, '')) : fullLog;
  const start = log.findLastIndex((line) => line.endsWith(TRACEBACK));
  const top = isGroup ? group : start;
  const [, frame] = /, in (<module>|_run_module_as_main)$/.exec(log[top + 1] ?? '') ?? [];
  if (start < 0 || frame === undefined) return undefined;
  const [line, ...rest] = split(log, start + 1, /^\s/).later;
  const later = rest.filter((each) => !PYTHON_EPILOGUE.test(each));
  const isScript = frame === '<module>';
  if (line === undefined || (isScript && later.length > MAX_LATER_LINES)) return undefined;
  // A script can also catch an exception at its top level, and then log it or continue, so these signs leave a doubt.
  const mayBeLogged = later.length > 0 || /\b(?:ERROR|CRITICAL|WARNING)\b/.test(log[top - 1] ?? '');
  return {
    severity: PYTHON_BUG.test(line) && !(isScript && mayBeLogged) ? 'bug' : 'exception',
    line,
  };
}

/** Ruby reports the exception of another thread in the same way, but announces it, and continues. */
function findInRuby(log: Log): Uncaught | undefined {
  const start = log.findLastIndex((line) => /^\S+:\d+:in [`'].*': .* \([A-Z][\w:]*\)$/.test(line));
  const line = log[start];
  if (line === undefined || log[start - 1]?.includes('terminated with exception')) return undefined;
  const later = log.slice(start + 1).filter((each) => !/^\s+from /.test(each));
  if (later.length > MAX_LATER_LINES) return undefined;
  return { severity: RUBY_BUG.test(line) ? 'bug' : 'exception', line };
}

/** A web server outlives the fatal error of a request, so the report must be the last thing in the log. */
function findInPhp(log: Log): Uncaught | undefined {
  const line = log.findLast((each) => /^(?:PHP )?Fatal error: +Uncaught /.test(each));
  const isLast = /^\s+thrown in /.test(log.findLast((each) => each.trim() !== '') ?? '');
  if (line === undefined || !isLast) return undefined;
  return { severity: PHP_BUG.test(line) ? 'bug' : 'exception', line };
}

/** Separates the lines of a stack trace, which begins at `start`, from the later ones. */
function split(log: Log, start: number, frame: RegExp): { trace: Log; later: Log } {
  const end = log.findIndex((line, i) => i >= start && !frame.test(line));
  return end < 0
    ? { trace: log.slice(start), later: [] }
    : { trace: log.slice(start, end), later: log.slice(end) };
}
