/** Draws the verdict from the recorded results of a test's assertions. */
import { duration, plural } from '../../base/format.ts';
import type { History } from '../../history/event.ts';
import { type Call, isOk } from '../calls.ts';
import { callsByKey } from '../pair-calls.ts';
import type { PropertyResult, Unknown, Verdict } from '../verdict.ts';
import { describeViolation, verifyObservation } from './evidence.ts';
import {
  ASSERTION_KINDS,
  type AssertionKind,
  ASSERTIONS,
  findSettlement,
  listAssertions,
  listObservations,
  type ObserveEvent,
  type Settlement,
} from './observations.ts';
import { adviseOnTimeouts } from './timeout-advice.ts';
import { findScope } from '../serial/serial-events.ts';

interface Assessment {
  readonly kind: AssertionKind;
  readonly name: string;
  /** The first violating observation of each key. */
  readonly violations: readonly ObserveEvent[];
  /** Why the assertion is neither satisfied nor violated. */
  readonly doubt: Doubt | undefined;
}

type Doubt = Pick<Unknown, 'reason' | 'why'>;

export function checkAssertions(history: History): Verdict {
  const settlement = findSettlement(history);
  const byKey = new Map(callsByKey(history.events).map(({ key, calls }) => [key, calls]));
  const all = listObservations(history);
  const assessments = ASSERTION_KINDS.flatMap((kind) =>
    listAssertions(history.header, kind).map((name) => assess(kind, name, all, settlement)),
  );
  const calls = [...byKey.values()].flat();
  const base = {
    checker: `${ASSERTIONS} ${plural(byKey.size, 'key')}`,
    operations: calls.length,
    keys: byKey.size,
    properties: assessments.map((each) => summarize(each, settlement)),
    onlyProperties: true as const,
  };
  const violated = assessments.filter(({ violations }) => violations.length > 0);
  const callsOf = ({ key }: ObserveEvent): readonly Call[] => byKey.get(key) ?? [];
  const flaw = violated
    .flatMap(({ violations }) => violations)
    .map((observation) => verifyObservation(observation, callsOf(observation)))
    .find((each) => each !== undefined);
  if (flaw !== undefined) {
    const why = `The evidence failed verification: ${flaw}. This is a bug in hermes.`;
    return { ...base, valid: 'unknown', reason: 'crashed-check', why };
  }
  if (violated.length > 0) {
    const anomalies = violated.map((each) => describeViolation(each, callsOf, history));
    return { ...base, valid: false, anomalies };
  }
  const doubt =
    findMissingChecks(history) ??
    findUntestedAction(calls) ??
    assessments.find((each) => each.doubt?.reason === 'crashed-check')?.doubt ??
    findUnsettled(settlement) ??
    assessments.find((each) => each.doubt !== undefined)?.doubt;
  if (doubt !== undefined) return { ...base, valid: 'unknown', ...doubt };
  return { ...base, valid: true, ...findInsensitive(assessments, settlement) };
}

function assess(
  kind: AssertionKind,
  name: string,
  all: readonly ObserveEvent[],
  settlement: Settlement | undefined,
): Assessment {
  const relevant = kind === 'eventually' ? selectFinal(all, settlement) : all;
  const failing = relevant.filter(({ value }) => value.violated.includes(name));
  const firsts = [...Map.groupBy(failing, ({ key }) => key).values()].flatMap(
    ([first]) => first ?? [],
  );
  // An `eventually` assertion has not had its time unless the state has settled.
  const isEarly = kind === 'eventually' && settlement?.outcome !== 'settled';
  const assessment = { kind, name, violations: isEarly ? [] : firsts };
  const crashed = relevant.find(({ value }) => value.errors?.[name] !== undefined);
  if (crashed !== undefined) {
    const { errors, state = null, name: key } = crashed.value;
    const why = `${errors?.[name]}. The state of ${key} was ${JSON.stringify(state).slice(0, 200)}.`;
    return { ...assessment, doubt: { reason: 'crashed-check', why } };
  }
  if (isEarly && firsts.length > 0) {
    const why = `"${name}" did not hold yet for ${plural(firsts.length, 'key')} when the run was stopped.`;
    return { ...assessment, doubt: { reason: 'not-settled', why } };
  }
  if (kind !== 'sometimes' && relevant.length === 0) {
    const why = `"${name}" was never evaluated, because no key was observed.`;
    return { ...assessment, doubt: { reason: 'nothing-to-check', why } };
  }
  if (kind === 'sometimes' && !settlement?.assertions[name]?.held) {
    const why = `"${name}" never held, so the run did not reach the situation that it describes. Try a longer --time-limit, or more --concurrency.`;
    return { ...assessment, doubt: { reason: 'nothing-to-check', why } };
  }
  return { ...assessment, doubt: undefined };
}

