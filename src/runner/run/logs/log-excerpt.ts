/** Selects a bounded number of log lines from each node, around the moment at which a run went wrong. */
import { stripVTControlCharacters } from 'node:util';
import { given } from '../../../base/given.ts';
import type { NodeName } from '../../../base/operation.ts';
import { printable } from '../../../base/printable.ts';
import { redactLog } from '../../../base/secrets.ts';
import { truncate } from '../../../base/truncate.ts';
import { sortByTime } from '../../../checkers/analyze/verdict-document.ts';
import type { Anomaly, Verdict } from '../../../checkers/verdict.ts';
import { DEFAULT_PANIC_PATTERNS, FATAL_PATTERNS } from '../../../cluster/exits/failure-reports.ts';
import type { RunDirectory } from '../../../history/store.ts';
import type { History } from '../../../history/event.ts';
import type { Plan } from '../../plan/plan.ts';
import type { LogTime } from './log-times.ts';
import { findPanic } from './panics.ts';
import { readLines } from '../../../history/log-files.ts';
import { nodeLogs } from './run-logs.ts';

export interface LogExcerpt {
  readonly focus: { readonly name: string; readonly timeNs: number };
  readonly nodes: readonly NodeExcerpt[];
}

export interface NodeExcerpt {
  readonly node: NodeName;
  /** The time at which the log appeared. It is unknown for simulated nodes. */
  readonly startNs: number | undefined;
  /** The number of lines in the whole log. */
  readonly total: number;
  /** The number of the line that reports why the node crashed. The excerpt surrounds it, whatever the focus is. */
  readonly fatalLine?: number;
  /** Consecutive lines, numbered from 1, without secrets or control characters. */
  readonly lines: readonly {
    readonly line: number;
    readonly timeNs: number;
    readonly text: string;
  }[];
}

interface LoggedRun {
  readonly plan: Plan;
  readonly history: Pick<History, 'events'>;
  /** The lines of `events.jsonl`. */
  readonly samples: readonly Readonly<Record<string, unknown>>[];
}

type Outcome = { readonly valid: Verdict['valid']; readonly anomalies: readonly Anomaly[] };
type Times = ReadonlyMap<NodeName, readonly LogTime[]>;

/** The nodes share this many lines equally, so that a verbose node cannot crowd out the others. */
const MAX_LINES = 2000;
const MAX_LINE_LENGTH = 500;
/** The share of the lines that may follow the focus. It is small because causes come before their effects. */
const AFTER_SHARE = 0.25;

/** Returns the excerpt for a run that is not valid, or undefined if the run has no timestamped logs. */
export async function readLogExcerpt(
  directory: RunDirectory,
  run: LoggedRun,
  outcome: Outcome,
  maxLines: number = MAX_LINES,
): Promise<LogExcerpt | undefined> {
  if (outcome.valid === true) return undefined;
  const isSimulated = run.plan.sim !== undefined;
  const times = await (isSimulated ? readSimulatedTimes(directory) : readTimes(directory));
  const logs = nodeLogs(directory.nodes).filter(([node]) => times.has(node));
  if (logs.length === 0) return undefined;
  const focus = findFocus(run, outcome, times);
  const limit = Math.ceil(maxLines / logs.length);
  const nodes = logs.map(async ([node, file]): Promise<NodeExcerpt> => {
    const records = times.get(node) ?? [];
    const total = records.at(-1)?.lines ?? 0;
    const before = records.findLast(({ time }) => time <= focus.timeNs)?.lines ?? 0;
    const fatalLine = await findFatalLine(node, file, outcome);
    const wanted = Math.max(
      limit,
      (fatalLine ?? focus.lines?.[node] ?? before) + Math.floor(limit * AFTER_SHARE),
    );
    const last = Math.min(total, wanted);
    let line = Math.max(0, last - limit);
    let next = 0;
    const lines = [];
    for await (const text of readLines(file, line)) {
      if (++line > last) break;
      while (records[next]!.lines < line) next++;
      // The text of a simulated line starts with the time, which the report shows separately.
      const shown = isSimulated ? text.replace(/^\S+ /, '') : text;
      lines.push({ line, timeNs: records[next]!.time, text: sanitize(shown) });
    }
    const startNs = isSimulated ? undefined : records[0]?.time;
    return { node, startNs, total, ...given({ fatalLine }), lines };
  });
  return { focus, nodes: await Promise.all(nodes) };
}

