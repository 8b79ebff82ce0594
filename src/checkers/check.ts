/**
 * Checks a whole history. It never throws, regardless of the history's contents or the behavior of a custom model.
 *
 * All applicable checkers run, and the worst verdict wins. An exception in a checker yields `unknown`, never a pass.
 */
import { given } from '../base/given.ts';
import type { History, HistoryHeader } from '../history/event.ts';
import { MalformedHistory } from './calls.ts';
import {
  CHECKER_NAMES,
  DEFAULT_CHECKERS,
  hasCustomChecks,
  ignoresLostWrites,
  isCustomName,
  LINEARIZABLE_UPDATES,
  repeatsFinalReads,
  requestedCheckers,
  usesModel,
} from './check-names.ts';
import type { Checker } from './checker.ts';
import { reportSkipped } from './custom-checks.ts';
import { type LocateException, describeCrash, runCustomChecker } from './custom-code.ts';
import { checkDivergence } from './divergence.ts';
import { checkFinalValues, passBlindly } from './final-values.ts';
import { type TransactionsRequest, checkTxnHistory } from './elle/check-transactions.ts';
import { isTxnKind } from '../history/columnar/txns.ts';
import type { LinearizableRequest } from './linearizable.ts';
import { checkUpdates } from './linearizable-updates.ts';
import { withoutMalformedCompletions } from './malformed-completions.ts';
import { checkInEitherScope } from './model-scope.ts';
import { checkProperty } from './properties/check-property.ts';
import { findProperty } from './properties/properties.ts';
import { findUndecided, toRemainder, unknownVerdict } from './undecided.ts';
import type { Invalid, VerdictBase, Unknown, Valid, Verdict } from './verdict.ts';
import { checkAssertions } from './assertions/check-assertions.ts';
import { checkAsserts } from './assertions/check-asserts.ts';
import { checkPreflight } from './assertions/check-preflight.ts';
import { withSteps } from './steps/check-steps.ts';
import { checkRecovery } from './assertions/check-recovery.ts';
import { ASSERTIONS } from './assertions/observations.ts';
import { checkSuite } from './suite/check-suite.ts';
import { SUITE } from './suite/suite-events.ts';
import { checkSerial } from './serial/check-serial.ts';

export interface CheckRequest extends LinearizableRequest, Omit<TransactionsRequest, 'kind'> {
  /** The checkers to run. Defaults to those in the header, or else to all that apply to the history. */
  readonly checkers?: readonly string[] | undefined;
  /**
   * The custom checkers, which run after the built-in ones. If `checkers` is given without this, the custom checks that
   * the header lists are not required.
   */
  readonly customCheckers?: readonly Checker[] | undefined;
  /** For `bank`, the sum of all balances. Defaults to the header's `total`, or else to the total of the first read. */
  readonly totalAmount?: number | undefined;
  /** For `bank`, whether a balance may be negative. */
  readonly allowNegativeBalances?: boolean | undefined;
  /** For `total-queue`, whether an indeterminate dequeue may have consumed an element that is missing after a drain. */
  readonly lossyDequeues?: boolean | undefined;
  /** For `total-queue`, whether an element may be dequeued more than once. */
  readonly allowDuplicates?: boolean | undefined;
  /** For `total-queue`, whether the element of a failed enqueue may be dequeued. */
  readonly allowFailedEnqueues?: boolean | undefined;
  /** For sets and queues without marked final reads, whether the last read of each client is final. By default, it is inferred. */
  readonly lastReadsFinal?: boolean | undefined;
  /** Locates an exception from a custom model. The caller supplies it, because it needs the file system's paths. */
  readonly locateException?: LocateException | undefined;
}

/**
 * Checks a history without side effects, and never throws. The caller sets `checkMs`, because this function has no
 * clock.
 */
export function checkHistory(history: History, request: CheckRequest = {}): Verdict {
  const { header } = history;
  const { customCheckers = [], model, limits, locateException } = request;
  const checkers = selectCheckers(header, request);
  const unknownName = checkers.find((name) => !CHECKER_NAMES.includes(name));
  if (unknownName !== undefined)
    return unknownVerdict('not-applicable', `Unknown checker "${unknownName}".`);
  // In a run, a custom model describes each key.
  const independent = request.independent ?? (isCustomName(header.model) ? true : undefined);
  const verdicts = [
    ...runBuiltInChecks(history, { ...request, independent }, checkers),
    ...customCheckers.map((checker) => runCustomChecker(checker, history, limits, locateException)),
  ];
  const appliedModel = typeof model === 'object' && checkers.some(usesModel) ? model : undefined;
  const skipped =
    request.checkers === undefined || request.customCheckers !== undefined
      ? reportSkipped(header, { customCheckers, model: appliedModel })
      : undefined;
  if (skipped !== undefined) verdicts.push(skipped);
  return verdicts.length === 0
    ? unknownVerdict('nothing-to-check', 'No final samples of the replicas were recorded.')
    : withSteps(joinVerdicts(verdicts), history);
}

