/** Formats a verdict for an 80-column terminal, including the few operations that demonstrate an anomaly. */
import { count, duration, plural } from '../base/format.ts';
import { printable } from '../base/printable.ts';
import { wordOf } from '../base/words.ts';
import { wrap } from '../base/wrap.ts';
import { listSignatures } from '../checkers/known-failures.ts';
import { getSignature, interleaveSignatures } from '../checkers/signature.ts';
import type {
  Anomaly,
  Invalid,
  VerdictBase,
  Unknown,
  Valid,
  Verdict,
} from '../checkers/verdict.ts';
import { explainWeakness } from '../checkers/weak.ts';
import type { History } from '../history/event.ts';
import { faultsNearAnomaly, listEvidence } from './faults-near.ts';
import { describeValidProperties, propertyLines } from './property-text.ts';
import { modelLines, transactionLines, describeValidTransactions } from './transaction-text.ts';
import {
  COLUMNS,
  type ContextLine,
  formatUnwrapped,
  type Line,
  labelled,
  labelRows,
  painter,
  selectContext,
  withText,
} from './text.ts';
import { violationLines } from './violation-text.ts';
import { type TimelineOperation, timeline } from './timeline.ts';
import { stepsSection } from './steps-text.ts';
import { assertionLines } from './assertion-text.ts';
import { SUITE_CAVEAT, suiteFailureLines } from './suite-text.ts';
import { countDifferences, formatFindings } from '../checkers/serial/difference-text.ts';
import { NOT_ATOMIC } from '../checkers/serial/serial-events.ts';
import { comparisonLines } from './serial-text.ts';

export interface VerdictTextInput {
  readonly verdict: Verdict;
  /** The checked history, which supplies the timeline and the faults near an anomaly. */
  readonly history: History;
  /** Lines that follow the evidence of an invalid verdict, and say whether the failure is known. */
  readonly context?: readonly ContextLine[];
  /** Lines to append, such as the files and the repeat command. */
  readonly more?: readonly Line[];
  /** Shortens the lines below a valid verdict. */
  readonly selectPassLines?: ((lines: readonly Line[]) => Line[]) | undefined;
  readonly color?: boolean;
  /** Adds the algorithms that were used, their running time and the result of the self-check. */
  readonly verbose?: boolean;
}

/** Matches the verdict at the start of a line. */
const VERDICT_LABEL = /^(?:✔ valid(?: \(.*?\))?|✘ invalid|\? unknown)/gm;

/** Returns several lines without a trailing line break. */
export function verdictText(input: VerdictTextInput): string {
  const paint = painter(input.color === true);
  const { verdict, history, context = [], more = [], verbose = false } = input;
  const lines =
    verdict.valid === true
      ? [verdictLine(verdict)]
      : verdict.valid === false
        ? addContext(invalidLines(verdict, history, context), selectContext(context))
        : unknownLines(verdict);
  const internals = verbose ? listInternals(verdict) : [];
  const compared = comparisonLines(verdict.comparison, verdict.valid === true);
  const limits = verdict.valid === true ? validLines(verdict) : [];
  const signatures = labelRows('signature', listSignatures(verdict));
  const all = [...limits, ...compared, ...internals, ...more, ...helpLine(verdict)];
  const select = verdict.valid === true ? input.selectPassLines : undefined;
  const rest = (select?.(all) ?? all).flatMap(labelled);
  const style = verdict.valid === 'unknown' ? 'yellow' : verdict.valid ? 'green' : 'red';
  // Colors are added last, so that color codes in the history are removed with the other control characters.
  return printable([...lines, ...signatures.map(formatUnwrapped), ...rest].join('\n')).replaceAll(
    VERDICT_LABEL,
    (label) => paint(style, label),
  );
}

/** A caveat may mean that the failure is no bug, so it precedes the evidence. */
function addContext(lines: readonly string[], context: readonly Line[]): string[] {
  const { true: caveats = [], false: others = [] } = Object.groupBy(
    context,
    ([label]) => `${label === 'caveat'}`,
  );
  return [...lines.toSpliced(1, 0, ...caveats.flatMap(labelled)), ...others.flatMap(labelled)];
}