function selectFinal(
  all: readonly ObserveEvent[],
  settlement: Settlement | undefined,
): ObserveEvent[] {
  const latest = new Map(all.map((event) => [event.key, event]));
  for (const key of settlement?.unobserved?.keys ?? []) latest.delete(key);
  return [...latest.values()];
}

function summarize(
  { kind, name, violations, doubt }: Assessment,
  settlement: Settlement | undefined,
): PropertyResult {
  const { held = 0, mutants = 0, rejected = 0 } = settlement?.assertions[name] ?? {};
  const figures = kind === 'sometimes' ? { held } : { held, mutants, rejected };
  return {
    name,
    valid: violations.length > 0 ? false : doubt === undefined || 'unknown',
    demands: kind,
    figures: violations.length > 0 ? { violatingKeys: violations.length } : figures,
  };
}

function findMissingChecks(history: History): Doubt | undefined {
  const { header } = history;
  const hasOthers = header.checks?.some((name) => name !== ASSERTIONS) === true;
  const count =
    listAssertions(header, 'always').length + listAssertions(header, 'eventually').length;
  if (hasOthers || count > 0 || findScope(history) !== undefined) return undefined;
  return {
    reason: 'nothing-to-check',
    why: 'The test has no "always", "eventually", "checks" or "atomic: true", and hermes cannot tell whether its actions assert anything.',
  };
}

function findUntestedAction(calls: readonly Call[]): Doubt | undefined {
  for (const [action, own] of Map.groupBy(calls, ({ invoke }) => invoke.f))
    if (!own.some(isOk))
      return {
        reason: 'no-response',
        why: `The action ${action} never succeeded in ${plural(own.length, 'attempt')} (last error: ${own.at(-1)?.end?.error}).${adviseOnTimeouts([own.at(-1)?.end?.error])}`,
      };
  return undefined;
}

function findUnsettled(settlement: Settlement | undefined): Doubt | undefined {
  if (settlement === undefined)
    return { reason: 'not-served', why: 'The run ended before its final observations.' };
  const { unobserved, outcome, changing, waitedMs } = settlement;
  if (unobserved !== undefined)
    return {
      reason: 'not-served',
      why: `observe failed for ${plural(unobserved.keys.length, 'key')} after all faults were healed (last error: ${unobserved.error}).${adviseOnTimeouts([unobserved.error])}`,
    };
  if (outcome !== 'changing') return undefined;
  return {
    reason: 'not-settled',
    why: `The state of key ${changing} was still changing ${duration(waitedMs)} after the last fault. A slower system needs a longer "settle". If observe returns a field that always changes, such as the time, leave it out.`,
  };
}

/** An assertion that also holds for every altered observation may be unable to fail. */
function findInsensitive(
  assessments: readonly Assessment[],
  settlement: Settlement | undefined,
): { readonly weak?: true; readonly weakReason?: string } {
  const names = assessments
    .filter(({ kind, name }) => kind !== 'sometimes' && !settlement?.assertions[name]?.rejected)
    .map(({ name }) => `"${name}"`);
  if (names.length === 0) return {};
  const weakReason = `${names.join(' and ')} also held for every altered copy of the observations, and so may be unable to fail (compare the state with the calls, or with an exact value)`;
  return { weak: true, weakReason };
}
