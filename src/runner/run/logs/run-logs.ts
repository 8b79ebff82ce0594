/** Finds the panics and the last errors in the logs of a run's nodes. */
import { truncateSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { NodeName } from '../../../base/operation.ts';
import { MASK, redact, redactLog } from '../../../base/secrets.ts';
import { UserError } from '../../../base/user-error.ts';
import { compilePatterns } from '../../../checkers/analyze/log-patterns.ts';
import { DEFAULT_PANIC_PATTERNS, FATAL_PATTERNS } from '../../../cluster/exits/failure-reports.ts';
import { lastLines, toPlainText } from '../../../cluster/local/node-process.ts';
import { listLogs, redactedLines } from '../../../history/log-files.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import { findPanic, type Panic, type PanicExcuses } from './panics.ts';

/** The output of the `--client` programs is stored beside the nodes' logs. */
const CLIENT_LOG = 'clients.log';
const TAIL_LINES = 5;
const SCANNED_LINES = 200;
const MAX_LINE_LENGTH = 300;

export function selectPanicPatterns(
  { panicPatterns }: Plan,
  context: PlanContext,
): readonly RegExp[] {
  if (panicPatterns !== undefined) return compilePatterns(panicPatterns);
  return context.panicPatterns ?? DEFAULT_PANIC_PATTERNS;
}

/**
 * Returns the first panic of each node, or else the fatal line of one that has `crashed`. `declared` lists the patterns of the
 * exits that are by design.
 */
export async function findPanics(
  directory: string,
  patterns: readonly RegExp[],
  crashed: readonly NodeName[] = [],
  declared: readonly RegExp[] = [],
  findExcuses?: (node: NodeName) => PanicExcuses & { readonly skippedLines?: number | undefined },
): Promise<Panic[]> {
  if (patterns.length === 0) return [];
  const clean = (raw: string): string => {
    const line = toPlainText(raw);
    return declared.some((pattern) => line.search(pattern) >= 0) ? '' : line;
  };
  const panics = await Promise.all(
    nodeLogs(directory).map(async ([node, file]) => {
      const { skippedLines = 0, ...excuses } = findExcuses?.(node) ?? {};
      const search = (wanted: readonly RegExp[]): Promise<Panic | undefined> => {
        let line = 0;
        const lines = redactedLines(file, (raw) => (++line > skippedLines ? clean(raw) : ''));
        return findPanic(node, lines, wanted, excuses);
      };
      const panic = await search(patterns);
      if (panic !== undefined || !crashed.includes(node)) return panic;
      const fatal = await search(FATAL_PATTERNS);
      return fatal && { ...fatal, isFatalLine: true };
    }),
  );
  return panics.filter((panic) => panic !== undefined);
}

/** Returns the last lines of each node's log. */
export function logTails(
  directory: string,
  count: number = TAIL_LINES,
): Record<NodeName, string[]> {
  const tails = nodeLogs(directory).map(([node, file]) => [
    node,
    selectTail(lastLines(file, SCANNED_LINES), count),
  ]);
  return Object.fromEntries(tails) as Record<NodeName, string[]>;
}

/** Omits the frames of stack traces and repeated lines, which would hide the last errors of a log. */
export function selectTail(log: readonly string[], count: number = TAIL_LINES): string[] {
  const all = log.filter((line) => !/^\s*$|^\s+at /.test(line));
  const lines = all.filter((line, i) => all.lastIndexOf(line) === i);
  return lines.slice(-count).map((line) => redactLog(line).slice(0, MAX_LINE_LENGTH));
}

/** Logs are masked before they are searched, so a pattern that contains a secret would never match. */
export function rejectMaskedPatterns(patterns: readonly string[] = []): void {
  const masked = patterns.find((pattern) => redact(pattern) !== pattern);
  if (masked === undefined) return;
  throw new UserError(
    `--log-pattern "${redact(masked)}" contains a secret, which is masked in the logs.`,
    `Write .+ in place of ${MASK}.`,
  );
}

/** Returns the name and the log file of each node. A node can have any name. */
export function nodeLogs(directory: string): (readonly [node: NodeName, file: string])[] {
  return listLogs(directory)
    .filter((name) => name !== CLIENT_LOG)
    .map((name) => [basename(name, '.log'), join(directory, name)]);
}

/** Empties the logs of an abandoned start, whose errors must not count as panics of the run. */
export function truncateLogs(dir: string): void {
  for (const [, file] of nodeLogs(dir)) truncateSync(file);
}
