/**
 * Builds the verdict for a property. Anomalies are verified independently, and a pass requires observations and a
 * successful self-check.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { History } from '../../history/event.ts';
import type { Call } from '../calls.ts';
import { pairCalls } from '../pair-calls.ts';
import { type Unreadable, readablePart } from '../unreadable.ts';
import type { Anomaly, Unknown, VerdictBase, Verdict } from '../verdict.ts';
import { REPORTED_MAX } from './findings.ts';
import type { Calls, Evidence, Property, PropertyOutcome } from './property.ts';
import { runSelfCheck } from './self-check.ts';

/** Checks a property. Throws `MalformedHistory` only for histories that a reader would have rejected. */
export function checkProperty(
  history: History,
  property: Property,
  { verdictOnly = false }: { readonly verdictOnly?: boolean | undefined } = {},
): Verdict {
  const recorded = toCalls(history);
  const unreadable = property.findUnreadable?.(recorded) ?? [];
  const calls = readableCalls(recorded, property, unreadable);
  const found = withUnreadable(property.check(calls), unreadable);
  const { name } = property;
  const baseVerdict = (valid: Verdict['valid']): VerdictBase => ({
    checker: `${name} ${found.keys} ${found.keys === 1 ? 'key' : 'keys'}`,
    operations: recorded.all.length,
    keys: found.keys,
    properties: [{ name, valid, demands: property.demands, figures: found.figures }],
    onlyProperties: true,
  });
  const unknown = (reason: Unknown['reason'], why: string) =>
    ({ ...baseVerdict('unknown'), valid: 'unknown', reason, why: `${name}: ${why}` }) as const;
  if (found.anomalies.length > 0) {
    const anomalies = found.anomalies.slice(0, REPORTED_MAX);
    const problem = verifyAnomalies(property, calls, anomalies);
    if (problem !== undefined)
      return unknown(
        'crashed-check',
        `the evidence failed verification: ${problem}. This is a bug in the checker.`,
      );
    return { ...baseVerdict(false), valid: false, anomalies };
  }
  if (found.ambiguity !== undefined) return unknown('ambiguous', found.ambiguity);
  if (found.inapplicable !== undefined) return unknown('not-applicable', found.inapplicable);
  if (found.observed === 0)
    return unknown(
      'nothing-to-check',
      `nothing was observed that could violate this property. ${property.requires}`,
    );
  if (property.mutations === undefined || verdictOnly) return { ...baseVerdict(true), valid: true };
  const power = runSelfCheck(property, calls);
  if (power.found < power.planted)
    return unknown(
      'crashed-check',
      `the self-check detected only ${power.found} of ${power.planted} injected violations. This is a bug in the checker.`,
    );
  return { ...baseVerdict(true), valid: true, ...(power.planted > 0 ? { power } : { weak: true }) };
}

/** Returns the part of the history that the property can interpret. */
function readableCalls(
  recorded: Calls,
  property: Property,
  unreadable: readonly Unreadable[],
): Calls {
  const { mayRefute } = property;
  const readable = { ...recorded, all: readablePart(unreadable, property)(recorded.all) };
  if (mayRefute === undefined) return readable;
  const byKey = Map.groupBy(unreadable, ({ call }) => call.invoke.key);
  const isRefutable = (type: string, last: Call): boolean =>
    [last.invoke.key, undefined].some(
      (key) => byKey.get(key)?.findLast((each) => mayRefute(each, type, last)) !== undefined,
    );
  return { ...readable, isRefutable };
}

/** Prevents a pass if some operations are unreadable. */
function withUnreadable(
  found: PropertyOutcome,
  unreadable: readonly Unreadable[],
): PropertyOutcome {
  const [first] = unreadable;
  if (first === undefined) return found;
  const metrics = found.anomalies.length > 0 && found.figures;
  const figures = { ...metrics, unreadable: unreadable.length };
  const { observed, keys, anomalies } = found;
  return { observed, keys, anomalies, figures, inapplicable: first.why };
}

/** Pairs the events of a history into operations. Throws `MalformedHistory` if its events cannot be paired. */
export function toCalls({ header, events, nemesis }: History): Calls {
  return { header, nemesis, all: pairCalls(events, () => undefined)[0]?.calls ?? [] };
}

/** Returns the reason why a reported anomaly is not real, or undefined if the property's verifier confirms them all. */
function verifyAnomalies(
  property: Property,
  calls: Calls,
  anomalies: readonly Anomaly[],
): string | undefined {
  const evidence: Evidence[] = [];
  for (const anomaly of anomalies) {
    const ops = anomaly.operations.flatMap((index) => findCall(calls, index) ?? []);
    const first = ops[0];
    const last = ops.at(-1);
    if (first === undefined || last === undefined || ops.length < anomaly.operations.length)
      return `${anomaly.type}: an operation is not in the history`;
    if (property.verify === undefined) return `${anomaly.type}: the property has no verifier`;
    evidence.push({ calls, anomaly, ops, first, last });
  }
  const relevant = { ...calls, all: property.selectRelevant?.(calls, evidence) ?? calls.all };
  for (const each of evidence) {
    const problem = property.verify?.({ ...each, calls: relevant });
    if (problem) return `${each.anomaly.type}: ${problem}`;
  }
  return undefined;
}

/** Returns the operation whose invocation has the given event index. */
function findCall({ all }: Calls, index: number): Call | undefined {
  const call = all[firstWhere(all.length, (i) => (all[i] as Call).invoke.index >= index)];
  // The indices of a history that was built in code may be out of order.
  return call?.invoke.index === index ? call : all.find(({ invoke }) => invoke.index === index);
}
