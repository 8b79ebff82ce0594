/** Formats the summary of a test: why it failed, how it compares with a challenge's limits, and any caveats. */
import { drawText } from '../../base/diagram/draw-text.ts';
import { describeOwnStall } from '../../base/own-stall.ts';
import { wrap } from '../../base/wrap.ts';
import type { LimitResult } from '../challenges.ts';
import type { Valid } from '../checkers/results.ts';
import { type NodeExit, describeExit } from '../nodes/nodes.ts';
import type { TestResult } from '../run-test.ts';
import type { Analysis } from '../store/stored-test.ts';
import type { TestOptions } from '../test-options.ts';
import type { Problem } from '../checkers/workload-result.ts';
import { type TrackedMessage, selectRelevantMessages, toTraceEvents } from './relevant-messages.ts';

const COLUMNS = 100;
const ROWS = 30;

/**
 * Returns Maelstrom's closing line verbatim, because scripts match on it. A crash fails the test regardless of the
 * verdict, so it is reported instead, with the output that may show its cause.
 */
export function closingLine(valid: Valid, crashed: readonly NodeExit[] = []): string {
  const [first] = crashed;
  if (first !== undefined) {
    const nodes = [...new Set(crashed.map(({ node }) => node))].join(', ');
    return `${describeExit(first)}\nThe test failed because ${nodes} crashed.`;
  }
  if (valid === true) return 'Everything looks good! ヽ(‘ー`)ノ';
  if (valid === false) return 'Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻';
  return 'Errors occurred during analysis, but no anomalies found. ಠ~ಠ';
}

/** Explains the problems, with a diagram of the messages relevant to the first one. */
export function explainProblems(
  { problems, history }: Pick<Analysis, 'problems' | 'history'>,
  messages: readonly TrackedMessage[],
): string {
  const [first] = problems;
  if (first === undefined) return '';
  const sentences = problems.slice(0, 5).flatMap(({ why }) => ['', ...paragraph(why)]);
  const more = problems.length > 5 ? ['', `and ${problems.length - 5} more problems`] : [];
  const diagram = drawProblem(first, messages, history);
  return [
    'Why',
    ...sentences,
    ...more,
    ...(diagram === '' ? [] : ['', diagram.trimEnd()]),
    '',
  ].join('\n');
}

function paragraph(text: string): string[] {
  return text
    .split('\n')
    .flatMap((line) => wrap(line, COLUMNS - 2))
    .map((line) => `  ${line}`);
}

function drawProblem(
  problem: Problem,
  messages: readonly TrackedMessage[],
  history: Analysis['history'],
): string {
  const relevant = selectRelevantMessages(messages, problem, history);
  return relevant.length === 0
    ? ''
    : drawText(toTraceEvents(relevant), { rows: ROWS, keyless: true });
}

/** The measurements of a run that are not stored with the test, so that `maelstrom analyze` cannot report them. */
export interface RunFacts extends Pick<TestResult, 'lost' | 'load' | 'lateMs' | 'stallMs'> {
  readonly options: TestOptions;
  /** Whether the recovery period before the final reads was shortened. */
  readonly quick?: boolean;
}

/** Returns warnings about conditions that limit what the run shows, such as partitions that dropped no messages. */
export function listCaveats(
  { history, valid }: Pick<Analysis, 'history' | 'valid'>,
  { options, lost, load, lateMs, stallMs, quick }: RunFacts,
): string[] {
  const remarks: string[] = [];
  if (options.nemesis.includes('partition') && options.nodes.length > 1 && lost === 0) {
    const reason = history.some(({ f }) => f === 'start-partition')
      ? 'The partitions dropped no messages, so this run did not test them.'
      : 'No partition occurred during this run.';
    remarks.push(`${reason} Try a shorter --nemesis-interval or a longer --time-limit.`);
  }
  if (load.due > 20 && load.made < 0.9 * load.due)
    remarks.push(
      `The clients could not sustain --rate: they sent ${load.made} of ${load.due} requests. Increase --concurrency or make the nodes respond faster.`,
    );
  if (lateMs > 50)
    remarks.push(
      `This machine was overloaded: messages were delivered up to ${Math.round(lateMs)} ms late, which inflates the latencies.`,
    );
  const stall = describeOwnStall(stallMs);
  if (valid !== true && stall !== undefined) remarks.push(stall);
  if (quick === true && valid === false && history.some(({ final }) => final))
    remarks.push(
      'The recovery period before the final reads was shortened. Nodes that gossip infrequently may not have converged; allow the full period.',
    );
  return remarks;
}

/** Formats each limit of a challenge with the measured value and whether it passed. */
export function formatChallenge(
  title: string,
  valid: Valid,
  limits: readonly LimitResult[],
): string {
  const rows = limits.map(({ name, below, unit, value, passed }) => {
    const formatted = value === undefined ? 'not measured' : `${round(value)} ${unit}`.trimEnd();
    return `  ${passed ? 'pass' : 'FAIL'}  ${name.padEnd(24)}${formatted.padEnd(12)} (below ${`${below} ${unit}`.trimEnd()})`;
  });
  const verdict = `  ${valid === true ? 'pass' : 'FAIL'}  correct`;
  return [`Challenge ${title}`, verdict, ...rows].join('\n');
}

function round(x: number): number {
  return Number(x.toFixed(1));
}