/** Thousands of lines of stack traces may separate the fatal line from the exit. */
async function findFatalLine(
  node: NodeName,
  file: string,
  { anomalies }: Outcome,
): Promise<number | undefined> {
  const crash = anomalies.find(({ type, detail }) => type === 'crash' && detail?.['node'] === node);
  if (crash === undefined) return undefined;
  const stored = crash.detail?.['fatalLine'] as number | null | undefined;
  if (stored !== undefined) return stored ?? undefined;
  // If the anomaly does not say whether there is such a line, the log is searched for it.
  const patterns = [...DEFAULT_PANIC_PATTERNS, ...FATAL_PATTERNS];
  return (await findPanic(node, readLines(file), patterns))?.line;
}

/** Masks secrets before it truncates the line, because half of a secret would not be recognized. */
function sanitize(line: string): string {
  const plain = stripVTControlCharacters(line.slice(0, MAX_LINE_LENGTH * 16).trimEnd());
  return truncate(printable(redactLog(plain)), MAX_LINE_LENGTH);
}

/**
 * Returns the earliest of the anomalous responses, reported log lines and crashes, or else the end of the run. A
 * reported line is also given by its number, because thousands of lines can share its time.
 */
function findFocus(
  { history: { events }, samples }: LoggedRun,
  { anomalies }: Outcome,
  times: Times,
): LogExcerpt['focus'] & { readonly lines?: Readonly<Record<NodeName, number>> } {
  const responses = sortByTime(anomalies, events).map(({ endNs }) => ({
    name: 'the first anomaly',
    timeNs: endNs,
  }));
  const reported = anomalies.flatMap(({ detail: { node, line } = {} }) => {
    if (typeof node !== 'string' || typeof line !== 'number') return [];
    const timeNs = times.get(node)?.find(({ lines }) => lines >= line)?.time;
    const name = `line ${line} of ${node}`;
    return timeNs === undefined ? [] : [{ name, timeNs, lines: { [node]: line } }];
  });
  const crashes = samples
    .filter(({ type }) => type === 'exit' && responses.length + reported.length === 0)
    .map(({ node, time }) => ({ name: `the exit of ${String(node)}`, timeNs: Number(time) }));
  const endNs = Math.max(Number(samples.at(-1)?.['time'] ?? 0), events.at(-1)?.time ?? 0);
  const [first] = [...responses, ...reported, ...crashes].toSorted((a, b) => a.timeNs - b.timeNs);
  return first ?? { name: 'the end of the run', timeNs: endNs };
}

/** Reads `log-times.jsonl`. A missing or damaged file yields the records that precede the damage. */
async function readTimes({ logTimes }: RunDirectory): Promise<Times> {
  const times = new Map<NodeName, LogTime[]>();
  try {
    for await (const text of readLines(logTimes)) {
      const record = JSON.parse(text) as LogTime;
      if (!Number.isFinite(record.time) || !Number.isInteger(record.lines)) break;
      times.getOrInsertComputed(record.node, (): LogTime[] => []).push(record);
    }
  } catch {
    // The rest of the report does not depend on the logs.
  }
  return times;
}

/** Reads the virtual time, in seconds, with which each line of a simulated node starts. */
async function readSimulatedTimes({ nodes }: RunDirectory): Promise<Times> {
  const times = new Map<NodeName, LogTime[]>();
  for (const [node, file] of nodeLogs(nodes)) {
    const records = times.getOrInsertComputed(node, (): LogTime[] => []);
    for await (const text of readLines(file)) {
      const time = Math.round(Number.parseFloat(text) * 1e9) || (records.at(-1)?.time ?? 0);
      records.push({ time, node, lines: records.length + 1 });
    }
  }
  return times;
}
