/** The end of a test in words: why it failed, what it reached, and what might deceive. */
import { drawText } from '../../base/diagram/draw-text.ts';
import { wrap } from '../../base/wrap.ts';
import type { Measured } from '../challenges.ts';
import type { Valid } from '../judge/results.ts';
import type { TestResult } from '../run-test.ts';
import type { Judged } from '../store/stored-test.ts';
import type { TestOptions } from '../test-options.ts';
import type { Problem } from '../workloads/workload.ts';
import { type Letter, lettersThatMatter, traceOf } from './matter.ts';

const COLUMNS = 100;
const ROWS = 30;

/** Scripts look for these sentences. */
export function closingLine(valid: Valid): string {
  if (valid === true) return 'Everything looks good! ヽ(‘ー`)ノ';
  if (valid === false) return 'Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻';
  return 'Errors occurred during analysis, but no anomalies found. ಠ~ಠ';
}

/** The problems in sentences, and for the first a diagram of the messages that have to do with it. */
export function whyText(
  { problems, history }: Pick<Judged, 'problems' | 'history'>,
  letters: readonly Letter[],
): string {
  const [first] = problems;
  if (first === undefined) return '';
  const sentences = problems.slice(0, 5).flatMap(({ why }) => ['', ...paragraph(why)]);
  const more = problems.length > 5 ? ['', `and ${problems.length - 5} more of the kind`] : [];
  const drawn = diagramOf(first, letters, history);
  return ['Why', ...sentences, ...more, ...(drawn === '' ? [] : ['', drawn.trimEnd()]), ''].join(
    '\n',
  );
}

function paragraph(text: string): string[] {
  return text
    .split('\n')
    .flatMap((line) => wrap(line, COLUMNS - 2))
    .map((line) => `  ${line}`);
}

function diagramOf(
  problem: Problem,
  letters: readonly Letter[],
  history: Judged['history'],
): string {
  const some = lettersThatMatter(letters, problem, history);
  return some.length === 0 ? '' : drawText(traceOf(some), { rows: ROWS, keyless: true });
}

/** Of a run that has just ended. */
export interface RunFacts extends Pick<TestResult, 'lost' | 'load' | 'lateMs'> {
  readonly options: TestOptions;
  /** The pause before the last reads was cut short. */
  readonly quick?: boolean;
}

/** What a person should know whatever the verdict. */
export function remarksText(
  { history, valid }: Pick<Judged, 'history' | 'valid'>,
  { options, lost, load, lateMs, quick }: RunFacts,
): string[] {
  const remarks: string[] = [];
  if (options.nemesis.includes('partition') && options.nodes.length > 1 && lost === 0) {
    const none = history.some(({ f }) => f === 'start-partition')
      ? 'The partitions lost no message: this run says nothing of them.'
      : 'No partition fell into this run.';
    remarks.push(`${none} Try a shorter --nemesis-interval or a longer --time-limit.`);
  }
  if (load.due > 20 && load.made < 0.9 * load.due)
    remarks.push(
      `Clients were busy: ${load.made} of ${load.due} requests were made. More --concurrency, or faster answers, would keep to --rate.`,
    );
  if (lateMs > 50)
    remarks.push(
      `This machine was busy: messages came up to ${Math.round(lateMs)} ms late. Latencies are too high by that.`,
    );
  if (quick === true && valid === false && history.some(({ final }) => final))
    remarks.push(
      'The pause before the last reads was cut short. Nodes that speak seldom may have had more to say: give them the whole pause.',
    );
  return remarks;
}

/** Each limit of a challenge, what was reached, pass or fail. */
export function challengeText(title: string, valid: Valid, limits: readonly Measured[]): string {
  const rows = limits.map(({ name, below, unit, value, passed }) => {
    const said = value === undefined ? 'not measured' : `${round(value)} ${unit}`.trimEnd();
    return `  ${passed ? 'pass' : 'FAIL'}  ${name.padEnd(24)}${said.padEnd(12)} (below ${`${below} ${unit}`.trimEnd()})`;
  });
  const verdict = `  ${valid === true ? 'pass' : 'FAIL'}  correct`;
  return [`Challenge ${title}`, verdict, ...rows].join('\n');
}

function round(x: number): number {
  return Number(x.toFixed(1));
}
