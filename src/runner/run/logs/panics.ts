/** Finds panics, failed assertions and sanitizer reports in the log of a node. */
import { given } from '../../../base/given.ts';
import type { NodeName } from '../../../base/operation.ts';
import { formatCrash } from '../../../checkers/signature.ts';
import {
  CAUSE_LINES,
  DISK_ERROR,
  EXCERPT_LINES,
  isAbortNotice,
  isBugPanic,
  isPanic,
  isStartupNotice,
} from '../../../cluster/exits/failure-reports.ts';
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

/** Redis lists the arguments of the current command before a failed assertion. */
const REPORT_LINES = 100;
const MAX_LINE_LENGTH = 400;

/** What excuses a deliberate panic of a node. Nothing excuses a programming error or a memory fault. */
export interface PanicExcuses {
  /** Whether hermes injected a disk error, after which stopping is correct. It explains one panic that names or follows it. */
  readonly hadDiskError?: boolean;
  readonly isExcused?: (line: string) => boolean;
}

interface Report {
  readonly pattern: RegExp;
  readonly line: number;
  readonly lines: string[];
  isExcused: boolean;
}

/** Returns the first panic in the lines that is not excused. */
export async function findPanic(
  node: NodeName,
  log: AsyncIterable<string> | Iterable<string>,
  patterns: readonly RegExp[],
  { hadDiskError = false, isExcused = () => false }: PanicExcuses = {},
): Promise<Panic | undefined> {
  const reports: Report[] = [];
  let previous: Report | undefined;
  let diskErrorLine = -Infinity;
  let line = 0;
  for await (const text of log) {
    line += 1;
    // The postmaster reports only the first of several aborts, and none if it is killed, so a panic may lack its notice.
    if (isStartupNotice(text)) previous = undefined;
    const pattern = patterns.find((each) => text.search(each) >= 0);
    if (pattern !== undefined) {
      const isExplained = isExcused(text) || repeatsExcused(text, previous);
      previous = { pattern, line, lines: [], isExcused: isExplained };
      reports.push(previous);
    }
    if (hadDiskError && DISK_ERROR.test(text)) diskErrorLine = line;
    for (const report of reports) {
      const isInExcerpt = report.lines.push(text.slice(0, MAX_LINE_LENGTH)) <= EXCERPT_LINES;
      if (isInExcerpt && diskErrorLine >= report.line - CAUSE_LINES) report.isExcused = true;
    }
    if (reports.some((each) => each.isExcused && each.lines.length === EXCERPT_LINES))
      diskErrorLine = -Infinity;
    if (reports[0]?.lines.length !== REPORT_LINES) continue;
    if (isFailure(reports[0])) break;
    reports.shift();
  }
  const report = reports.find(isFailure);
  if (report === undefined) return undefined;
  const excerpt = report.lines.slice(0, EXCERPT_LINES);
  return { node, line: report.line, excerpt, ...given({ detail: findPanicDetail(report.lines) }) };
}

/** Other processes may log any number of lines between a panic and the notice of its abort. */
function repeatsExcused(text: string, previous: Report | undefined): boolean {
  const [first = ''] = previous?.lines ?? [];
  return isAbortNotice(text) && previous?.isExcused === true && !isAbortNotice(first);
}

function isFailure({ pattern, lines, isExcused }: Report): boolean {
  return isPanic(pattern, lines) && (!isExcused || isBugPanic(lines));
}

export function describePanic({ node, line, excerpt, detail }: Panic): string {
  return `Line ${line} of nodes/${node}.log reports a panic: ${formatCrash(excerpt[0] ?? '', detail)}`;
}