/** Returns the built-in checkers that can run. Custom checkers alone do not replace those of a run that used them. */
function selectCheckers(header: HistoryHeader, { checkers, model }: CheckRequest): string[] {
  const named = checkers?.length === 0 && hasCustomChecks(header) ? undefined : checkers;
  const lacksModel = isCustomName(model ?? header.model);
  return (named ?? requestedCheckers(header) ?? DEFAULT_CHECKERS).filter(
    (name) => !isCustomName(name) && !(lacksModel && usesModel(name)),
  );
}

/** A malformed completion prevents a pass, but does not hide the anomalies of the other transactions. */
function runBuiltInChecks(
  history: History,
  request: CheckRequest,
  checkers: readonly string[],
): Verdict[] {
  const readable = withoutMalformedCompletions(history.events);
  const checked = readable === undefined ? history : { ...history, events: readable.events };
  const verdicts = listBuiltInChecks(checked, request, checkers).flatMap(
    (check) => runChecker(check, request.locateException) ?? [],
  );
  if (readable === undefined) return verdicts;
  const why = `${readable.why} It is treated as indeterminate, and no anomaly was found in the rest of the history.`;
  return verdicts.map((verdict) => {
    if (verdict.valid === false) return verdict;
    if (verdict.valid === 'unknown' && verdict.reason !== 'nothing-to-check')
      return { ...verdict, why: `${readable.why} ${verdict.why}` };
    const { checker, operations, keys } = verdict;
    return { checker, operations, keys, valid: 'unknown', reason: 'not-applicable', why };
  });
}

type Check = () => Verdict | undefined;

function listBuiltInChecks(
  history: History,
  request: CheckRequest,
  checkers: readonly string[],
): Check[] {
  const failedPreflight = checkPreflight(history);
  if (failedPreflight !== undefined) return [() => failedPreflight];
  const model = request.model ?? history.header.model;
  // The first unknown verdict is the one that is reported, and a confirmed difference matters most.
  const checks: Check[] = [() => checkSerial(history)];
  // A transactional history is checked with Elle's rules instead of for linearizability. Any other history is checked
  // with Elle's rules only on request.
  const isTransactional = isTxnKind(model);
  const isRequested =
    request.checkers?.includes('elle') === true ||
    (hasCustomChecks(history.header) && history.header.checks?.includes('elle') === true);
  if (checkers.includes('elle') && (isTransactional || isRequested))
    checks.push(() =>
      checkTxnHistory(history, { ...request, ...(isTransactional && { kind: model }) }),
    );
  if (checkers.includes('linearizable') && !(isTransactional && checkers.includes('elle')))
    checks.push(() => checkInEitherScope(history, request));
  if (checkers.includes(LINEARIZABLE_UPDATES)) checks.push(() => checkUpdates(history, request));
  if (checkers.includes(LINEARIZABLE_UPDATES) || repeatsFinalReads(history.header))
    checks.push(() => checkFinalValues(history, request));
  for (const property of checkers.map(findProperty))
    if (property !== undefined)
      checks.push(() =>
        checkProperty(withPropertyOptions(history, request, checkers), property, request),
      );
  if (ignoresLostWrites(checkers))
    checks.push(() => passBlindly('only the order within each session was checked'));
  if (checkers.includes(ASSERTIONS)) checks.push(() => checkAssertions(history));
  if (history.observer !== undefined)
    checks.push(
      () => checkAsserts(history),
      () => checkRecovery(history),
    );
  if (checkers.includes(SUITE)) checks.push(() => checkSuite(history));
  if (checkers.includes('divergent')) checks.push(() => checkReplicas(history));
  return checks;
}

/** Converts an exception to an unknown verdict, so that one checker cannot hide the anomalies that another finds. */
function runChecker(check: Check, locate: LocateException | undefined): Verdict | undefined {
  try {
    return check();
  } catch (error) {
    if (error instanceof MalformedHistory)
      return unknownVerdict('not-applicable', `The history is malformed: ${error.message}`);
    return unknownVerdict('crashed-check', `The checker crashed: ${describeCrash(error, locate)}`);
  }
}

