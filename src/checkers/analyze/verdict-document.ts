/** The part that `results.json` and the output of `hermes check --json` have in common. */
import { given } from '../../base/given.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Anomaly, Unknown, Valid, Verdict } from '../verdict.ts';

/** What every JSON document about a history says of its verdict. */
export interface VerdictDocument {
  readonly valid: Verdict['valid'];
  readonly anomalies: readonly Anomaly[];
  readonly reason?: Unknown['reason'];
  readonly why?: string;
  readonly ops: number;
  readonly keys: number;
  readonly checker: string;
  readonly checkMs: number | null;
  /** Invalid: the operations that suffice to show it, with their outcomes. */
  readonly evidence: readonly HistoryEvent[];
  readonly power?: Valid['power'];
  readonly weak?: boolean;
  /** Transactions: which consistency models were asked for, which are refuted. */
  readonly consistency?: Verdict['consistency'];
  /** The result of each property (`set`, `counter`, …), with its numbers. */
  readonly properties?: Verdict['properties'];
  /** True: nothing but properties was judged. */
  readonly onlyProperties?: true;
}

/** The part of the document that the verdict gives. The caller adds the evidence, which needs the history. */
export function verdictPart(verdict: Verdict): Omit<VerdictDocument, 'evidence'> {
  const { valid, checker, operations, keys, checkMs } = verdict;
  const { consistency, properties, onlyProperties } = verdict;
  return {
    valid,
    anomalies: verdict.valid === false ? verdict.anomalies : [],
    ...(verdict.valid === 'unknown' && { reason: verdict.reason, why: verdict.why }),
    ...(verdict.valid === true && given({ power: verdict.power, weak: verdict.weak })),
    ops: operations,
    keys,
    checker,
    checkMs: checkMs ?? null,
    ...given({ consistency, properties, onlyProperties }),
  };
}

/** The operations that the anomalies name: their invocations and completions, in order. */
export function evidenceOf(
  anomalies: readonly Anomaly[],
  events: readonly HistoryEvent[],
): HistoryEvent[] {
  const wanted = new Set(
    anomalies.flatMap(({ operations, optional }) => [...operations, ...(optional ?? [])]),
  );
  const open = new Set<unknown>();
  return events.filter((event) => {
    if (event.type !== 'invoke') return open.delete(event.process);
    if (wanted.has(event.index)) open.add(event.process);
    return wanted.has(event.index);
  });
}
