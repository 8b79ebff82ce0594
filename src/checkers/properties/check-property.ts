/**
 * Builds the verdict for a property. Anomalies are verified independently, and a pass requires observations and a
 * successful self-check.
 */
import type { History } from '../../history/event.ts';
import { pairCalls } from '../calls.ts';
import type { Anomaly, VerdictBase, Verdict } from '../verdict.ts';
import type { Calls, Property } from './property.ts';

/** The maximum number of anomalies to verify and report. The metrics count all of them. */
const REPORTED_MAX = 20;

/** Checks a property. Throws `MalformedHistory` only for histories that a reader would have rejected. */
export function checkProperty(
  history: History,
  property: Property,
  { verdictOnly = false }: { readonly verdictOnly?: boolean | undefined } = {},
): Verdict {
  const calls = toCalls(history);
  const found = property.check(calls);
  const { name } = property;
  const baseVerdict = (valid: Verdict['valid']): VerdictBase => ({
    checker: `${name} ${found.keys} ${found.keys === 1 ? 'key' : 'keys'}`,
    operations: calls.all.length,
    keys: found.keys,
    properties: [{ name, valid, demands: property.demands, figures: found.figures }],
    onlyProperties: true,
  });
  const unknown = (reason: 'not-applicable' | 'nothing-to-check' | 'crashed-check', why: string) =>
    ({ ...baseVerdict('unknown'), valid: 'unknown', reason, why: `${name}: ${why}` }) as const;
  if (found.anomalies.length > 0) {
    const anomalies = found.anomalies.slice(0, REPORTED_MAX);
    const problem = anomalies
      .map((anomaly) => verifyEvidence(property, calls, anomaly))
      .find(Boolean);
    if (problem !== undefined)
      return unknown(
        'crashed-check',
        `the evidence failed verification: ${problem}. This is a bug in the checker.`,
      );
    return { ...baseVerdict(false), valid: false, anomalies };
  }
  if (found.inapplicable !== undefined) return unknown('not-applicable', found.inapplicable);
  if (found.observed === 0)
    return unknown(
      'nothing-to-check',
      `nothing was observed that could violate this property. ${property.requires}`,
    );
  if (property.mutations === undefined || verdictOnly) return { ...baseVerdict(true), valid: true };
  const mutants = property.mutations(calls);
  const seen = mutants.filter((copy) => property.check(copy).anomalies.length > 0).length;
  if (seen < mutants.length)
    return unknown(
      'crashed-check',
      `the self-check detected only ${seen} of ${mutants.length} injected violations. This is a bug in the checker.`,
    );
  return {
    ...baseVerdict(true),
    valid: true,
    ...(mutants.length > 0 ? { power: { planted: mutants.length, found: seen } } : { weak: true }),
  };
}

/** Converts a history to the form that properties use. Throws `MalformedHistory` if its events cannot be paired. */
export function toCalls({ header, events }: History): Calls {
  return { header, all: pairCalls(events, () => undefined)[0]?.calls ?? [] };
}

/** Describes what is wrong with the evidence, or returns undefined if it holds. */
function verifyEvidence(property: Property, calls: Calls, anomaly: Anomaly): string | undefined {
  const { type, operations } = anomaly;
  const ops = operations.flatMap(
    (index) => calls.all.find(({ invoke }) => invoke.index === index) ?? [],
  );
  const [first, last] = [ops[0], ops.at(-1)];
  if (first === undefined || last === undefined || ops.length < operations.length)
    return `${type}: an operation is not in the history`;
  if (property.verify === undefined) return `${type}: the property has no verifier`;
  const problem = property.verify({ calls, anomaly, ops, first, last });
  return problem && `${type}: ${problem}`;
}