/** Formats a verdict on one line, for batches and `--verdict-only`. */
export function verdictLine(verdict: Verdict): string {
  switch (verdict.valid) {
    case true:
      return `✔ ${validLabel(verdict)}   ${describeValid(verdict)}`;
    case false:
      return `✘ invalid   ${printable(summarizeAnomalies(verdict.anomalies))}`;
    case 'unknown':
      return `? unknown   ${verdict.reason}: ${printable(verdict.why)}`;
  }
}

/** Returns the word `valid`, with a caveat if the requested consistency models are not proved. */
export function validLabel({ proved }: Pick<Valid, 'proved'>): string {
  return proved === false ? 'valid (no anomaly found, not proved)' : 'valid';
}

type ValidSummary = Pick<Valid, 'operations' | 'succeeded' | 'keys' | 'proved' | 'weak'> & {
  readonly [K in 'consistency' | 'properties' | 'onlyProperties']?: VerdictBase[K] | undefined;
};

/** Describes what a valid verdict establishes, and says if the pass is weak. */
export function describeValid(summary: ValidSummary): string {
  return `${describeGuarantee(summary)}${summary.weak === true ? ' (weak)' : ''}`;
}

function describeGuarantee(summary: ValidSummary): string {
  const { keys, consistency, properties = [], onlyProperties } = summary;
  // A checker may count only a part of the history, such as the commands of a suite.
  const operations = Math.min(summary.operations, summary.succeeded ?? Infinity);
  if (consistency !== undefined)
    return describeValidTransactions(consistency, operations, keys, summary.proved);
  if (onlyProperties === true) return describeValidProperties(properties, operations, keys);
  return summary.operations === 0
    ? `the replicas agree on ${plural(keys, 'key')}`
    : `${plural(operations, 'operation')} on ${plural(keys, 'key')} are linearizable`;
}

function validLines(verdict: Valid): Line[] {
  const lines: Line[] = [...modelLines(verdict.consistency), ...propertyLines(verdict.properties)];
  if (verdict.properties?.some(({ inSuite }) => inSuite)) lines.push(['caveat', SUITE_CAVEAT]);
  if (verdict.weak === true) lines.push(['weak', explainWeakness(verdict)]);
  return lines;
}

function listInternals(verdict: Verdict): Line[] {
  const { checker, checkMs, operations, consistency, onlyProperties } = verdict;
  if (checker === 'none') return [];
  const time = checkMs === undefined ? '' : `${duration(checkMs)}, `;
  if (verdict.valid !== true) return [['checker', `${time}${checker}`]];
  const isProved = operations > 0 && consistency === undefined && !onlyProperties;
  const { power } = verdict;
  return withText([
    ['checker', `${time}${checker}${isProved ? '; linearization found and verified' : ''}`],
    [
      'self-check',
      power &&
        `${count(power.found)} of ${count(power.planted)} artificial violations were detected`,
    ],
  ]);
}

function unknownLines({ why, detail, keys, properties, comparison }: Unknown): string[] {
  const head = wrap(why, COLUMNS - 12);
  const lines: Line[] = [];
  const decided = detail?.['decided'];
  if (typeof decided === 'number' && keys > 1)
    lines.push(['decided', `${count(decided)} of ${plural(keys, 'key')}`]);
  lines.push(...propertyLines(properties));
  return [
    ...head.map((line, i) => `${i === 0 ? '? unknown   ' : ' '.repeat(12)}${line}`),
    ...formatFindings(comparison),
    ...lines.flatMap(labelled),
  ];
}

/** The number of anomalies that are shown in full. The rest are only counted. */
const MAX_SHOWN_ANOMALIES = 2;
const MAX_COUNTED_SIGNATURES = 5;

