/**
 * Finds the uncaught error with which a process has ended. Servers log stack traces during every fault, so only what a
 * language's runtime prints itself counts.
 */
import { hasGoroutines, isBugError, isBugPanic, listPanics, type Log } from './failure-reports.ts';

export interface Uncaught {
  /** It is `error` if the program may have caught and logged the error. */
  readonly severity: 'error' | 'exception' | 'fatal' | 'suspect' | 'bug';
  /** The line that names the error. */
  readonly line: string | undefined;
}

/** A package manager, a file watcher or a shutdown hook may print this many lines after the report. */
const MAX_LATER_LINES = 15;

/** A program may throw an error of any class for its own assertions. */
const FAILED_ASSERTION = /\bassert(?:ion)? fail/i;
const ASSERTION_CLASS = /^(?:java\.lang\.)?AssertionError\b/;
const CARET = /^\s*\^+\s*$/;
const TRACEBACK = 'Traceback (most recent call last):';
/** These lines may follow the error of Python: details, and the warnings of the interpreter as it shuts down. */
const PYTHON_EPILOGUE = /^(?:[\s(]|\[SQL|\[parameters|sys:1: |<sys>:0: |\+[-+]|$)/;
const RUBY_DETAIL = /^(?:\s|$|\^|Did you mean)/;
const PYTHON_CHAIN = /^(?:During handling of the above|The above exception was)/;

export function findUncaught(log: Log): Uncaught | undefined {
  return (
    findInGo(log) ??
    findInNode(log) ??
    findInJava(log) ??
    findInPython(log) ??
    findInRuby(log) ??
    findInPhp(log) ??
    findInDotNet(log)
  );
}

/** Rates a report by the worst of its errors, and quotes that or else the last. `omitted` precedes the class in each line. */
function rate(lines: Log, omitted: RegExp = /^/): Uncaught {
  const bug = lines.findLast((line) => isBugError(line.replace(omitted, '')));
  if (bug !== undefined) return { severity: 'bug', line: bug };
  const line = lines.findLast(
    (each) => FAILED_ASSERTION.test(each) || ASSERTION_CLASS.test(each.replace(omitted, '')),
  );
  return line === undefined
    ? { severity: 'exception', line: lines.at(-1) }
    : { severity: 'suspect', line };
}

/** The stacks of the goroutines follow the message of a panic that was not recovered. */
function findInGo(log: Log): Uncaught | undefined {
  const report = listPanics(log).findLast(([line = '']) =>
    /^(?:panic|fatal error|SIG\w+): /.test(line),
  );
  if (report === undefined || !hasGoroutines(report)) return undefined;
  return { severity: isBugPanic(report) ? 'bug' : 'fatal', line: report[0] };
}

/** Node marks the source of the error with a caret, prints the error, and ends with its own version. */
function findInNode(log: Log): Uncaught | undefined {
  const end = log.findLastIndex((line) => /^Node\.js v\d/.test(line));
  if (end < 0 || log.length - end > MAX_LATER_LINES) return undefined;
  // The message of an assertion may have a caret too, below the lines of a diff.
  const isCaret = (line: string, i: number): boolean =>
    CARET.test(line) && !/^[+-] /.test(log[i - 1] ?? '');
  const caret = log.slice(0, end).findLastIndex(isCaret);
  // The caret is omitted in the long lines of a bundle.
  const start =
    caret < 0 ? log.slice(0, end).findLastIndex((line) => /^\w*Error\b/.test(line)) : caret + 1;
  const report = start < 0 ? [] : log.slice(start, end);
  const line = report.find((each) => /^\S/.test(each));
  // Some clients report a network error as a `TypeError` with the code of a system call.
  const hasCode = report.some((each) => /\bcode: '(?:E[A-Z]+|UND_ERR_\w+)'/.test(each));
  if (line === undefined) return undefined;
  return line.startsWith('TypeError') && hasCode ? { severity: 'exception', line } : rate([line]);
}

/** The JVM outlives any thread but the main one, so the exception of another must be the last thing in the log. */
function findInJava(log: Log): Uncaught | undefined {
  const start = log.findLastIndex((line) => line.startsWith('Exception in thread "'));
  if (start < 0) return undefined;
  const { trace, later } = split(log, start + 1, /^(?:\s|Caused by: )/);
  const isMain = log[start]?.startsWith('Exception in thread "main"');
  if (later.length > (isMain ? MAX_LATER_LINES : 0)) return undefined;
  const causes = trace.filter((each) => each.startsWith('Caused by: '));
  return rate([log[start] as string, ...causes], /^(?:Exception in thread ".*?"|Caused by:) /);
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
  const [line, ...rest] = split(log, top + 1, /^\s/).later;
  const end = isGroup ? rest.findLastIndex((each) => /^\+-+$/.test(each)) + 1 : 0;
  // An exception that another one has replaced was handled, as the `KeyError` of a cache miss is.
  const members = rest
    .slice(0, end)
    .filter((each, i) => /^[\w.]+(?::|$)/.test(each) && !PYTHON_CHAIN.test(rest[i + 2] ?? ''));
  const later = rest.slice(end).filter((each) => !PYTHON_EPILOGUE.test(each));
  const isScript = frame === '<module>';
  if (line === undefined || (isScript && later.length > MAX_LATER_LINES)) return undefined;
  // A script can also catch an exception at its top level, and then log it or continue, so these signs leave a doubt.
  const mayBeLogged = later.length > 0 || /\b(?:ERROR|CRITICAL|WARNING)\b/.test(log[top - 1] ?? '');
  const uncaught = rate([line, ...members]);
  const isDoubtful =
    isScript && mayBeLogged && uncaught.severity !== 'exception' && !FAILED_ASSERTION.test(line);
  return isDoubtful ? { ...uncaught, severity: 'error' } : uncaught;
}

/** Ruby prints the causes after the error. It reports the exception of another thread in the same way, but announces it, and continues. */
function findInRuby(log: Log): Uncaught | undefined {
  const isError = (line: string): boolean => /^\S+:\d+:in [`'].*': .* \([A-Z][\w:]*\)$/.test(line);
  // The line above a caret is the source of the error.
  const lines = log.filter((line, i) => !RUBY_DETAIL.test(line) && !CARET.test(log[i + 1] ?? ''));
  const end = lines.findLastIndex(isError) + 1;
  const before = lines.slice(0, end).findLastIndex((line) => !isError(line));
  const errors = lines.slice(
    before + (lines[before]?.includes('terminated with exception') ? 2 : 1),
    end,
  );
  return errors.length === 0 || lines.length - end > MAX_LATER_LINES
    ? undefined
    : rate(errors, /^.*\(/);
}

/** A web server outlives the fatal error of a request, so the report must be the last thing in the log. */
function findInPhp(log: Log): Uncaught | undefined {
  const prefix = /^(?:PHP )?Fatal error: +Uncaught /;
  const line = log.findLast((each) => prefix.test(each));
  const isLast = /^\s+thrown in /.test(log.findLast((each) => each.trim() !== '') ?? '');
  if (line === undefined || !isLast) return undefined;
  // The engine throws the base class for a call on null or of an undefined function.
  return line.includes('Uncaught Error:') ? { severity: 'bug', line } : rate([line], prefix);
}

/** .NET prints the inner exceptions before the frames, and then aborts. */
export function findInDotNet(log: Log): Uncaught | undefined {
  const prefix = /^(?:Unhandled exception\.| --->) /;
  const start = log.findLastIndex((line) => line.startsWith('Unhandled exception. '));
  const report = log.slice(start);
  if (start < 0 || report.filter((line) => /^\S/.test(line)).length > MAX_LATER_LINES)
    return undefined;
  return rate(
    report.filter((line) => prefix.test(line)),
    prefix,
  );
}

/** Separates the lines of a stack trace, which begins at `start`, from the later ones. */
function split(log: Log, start: number, frame: RegExp): { trace: Log; later: Log } {
  const end = log.findIndex((line, i) => i >= start && !frame.test(line));
  return end < 0
    ? { trace: log.slice(start), later: [] }
    : { trace: log.slice(start, end), later: log.slice(end) };
}
