/**
 * Builds the verdict for a property. Anomalies are verified independently, and a pass requires observations and a
 * successful self-check.
 */
import type { History } from '../../history/event.ts';
import { pairCalls } from '../calls.ts';
import type { Anomaly, Judged, Verdict } from '../verdict.ts';
import type { Calls, Property } from './property.ts';

/** The maximum number of anomalies to verify and report. The metrics count all of them. */
const REPORTED_MAX = 20;

/** Checks a property. Throws `MalformedHistory` only for histories that a reader would have rejected. */
export function judgeProperty(
  history: History,
  property: Property,
  { verdictOnly = false }: { readonly verdictOnly?: boolean | undefined } = {},
): Verdict {
  const calls = callsOf(history);
  const found = property.judge(calls);
  const { name } = property;
  const judged = (valid: Verdict['valid']): Judged => ({
    checker: `${name} ${found.keys} ${found.keys === 1 ? 'key' : 'keys'}`,
    operations: calls.all.length,
    keys: found.keys,
    properties: [{ name, valid, demands: property.demands, figures: found.figures }],
    onlyProperties: true,
  });
  const unknown = (reason: 'not-applicable' | 'nothing-to-check' | 'crashed-check', why: string) =>
    ({ ...judged('unknown'), valid: 'unknown', reason, why: `${name}: ${why}` }) as const;
  if (found.anomalies.length > 0) {
    const anomalies = found.anomalies.slice(0, REPORTED_MAX);
    const wrong = anomalies.map((anomaly) => wrongWith(property, calls, anomaly)).find(Boolean);
    if (wrong !== undefined)
      return unknown(
        'crashed-check',
        `the evidence failed verification: ${wrong}. This is a bug in the checker.`,
      );
    return { ...judged(false), valid: false, anomalies };
  }
  if (found.unfit !== undefined) return unknown('not-applicable', found.unfit);
  if (found.observed === 0)
    return unknown(
      'nothing-to-check',
      `nothing was observed that could violate this property. ${property.wants}`,
    );
  if (property.plants === undefined || verdictOnly) return { ...judged(true), valid: true };
  const planted = property.plants(calls);
  const seen = planted.filter((copy) => property.judge(copy).anomalies.length > 0).length;
  if (seen < planted.length)
    return unknown(
      'crashed-check',
      `the self-check detected only ${seen} of ${planted.length} injected violations. This is a bug in the checker.`,
    );
  return {
    ...judged(true),
    valid: true,
    ...(planted.length > 0 ? { power: { planted: planted.length, found: seen } } : { weak: true }),
  };
}

/** Converts a history to the form that properties use. Throws `MalformedHistory` if its events cannot be paired. */
export function callsOf({ header, events }: History): Calls {
  return { header, all: pairCalls(events, () => undefined)[0]?.calls ?? [] };
}

/** Describes what is wrong with the evidence, or returns undefined if it holds. */
function wrongWith(property: Property, calls: Calls, anomaly: Anomaly): string | undefined {
  const { type, operations } = anomaly;
  const ops = operations.flatMap(
    (index) => calls.all.find(({ invoke }) => invoke.index === index) ?? [],
  );
  const [first, last] = [ops[0], ops.at(-1)];
  if (first === undefined || last === undefined || ops.length < operations.length)
    return `${type}: an operation is not in the history`;
  if (property.verify === undefined) return `${type}: the property has no verifier`;
  const wrong = property.verify({ calls, anomaly, ops, first, last });
  return wrong && `${type}: ${wrong}`;
}
