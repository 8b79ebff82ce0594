/** Formats transactional anomalies, with a line per transaction and a sentence per dependency. */
import { plural } from '../base/format.ts';
import { wrap } from '../base/wrap.ts';
import { canonicalName, strongestSatisfied } from '../checkers/elle/models.ts';
import type { ShownTxn } from '../checkers/elle/txn-text.ts';
import type { Anomaly, Consistency } from '../checkers/verdict.ts';
import { cycleText } from './cycle-text.ts';
import { COLUMNS, type Line } from './text.ts';

export type ShownTransaction = Pick<ShownTxn, 'name' | 'event' | 'text'>;

/** Returns the transactions of an anomaly, or none if it comes from another checker. */
export function transactionsIn({ detail }: Anomaly): readonly ShownTransaction[] {
  return listed<ShownTransaction>(detail?.['transactions']);
}

/** Returns the edges of the anomaly's cycle with their explanations, or none if it is not a cycle. */
export function edgesIn({ detail }: Anomaly): readonly { readonly why: string }[] {
  return listed(detail?.['cycle']);
}

/** A user's checker may put anything in `detail`. */
function listed<T>(x: unknown): readonly T[] {
  return Array.isArray(x) ? (x as readonly T[]) : [];
}

/** Describes a valid verdict on transactions. */
export function describeValidTransactions(
  { asked }: Consistency,
  operations: number,
  keys: number,
): string {
  return `${plural(operations, 'transaction')} on ${plural(keys, 'key')} show no violation of ${asked.join(', ')}`;
}

/** Lists which consistency models are refuted and which are not. */
export function modelLines(consistency: Consistency | undefined): Line[] {
  if (consistency === undefined) return [];
  const { asked, refuted, not, alsoNot, incomplete } = consistency;
  const lines: Line[] = [];
  const kept = asked.filter((name) => !refuted.includes(name));
  if (refuted.length > 0) lines.push(['refuted', refuted.join(', ')]);
  if (kept.length > 0 && refuted.length > 0) lines.push(['not refuted', kept.join(', ')]);
  if (not.length > 0) {
    const alreadyListed = new Set(refuted.map(canonicalName));
    const rest = (names: readonly string[]): string[] =>
      names.filter((name) => !alreadyListed.has(name));
    const [weakest, between] = [rest(not), rest(alsoNot)];
    if (weakest.length > 0) lines.push(['weakest', weakest.join(', ')]);
    if (between.length > 0) lines.push(['also refuted', between.join(', ')]);
    const holding = strongestSatisfied(new Set([...not, ...alsoNot]), asked);
    if (holding.length > 0) lines.push(['not refuted', holding.join(', ')]);
  }
  const unproved = incomplete.filter((name) => !refuted.includes(name));
  if (unproved.length > 0)
    lines.push([
      'incomplete',
      `${unproved.join(', ')}: not refuted, but the checker cannot detect every violation`,
    ]);
  return lines;
}

/** Returns the transactions of an anomaly and its explanation, or nothing if it comes from another checker. */
export function transactionLines(anomaly: Anomaly): string[] {
  const shown = transactionsIn(anomaly);
  if (shown.length === 0) return [];
  const steps = edgesIn(anomaly);
  const width = Math.max(...shown.map(({ name }) => name.length));
  const transactions = shown.flatMap(({ name, event, text }) =>
    hanging(`${name.padEnd(width)}  event ${event}: ${text}`, width + 4),
  );
  const drawn = cycleText(anomaly);
  const drawing = drawn.length === 0 ? [] : ['', ...drawn];
  if (steps.length === 0) return [...transactions, ...drawing, '', ...hanging(anomaly.why, 2)];
  return [
    ...transactions,
    ...drawing,
    '',
    ...steps.flatMap((step, i) =>
      hanging(i > 0 && i === steps.length - 1 ? `But ${step.why}` : step.why, 4),
    ),
  ];
}

function hanging(text: string, indent: number): string[] {
  return wrap(text, COLUMNS - indent).map((line, i) =>
    i === 0 ? `  ${line}` : `${' '.repeat(indent)}${line}`,
  );
}