function invalidLines(
  verdict: Invalid,
  history: History,
  context: readonly ContextLine[],
): string[] {
  const { consistency, properties, comparison } = verdict;
  const anomalies = interleaveSignatures(
    verdict.anomalies.filter(({ type }) => type !== NOT_ATOMIC),
  );
  const shown = anomalies
    .slice(0, MAX_SHOWN_ANOMALIES)
    .flatMap((anomaly, i) =>
      i > 0 && anomaly.type === 'assertion' && isSameEvidence(anomaly, anomalies[0])
        ? [
            `✘ invalid   ${headline(anomaly)}`,
            '',
            ...indented(`${anomaly.why} The evidence is the same.`),
            '',
          ]
        : [...anomalyLines(anomaly, history), ...findingLines(anomaly, context)],
    );
  if (comparison?.differences.length) {
    const label = comparison.atomic === undefined ? '? unknown' : '✘ invalid';
    shown.push(
      `${label}   ${countDifferences(comparison.differences)}`,
      ...formatFindings(comparison),
    );
  }
  const lines = [
    ...labelRows('and', countHidden(anomalies)),
    ...modelLines(consistency),
    ...propertyLines(properties),
  ];
  return [...shown, ...lines.flatMap(labelled)];
}

function findingLines(anomaly: Anomaly, context: readonly ContextLine[]): string[] {
  const lines = selectContext(context, anomaly).flatMap(labelled);
  return lines.length === 0 ? [] : [...lines, ''];
}

/** Counts the anomalies that are not shown, and those of each signature that is not shown at all. */
function countHidden(anomalies: readonly Anomaly[]): string[] {
  const hidden = anomalies.slice(MAX_SHOWN_ANOMALIES);
  if (hidden.length === 0) return [];
  const shown = anomalies.slice(0, MAX_SHOWN_ANOMALIES).map(getSignature);
  const others = [...Map.groupBy(hidden, getSignature)]
    .filter(([signature]) => !shown.includes(signature))
    .map(([signature, { length }]) => `${count(length)} × ${signature}`);
  const omitted = others.length - MAX_COUNTED_SIGNATURES;
  return [
    `${plural(hidden.length, 'more anomaly', 'more anomalies')} (--json lists them all)${others.length === 0 ? '' : ', including:'}`,
    ...others.slice(0, MAX_COUNTED_SIGNATURES),
    ...(omitted > 0 ? [plural(omitted, 'more signature')] : []),
  ];
}

function isSameEvidence(anomaly: Anomaly, other: Anomaly | undefined): boolean {
  const observedNs = anomaly.detail?.['observedNs'];
  if (observedNs === undefined) return false;
  return anomaly.key === other?.key && observedNs === other?.detail?.['observedNs'];
}

/** Names the leading anomaly and counts the others. Pages, lists and JUnit files introduce a failure with this. */
export function summarizeAnomalies(anomalies: readonly Anomaly[]): string {
  // The differences from serial runs follow the other anomalies in the evidence.
  const first = anomalies.find(({ type }) => type !== NOT_ATOMIC) ?? anomalies[0];
  if (first === undefined) return 'an anomaly';
  const more = `, and ${plural(anomalies.length - 1, 'more anomaly', 'more anomalies')}`;
  return `${headline(first)}${anomalies.length > 1 ? more : ''}`;
}

/** Summarizes an anomaly on one line. */
export function headline({ type, form, key, detail }: Anomaly): string {
  const of = key === undefined ? '' : `key ${key}: `;
  switch (type) {
    case 'nonlinearizable':
      return `${of}no order of its operations explains what clients saw`;
    case 'nonlinearizable-updates':
      return `${of}no order of its updates explains what clients saw`;
    case 'divergent':
      return typeof detail?.['episode'] === 'number'
        ? `${of}the replicas differed after episode ${detail['episode']}`
        : `${of}the replicas differ after all faults were healed`;
    case 'invariant':
      return 'the replicas violated an invariant of their protocol';
    case 'crash':
      return `${typeof detail?.['node'] === 'string' ? detail['node'] : 'a replica'} crashed`;
    case 'invariant-violation':
      return `the invariant ${form} was violated`;
    case 'assertion':
      return detail?.['kind'] === 'assert'
        ? `the assertion at ${form} failed`
        : `the assertion "${form}" was violated`;
    case NOT_ATOMIC:
      return `the ${form} matches no serial order`;
    case 'lost-object':
      return 'all nodes have lost an object of the set-up';
    case 'no-recovery':
      return 'the system did not recover from the faults';
    case 'failed-command':
      return `the command ${form} failed`;
    case 'outage':
      return `no client was served for ${duration(Number(detail?.['outageMs']))}`;
    case 'panic':
      return `${String(detail?.['node'])} logged a panic`;
    default:
      return `${of}${type}${form === 'phantom' && type !== 'phantom-row' ? ' (phantom)' : ''}`;
  }
}