/** Overrides the header fields that the `bank`, set, `total-queue` and session checkers read. */
function withPropertyOptions(
  history: History,
  request: CheckRequest,
  checkers: readonly string[],
): History {
  const options = given({
    linearizableUpdates: checkers.includes(LINEARIZABLE_UPDATES),
    total: request.totalAmount,
    negativeBalances: request.allowNegativeBalances,
    lossyDequeues: request.lossyDequeues,
    allowDuplicates: request.allowDuplicates,
    allowFailedEnqueues: request.allowFailedEnqueues,
    lastReadsFinal: request.lastReadsFinal,
  });
  return { ...history, header: { ...history.header, ...options } };
}

/** Combines several verdicts on one history into the worst of them, keeping all anomalies. */
export function joinVerdicts(verdicts: readonly Verdict[]): Verdict {
  const first = verdicts[0];
  if (first === undefined) return unknownVerdict('nothing-to-check', 'Nothing was checked.');
  const consistency = verdicts.find((v) => v.consistency !== undefined)?.consistency;
  const comparison = verdicts.find((v) => v.comparison !== undefined)?.comparison;
  const summary = {
    checker: verdicts.map((v) => v.checker).join('; '),
    operations: Math.max(...verdicts.map((v) => v.operations)),
    keys: Math.max(...verdicts.map((v) => v.keys)),
    ...(first.checkMs !== undefined && { checkMs: first.checkMs }),
    ...given({ consistency, comparison }),
    ...joinProperties(verdicts),
  };
  const invalidVerdicts = verdicts.filter((v): v is Invalid => v.valid === false);
  const remainder = toRemainder(verdicts.map(findUndecided).find(Boolean));
  const anomalies = invalidVerdicts.flatMap((v) => v.anomalies);
  if (invalidVerdicts.length > 0) return { ...summary, valid: false, anomalies, ...remainder };
  const firstUnknown = verdicts.find((v): v is Unknown => v.valid === 'unknown');
  if (firstUnknown !== undefined)
    return { ...firstUnknown, ...summary, ...(!findUndecided(firstUnknown) && remainder) };
  const { onlyProperties: _, ...rest } = first;
  return { ...rest, ...summary, ...joinSelfChecks(verdicts as readonly Valid[]) };
}

function joinProperties(
  verdicts: readonly Verdict[],
): Pick<VerdictBase, 'properties' | 'onlyProperties'> {
  const properties = verdicts.flatMap((v) => v.properties ?? []);
  if (properties.length === 0) return {};
  const nonEmpty = verdicts.filter(({ operations }) => operations > 0);
  const hasOnlyProperties = nonEmpty.every((v) => v.onlyProperties === true);
  return { properties, ...(hasOnlyProperties && { onlyProperties: true }) };
}

/**
 * Sums the self-check results of several valid verdicts. The combined verdict is marked as weak evidence if any of them
 * is.
 */
function joinSelfChecks(verdicts: readonly Valid[]): Pick<Valid, 'power' | 'weak' | 'weakReason'> {
  const selfChecks = verdicts.flatMap(({ power: selfCheck }) => selfCheck ?? []);
  const sum = (field: 'planted' | 'found'): number =>
    selfChecks.reduce((n, selfCheck) => n + selfCheck[field], 0);
  const reasons = verdicts
    .filter(({ weak }) => weak === true)
    .map(
      (verdict) =>
        verdict.weakReason ??
        `the self-check of ${checkerName(verdict)} could not inject any violation`,
    );
  return {
    ...(selfChecks.length > 0 && { power: { planted: sum('planted'), found: sum('found') } }),
    ...(reasons.length > 0 && { weak: true }),
    ...(reasons.length > 0 && verdicts.length > 1 && { weakReason: reasons.join('; ') }),
  };
}

function checkerName({ properties, consistency }: Verdict): string {
  return properties?.[0]?.name ?? (consistency === undefined ? 'linearizable' : 'elle');
}

function checkReplicas(history: History): Verdict | undefined {
  if (history.final === undefined || history.final.length === 0) return undefined;
  const { anomalies, notServed } = checkDivergence(history.final);
  const keys = new Set(history.final.map((sample) => sample.key)).size;
  const summary = {
    checker: `divergent ${keys} ${keys === 1 ? 'key' : 'keys'}`,
    operations: 0,
    keys,
  };
  if (anomalies.length > 0) return { ...summary, valid: false, anomalies };
  const [firstUnserved] = notServed;
  if (firstUnserved === undefined) return { ...summary, valid: true };
  const moreText = notServed.length > 1 ? ` (and ${notServed.length - 1} more)` : '';
  return {
    ...summary,
    valid: 'unknown',
    reason: 'not-served',
    why: `After all faults were healed, ${firstUnserved.node} did not serve key ${firstUnserved.key}${moreText}: ${firstUnserved.why}`,
    detail: { key: firstUnserved.key, node: firstUnserved.node, notServed: notServed.length },
  };
}
