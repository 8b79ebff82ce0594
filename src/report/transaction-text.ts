/** Formats transactional anomalies, with a line per transaction and a sentence per dependency. */
import { plural } from '../base/format.ts';
import { wrap } from '../base/wrap.ts';
import type { RefutationCase } from '../checkers/elle/explain-refutation.ts';
import {
  MODEL_NAMES,
  canonicalName,
  explainUnproved,
  isDecidedByAnomalies,
  requiredExtensions,
  strongestSatisfied,
} from '../checkers/elle/models.ts';
import type { ShownTxn } from '../checkers/elle/txn-text.ts';
import type { Anomaly, Consistency } from '../checkers/verdict.ts';
import { cycleText } from './cycle-text.ts';
import { COLUMNS, type Line } from './text.ts';

export type ShownTransaction = Pick<ShownTxn, 'name' | 'event' | 'text'>;

/** Returns the transactions of an anomaly, or none if it comes from another checker. */
export function transactionsIn({ detail }: Anomaly): readonly ShownTransaction[] {
  return asArray<ShownTransaction>(detail?.['transactions']);
}

/** Returns the edges of the anomaly's cycle with their explanations, or none if it is not a cycle. */
export function edgesIn({ detail }: Anomaly): readonly { readonly why: string }[] {
  return asArray(detail?.['cycle']);
}

/** Returns the cycles that refute an isolation level, one per order of the writes, or none for other anomalies. */
export function casesIn({ detail }: Anomaly): readonly RefutationCase[] {
  return asArray(detail?.['cases']);
}

/**
 * Returns the value if it is an array, and an empty array otherwise, because a custom checker may put anything in an
 * anomaly's `detail`.
 */
function asArray<T>(x: unknown): readonly T[] {
  return Array.isArray(x) ? (x as readonly T[]) : [];
}

/** Describes a valid verdict on transactions. */
export function describeValidTransactions(
  { asked: requestedModels }: Consistency,
  operations: number,
  keys: number,
  proved: boolean | undefined,
): string {
  const subject = `${plural(operations, 'transaction')} on ${plural(keys, 'key')}`;
  const verb =
    proved === true ? (operations === 1 ? 'satisfies' : 'satisfy') : 'show no violation of';
  return `${subject} ${verb} ${requestedModels.join(', ')}`;
}

/** Lists which consistency models are refuted and which are not. */
export function modelLines(consistency: Consistency | undefined): Line[] {
  if (consistency === undefined) return [];
  const { refuted, not, alsoNot, incomplete } = consistency;
  const lines: Line[] = [];
  if (refuted.length > 0) lines.push(['refuted', refuted.join(', ')]);
  if (not.length > 0) {
    const alreadyListed = new Set(refuted.map(canonicalName));
    const withoutListed = (names: readonly string[]): string[] =>
      names.filter((name) => !alreadyListed.has(name));
    const weakest = withoutListed(not);
    const otherRefuted = withoutListed(alsoNot);
    if (weakest.length > 0) lines.push(['weakest', weakest.join(', ')]);
    if (otherRefuted.length > 0) lines.push(['also refuted', otherRefuted.join(', ')]);
  }
  if (not.length > 0) lines.push(...remainingLines(consistency));
  for (const name of incomplete)
    if (!refuted.includes(name))
      lines.push([
        'not proved',
        `${name}: ${consistency.missingOrders?.[name] ?? explainUnproved(name)}`,
      ]);
  return lines;
}

/**
 * Lists the requested and the strongest models that no anomaly violates. Once one model is refuted, no order of the
 * transactions is sought, so only the models that the anomalies alone decide have been checked.
 */
function remainingLines({ asked, refuted, not, alsoNot, untimed }: Consistency): Line[] {
  const needTimes = MODEL_NAMES.filter((name) => untimed && requiredExtensions([name]).realtime);
  const omitted = [...refuted, ...needTimes];
  const requested = refuted.length > 0 ? asked.filter((name) => !omitted.includes(name)) : [];
  const strongest = strongestSatisfied(new Set([...not, ...alsoNot, ...needTimes]), asked).filter(
    (name) => !asked.some((each) => canonicalName(each) === name),
  );
  const names = [...requested, ...strongest];
  const checked = names.filter(isDecidedByAnomalies);
  const others = names.filter((name) => !checked.includes(name));
  const lines: Line[] = [];
  if (checked.length > 0) lines.push(['not refuted', checked.join(', ')]);
  if (others.length > 0) lines.push(['not checked', `${others.join(', ')} (use --expect)`]);
  return lines;
}

/** Returns the transactions of an anomaly and its explanation, or nothing if it comes from another checker. */
export function transactionLines(anomaly: Anomaly): string[] {
  const anomalyTxns = transactionsIn(anomaly);
  if (anomalyTxns.length === 0) return [];
  const steps = edgesIn(anomaly);
  const width = Math.max(...anomalyTxns.map(({ name }) => name.length));
  const transactions = anomalyTxns.flatMap(({ name, event, text }) =>
    wrapHanging(`${name.padEnd(width)}  event ${event}: ${text}`, width + 4),
  );
  const cases = casesIn(anomaly);
  if (cases.length > 0)
    return [
      ...transactions,
      '',
      ...wrapHanging(String(anomaly.detail?.['introduction']), 2),
      ...caseLines(cases),
    ];
  const diagramLines = cycleText(anomaly);
  const diagram = diagramLines.length === 0 ? [] : ['', ...diagramLines];
  if (steps.length === 0) return [...transactions, ...diagram, '', ...wrapHanging(anomaly.why, 2)];
  return [
    ...transactions,
    ...diagram,
    '',
    ...steps.flatMap((step, i) =>
      wrapHanging(i > 0 && i === steps.length - 1 ? `But ${step.why}` : step.why, 4),
    ),
  ];
}

/**
 * The maximum number of cycles to print for a refuted isolation level. The HTML report and `--json` include all of
 * them.
 */
const MAX_SHOWN_CASES = 8;

function caseLines(cases: readonly RefutationCase[]): string[] {
  const hiddenCount = cases.length - MAX_SHOWN_CASES;
  const lines = cases
    .slice(0, MAX_SHOWN_CASES)
    .flatMap(({ condition, summary, cycle }) => [
      '',
      ...(condition === '' ? [] : wrapHanging(condition, 2)),
      ...[summary, ...cycle.map(({ why }) => why)].flatMap((text) => wrapHanging(text, 6, 4)),
    ]);
  return hiddenCount > 0
    ? [...lines, '', `  and ${plural(hiddenCount, 'more cycle')} (--json lists them all)`]
    : lines;
}

function wrapHanging(text: string, indent: number, firstIndent = 2): string[] {
  return wrap(text, COLUMNS - indent).map(
    (line, i) => ' '.repeat(i === 0 ? firstIndent : indent) + line,
  );
}
