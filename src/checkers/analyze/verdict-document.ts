/** Defines the fields that `results.json` and the output of `hermes check --json` have in common. */
import { firstWhere } from '../../base/first-where.ts';
import { given } from '../../base/given.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Anomaly, Unknown, Valid, Verdict } from '../verdict.ts';
import { explainWeakness } from '../weak.ts';

/** The verdict fields of every JSON document about a history. */
export interface VerdictDocument {
  readonly valid: Verdict['valid'];
  readonly anomalies: readonly Anomaly[];
  readonly reason?: Unknown['reason'];
  readonly why?: string;
  readonly ops: number;
  /** The number of the operations that succeeded. A run counts them only for a pass, and a check only if it has finished. */
  readonly succeeded?: number;
  readonly keys: number;
  readonly checker: string;
  readonly checkMs: number | null;
  /** For an invalid history, the operations that demonstrate the violation, with their outcomes. */
  readonly evidence: readonly HistoryEvent[];
  readonly power?: Valid['power'];
  readonly weak?: boolean;
  /** The reason why a valid verdict is only weak evidence. It is present if `weak` is set. */
  readonly weakReason?: string;
  /** For valid transactions, whether the requested models are proved. If false, the check only found no anomaly. */
  readonly proved?: boolean;
  /** For transactions, the consistency models that were requested and those that are refuted. */
  readonly consistency?: Verdict['consistency'];
  /** The result of each property (`set`, `counter`, …), with its statistics. */
  readonly properties?: Verdict['properties'];
  /** Set if only property checkers such as `set` or `bank` ran, so the verdict says nothing about linearizability. */
  readonly onlyProperties?: true;
  /** For a test file, the comparison with serial runs. */
  readonly comparison?: Verdict['comparison'];
  /** The verdict that a failed run would have without its anomalies, unless that is a clean pass. */
  readonly remainder?: Verdict['remainder'];
}

/** Returns the fields that derive from the verdict. The caller adds the evidence, which needs the history. */
export function verdictPart(verdict: Verdict): Omit<VerdictDocument, 'evidence'> {
  const { valid, checker, operations, keys, checkMs } = verdict;
  const { consistency, properties, onlyProperties, comparison, remainder } = verdict;
  return {
    valid,
    anomalies: verdict.valid === false ? verdict.anomalies : [],
    ...(verdict.valid === 'unknown' && { reason: verdict.reason, why: verdict.why }),
    ...(verdict.valid === true &&
      given({
        power: verdict.power,
        weak: verdict.weak,
        proved: verdict.proved,
        succeeded: verdict.succeeded,
      })),
    ...(verdict.valid === true &&
      verdict.weak === true && { weakReason: explainWeakness(verdict) }),
    ops: operations,
    keys,
    checker,
    checkMs: checkMs ?? null,
    ...given({ consistency, properties, onlyProperties, comparison, remainder }),
  };
}

/** Returns the invocations and completions of the operations that the anomalies refer to, in order. */
export function evidenceOf(
  anomalies: readonly Anomaly[],
  events: readonly HistoryEvent[],
): HistoryEvent[] {
  const evidenceIndices = new Set(
    anomalies.flatMap(({ operations, optional }) => [...operations, ...(optional ?? [])]),
  );
  const pendingProcesses = new Set<unknown>();
  const evidence: HistoryEvent[] = [];
  let at = 0;
  for (const start of findInvocations(evidenceIndices, events))
    for (at = Math.max(at, start); at === start || pendingProcesses.size > 0; at++) {
      const event = events[at];
      if (event === undefined) break;
      const isCited = event.type === 'invoke' && evidenceIndices.has(event.index);
      if (isCited) pendingProcesses.add(event.process);
      if (isCited || (event.type !== 'invoke' && pendingProcesses.delete(event.process)))
        evidence.push(event);
    }
  return evidence;
}

/** Returns the positions of the events with the given indices, in ascending order. */
function findInvocations(indices: ReadonlySet<number>, events: readonly HistoryEvent[]): number[] {
  const positions: number[] = [];
  for (const index of indices) {
    const at = firstWhere(events.length, (i) => (events[i] as HistoryEvent).index >= index);
    // The indices of a history that was built in code may be out of order.
    if (events[at]?.index !== index)
      return events.flatMap((event, i) => (indices.has(event.index) ? i : []));
    positions.push(at);
  }
  return positions.sort((a, b) => a - b);
}

/**
 * Returns the anomalies that cite operations, each with the time at which its evidence was complete, earliest first.
 * Checkers list anomalies by key or by type, so the first in their list need not be the first in time.
 */
export function sortByTime(
  anomalies: readonly Anomaly[],
  events: readonly HistoryEvent[],
): { readonly anomaly: Anomaly; readonly evidence: HistoryEvent[]; readonly endNs: number }[] {
  const cited = evidenceOf(anomalies, events);
  return anomalies
    .flatMap((anomaly) => {
      const evidence = evidenceOf([anomaly], cited);
      // An indeterminate operation can time out long after the anomaly was observed.
      const last = evidence.findLast(({ type }) => type !== 'info');
      return last === undefined ? [] : [{ anomaly, evidence, endNs: last.time }];
    })
    .toSorted((a, b) => a.endNs - b.endNs);
}