/** Returns whether the anomaly violates linearizability, of all operations or only of the updates. */
export function isNonlinearizable({ type }: Pick<Anomaly, 'type'>): boolean {
  return type.startsWith('nonlinearizable');
}

function anomalyLines(anomaly: Anomaly, history: History): string[] {
  const lines = [`✘ invalid   ${headline(anomaly)}`, ''];
  const txns = [
    ...transactionLines(anomaly),
    ...violationLines(anomaly),
    ...assertionLines(anomaly),
    ...suiteFailureLines(anomaly, history),
  ];
  if (txns.length > 0) return [...lines, ...txns, ''];
  const operations = collectOperations(anomaly, history);
  if (operations.length > 0 && operations.length <= DRAWN_MAX)
    lines.push(...timeline(operations), '');
  if (operations.some((o) => o.optional) && operations.length <= DRAWN_MAX)
    lines.push(
      ...indented('┄ indeterminate: no valid order exists whether or not it took effect.'),
      '',
    );
  lines.push(...indented(anomaly.why));
  const logged = anomaly.detail?.['log'];
  if (Array.isArray(logged))
    lines.push(
      ...logged
        .filter(Boolean)
        .slice(-5)
        .map((line) => `    ${String(line)}`),
    );
  const of = anomaly.detail?.['of'];
  if (typeof of === 'number') lines.push(...indented(describeEvidenceSize(anomaly, of)));
  if (isNonlinearizable(anomaly) && anomaly.form !== undefined)
    lines.push(...labelled(['anomaly', anomaly.form]));
  const evidence = operations.map(({ call }) => call);
  const near = faultsNearAnomaly(history, anomaly, evidence);
  lines.push(...labelRows('faults near', near).flatMap(labelled));
  return [...lines, ...stepsSection(anomaly), ''];
}

/** An anomaly with more operations than this is not drawn. */
const DRAWN_MAX = 12;

/** Says how few of the key's `of` operations demonstrate the anomaly. */
export function describeEvidenceSize(
  { operations, optional = [], detail }: Anomaly,
  of: number,
): string {
  const n = operations.length;
  const agrees = detail?.['confirmed'] === true ? ' (a second checker agrees)' : '';
  const open = optional.length === 0 ? '' : `, with ${count(optional.length)} more for context`;
  return `${count(n)} of ${plural(of, 'operation')} on this key ${n === 1 ? 'suffices' : 'suffice'} to show it${open}${agrees}.`;
}

function collectOperations(anomaly: Anomaly, history: History): TimelineOperation[] {
  return listEvidence(history, anomaly).map((call) => ({
    call,
    // An acknowledged operation did happen, although the proof does not rely on that.
    optional: anomaly.optional?.includes(call.invoke.index) === true && call.end?.type !== 'ok',
    marked: call.invoke.index === anomaly.operations.at(-1),
  }));
}

function indented(text: string): string[] {
  return wrap(text, COLUMNS - 2).map((line) => `  ${line}`);
}

/** Suggests help commands for the technical terms in the verdict. */
function helpLine(verdict: Verdict): Line[] {
  const terms =
    verdict.valid === false
      ? verdict.anomalies.map(({ type }) => type.replace(/^non(?=linearizable)/, ''))
      : verdict.valid === 'unknown'
        ? ['unknown', verdict.reason]
        : [];
  const explained = [...new Set(terms)].filter((word) => wordOf(word) !== undefined);
  return explained.length === 0
    ? []
    : [['help', explained.map((word) => `hermes help ${word}`).join(' · ')]];
}
