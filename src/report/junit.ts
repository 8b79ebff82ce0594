/** Formats runs as JUnit XML for CI systems. */
import { listSignatures } from '../checkers/known-failures.ts';
import { findTrace } from '../checkers/steps/step-events.ts';
import { formatReplayedTrace } from '../checkers/steps/trace-text.ts';
import type { Verdict } from '../checkers/verdict.ts';
import type { RunOutcome } from '../runner/run/results/results.ts';
import { escapeXml } from '../base/escape-xml.ts';
import { redactReport } from '../base/secrets.ts';
import { NOT_ATOMIC } from '../checkers/serial/serial-events.ts';
import { formatFindings } from '../checkers/serial/difference-text.ts';
import type { History } from '../history/event.ts';
import { faultsNearAnomaly } from './faults-near.ts';
import { summarizeAnomalies } from './verdict-text.ts';

export interface TestSuite {
  readonly name: string;
  readonly valid: Verdict['valid'];
  /** The reason for the verdict, which is reported if no test case shows it. */
  readonly why: string;
  /** Whether `why` makes a pass weak. */
  readonly isWeak?: boolean;
  readonly cases: readonly TestCase[];
}

export interface TestCase {
  readonly classname: string;
  readonly name: string;
  readonly durationMs: number;
  /** It is undefined if the test passed. */
  readonly outcome: TestOutcome | undefined;
  /** It is set if the pass is weak. */
  readonly weakReason?: string | undefined;
}

export interface TestOutcome {
  readonly element: 'failure' | 'error' | 'skipped';
  readonly type: string;
  readonly message: string;
  readonly text: string;
}

/**
 * An invalid verdict is a failure, and an unknown one is an error, unless `--known` accepts it. `variant` distinguishes
 * runs with the same seed, and `history` supplies the faults near the first anomaly.
 */
export function toTestCase(run: RunOutcome, variant = '', history?: History): TestCase {
  const outcome = runOutcome(run, history);
  return {
    classname: `${run.system}.${run.workload}`,
    name: variant === '' ? `seed ${run.seed}` : `seed ${run.seed}, ${variant}`,
    durationMs: run.durationMs,
    outcome: outcome && run.known ? { ...outcome, element: 'skipped' } : outcome,
    weakReason: run.weakReason,
  };
}

/** Makes an unknown suite pass, as `--unknown-ok` does. */
export function skipErrors(suite: TestSuite): TestSuite {
  const cases = listCases(suite).map((each): TestCase =>
    each.outcome === undefined
      ? each
      : { ...each, outcome: { ...each.outcome, element: 'skipped' } },
  );
  return { ...suite, valid: true, isWeak: false, cases };
}

/** Adds a test case for a verdict that no single run explains, as when a shard is missing. */
function listCases({ name, valid, why, isWeak, cases }: TestSuite): readonly TestCase[] {
  const verdict = { classname: name, name: 'verdict', durationMs: 0, outcome: undefined };
  if (valid === true && isWeak) return [...cases, { ...verdict, weakReason: why }];
  const element = valid === false ? 'failure' : 'error';
  if (valid === true || cases.some(({ outcome }) => outcome?.element === element)) return cases;
  const type = valid === false ? 'invalid' : 'unknown';
  const outcome = { element, type, message: why, text: why } as const;
  return [...cases, { ...verdict, outcome }];
}

/** Formats a JUnit document with one test suite. */
export function junitXml(suite: TestSuite): string {
  const cases = listCases(suite);
  const count = (element: TestOutcome['element']): number =>
    cases.filter(({ outcome }) => outcome?.element === element).length;
  const seconds = cases.reduce((sum, { durationMs }) => sum + durationMs / 1000, 0);
  const totals = `name="${escapeXml(suite.name)}" tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" time="${seconds.toFixed(3)}"`;
  const skipped = count('skipped') > 0 ? ` skipped="${count('skipped')}"` : '';
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites ${totals}>`,
    `  <testsuite ${totals}${skipped}>`,
    ...cases.flatMap(testCase).map(redactReport),
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

function testCase({ classname, name, durationMs, outcome, weakReason }: TestCase): string[] {
  const openingTag = `    <testcase classname="${escapeXml(classname)}" name="${escapeXml(name)}" time="${(durationMs / 1000).toFixed(3)}"`;
  if (weakReason !== undefined)
    return [
      `${openingTag}>`,
      `      <system-out>weak: ${escapeXml(weakReason)}</system-out>`,
      '    </testcase>',
    ];
  if (outcome === undefined) return [`${openingTag}/>`];
  const { element, type, message, text } = outcome;
  // JUnit's schema has no type attribute for a skipped test.
  const typeAttribute = element === 'skipped' ? '' : ` type="${escapeXml(type)}"`;
  return [
    `${openingTag}>`,
    `      <${element}${typeAttribute} message="${escapeXml(message)}">${escapeXml(text)}</${element}>`,
    '    </testcase>',
  ];
}

function runOutcome(run: RunOutcome, history: History | undefined): TestOutcome | undefined {
  if (run.valid === true) return undefined;
  const signatures = listSignatures(run).map((signature) => `signature: ${signature}`);
  const ending = [...formatFindings(run.comparison), ...signatures, `repeat: ${run.again}`].join(
    '\n',
  );
  if (run.valid === 'unknown') {
    const type = run.reason ?? 'unknown';
    return { element: 'error', type, message: run.why ?? '', text: ending };
  }
  const [first] = run.anomalies;
  const anomalyLines = run.anomalies.map((anomaly) => {
    const { type, key, why } = anomaly;
    const heading = `${type}${key === undefined ? '' : ` (key ${key})`}: ${why}`;
    const trace = type === NOT_ATOMIC ? undefined : findTrace(anomaly);
    return [heading, ...(trace === undefined ? [] : formatReplayedTrace(trace))].join('\n');
  });
  const near = first && history ? faultsNearAnomaly(history, first) : [];
  const faultLines = near.map((fault) => `faults near: ${fault}`);
  return {
    element: 'failure',
    type: first?.type ?? 'invalid',
    message: summarizeAnomalies(run.anomalies),
    text: [...anomalyLines.toSpliced(1, 0, ...faultLines), ending].join('\n'),
  };
}
