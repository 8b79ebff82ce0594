/** Cuts a failed run at the first violation of each of its symptoms. It runs nothing. */
import { given } from '../../base/given.ts';
import { isPath } from '../../base/modules/user-module.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import { sortByTime } from '../../checkers/analyze/verdict-document.ts';
import { getSignature } from '../../checkers/signature.ts';
import { listSuiteEvents } from '../../checkers/suite/suite-events.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { expectEndNs, type Fault, hasScripts, scheduleEndNs } from '../../nemesis/fault.ts';
import { isInEpisode } from '../../nemesis/timing-access.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { readSteps, summarizeHandovers } from './read-steps.ts';
import { type CutRun, listRepeated, type Recipe, type Step } from './recipe.ts';
import { getSymptom, isInternal } from '../trials/symptom.ts';
import {
  listScheduledEvents,
  withRecordedFinalPartitions,
} from '../trials/recorded-final-partitions.ts';
import type { FailedRun } from '../trials/failed-run.ts';

export interface RunToCut extends Omit<FailedRun, 'directory'>, Pick<Recipe, 'knobs'> {
  /** Whether the system declares that its data is on disk. */
  readonly isDurable: boolean;
  readonly logPatterns?: readonly string[] | undefined;
}

/** The share by which a trial with episodes may last longer than its run. */
const EPISODES_MARGIN = 0.25;

export function cutRun(run: RunToCut): CutRun[] {
  const { history, isDurable, knobs, logPatterns } = run;
  const plan = withFixedLength(withRecordedFinalPartitions(run.plan, history.nemesis), history);
  const recorded = readSteps(plan, listScheduledEvents(plan, history.nemesis));
  const schedule = hasScripts(plan.faults) ? plan.faults : undefined;
  const steps = schedule === undefined ? recorded : summarizeHandovers(recorded);
  const observed = new Set(run.anomalies.filter(({ type }) => !isInternal(type)).map(getSymptom));
  return Array.from(Map.groupBy(run.anomalies, getSymptom), ([symptom, anomalies]): CutRun => {
    const { anomaly, evidence, endNs } = findFirstViolation(anomalies, history);
    const earlier = steps.filter(({ atNs }) => atNs <= endNs);
    const recipe: Recipe = {
      symptom,
      plan: toTemplate(plan, history, endNs),
      steps: earlier,
      peers: listPeers(plan),
      // A test file kills only services that it expects to restart.
      isVolatile: !isDurable && plan.workload.isTest !== true,
      knobs,
      uncited: listUncited(plan, evidence),
      stopsEarly: observed.size === 1 && observed.has(symptom),
      ...given({ logPatterns, schedule }),
    };
    return {
      recipe,
      suspects: rankSteps(listRepeated(earlier), evidence),
      later: steps.filter((step) => !earlier.includes(step)),
      signatures: [...new Set([anomaly, ...anomalies].map(getSignature))],
    };
  });
}

/** A trial has a fixed budget, so a schedule that ends by coverage gets the time that it took in the run. */
function withFixedLength(original: Plan, { nemesis }: History): Plan {
  const {
    coverage,
    minOps,
    sequences: _,
    omittedActions: __,
    omittedPhases: ___,
    // The steps of a recipe no longer say which of them may interrupt a recovery.
    outageLimitMs: ____,
    ...plan
  } = original;
  if (coverage === undefined) return plan;
  const events = listScheduledEvents(original, nemesis);
  const lastNs = events.at(-1)?.time ?? 0;
  const firstId = plan.faults.find(isInEpisode)?.id;
  const episodesNs = events.find(({ value }) => value.id === firstId)?.time;
  const handoversNs = episodesNs ?? Math.max(expectEndNs(plan.faults, coverage), lastNs);
  // The episodes wait for the system, so a slower trial would otherwise end before the decisive fault.
  const marginNs = episodesNs === undefined ? 0 : Math.round(EPISODES_MARGIN * lastNs);
  const endNs = Math.max(handoversNs, lastNs) + marginNs;
  const faults = plan.faults.flatMap((fault): Fault | [] => {
    if (!isInEpisode(fault))
      return {
        ...fault,
        ...(fault.end.type === 'last' && { forNs: endNs - fault.atNs, end: { type: 'duration' } }),
        ...(fault.deadlineNs !== undefined && { deadlineNs: handoversNs }),
      };
    if (episodesNs === undefined) return [];
    return { ...fault, atNs: fault.atNs - coverage.limitNs + episodesNs, deadlineNs: endNs };
  });
  // A steady rate without a least number has operations for the whole limit.
  const share = minOps === 0 ? endNs / scheduleEndNs(original.faults) : 1;
  return { ...plan, faults, ops: Math.ceil(plan.ops * share) };
}

/**
 * An assertion is violated when it is evaluated, which may be long after the operations that it cites. An anomaly
 * without any time, such as a crash, is attributed to the end of the run.
 */
function findFirstViolation(
  anomalies: readonly Anomaly[],
  { events }: History,
): {
  readonly anomaly: Anomaly;
  readonly evidence: readonly HistoryEvent[];
  readonly endNs: number;
} {
  const [first] = sortByTime(anomalies, events);
  const anomaly = first?.anomaly ?? (anomalies[0] as Anomaly);
  const { observedNs, reportedNs = observedNs } = anomaly.detail ?? {};
  const endNs = typeof reportedNs === 'number' ? reportedNs : (first?.endNs ?? Infinity);
  return { anomaly, evidence: first?.evidence ?? [], endNs };
}

/** Returns a plan without faults that ends at the violation and sends operations at the run's measured rate. */
function toTemplate(plan: Plan, history: History, endNs: number): Plan {
  const { adaptive: _, untilHealed: __, ...rest } = plan;
  if (hasScripts(plan.faults)) {
    const scheduleMs = Math.ceil(scheduleEndNs(plan.faults) / 1e9) * 1000;
    return { ...rest, faults: [], timeLimitMs: Math.min(plan.timeLimitMs, scheduleMs) };
  }
  const { pacing } = plan.clients;
  const invoked = history.events.filter(({ type }) => type === 'invoke').slice(0, plan.ops);
  const loadNs = Math.max(1e6, invoked.at(-1)?.time ?? 0);
  const opsPerSecond =
    typeof pacing === 'object'
      ? pacing.opsPerSecond
      : pacing === 'bursts'
        ? (plan.ops * 1e9) / Math.max(loadNs, scheduleEndNs(plan.faults))
        : (invoked.length * 1e9) / loadNs;
  const seconds = Math.max(1, Math.ceil(Math.min(endNs, loadNs) / 1e9));
  // Another seed would otherwise choose another template of a suite.
  const template = listSuiteEvents(history, 'template')[0]?.name || undefined;
  return {
    ...rest,
    ...(template !== undefined && { flags: { ...plan.flags, template } }),
    faults: [],
    timeLimitMs: seconds * 1000,
    ops: Math.max(1, Math.ceil(opsPerSecond * seconds)),
  };
}

/** A test file or a user's nemesis may avoid some nodes on purpose, so trials fault only the nodes that it faulted. */
function listPeers({ services, nodes, faults, nemesis, workload }: Plan): NodeName[][] {
  const isUserDefined = workload.isTest === true || nemesis.some((word) => isPath(word));
  const allowed = isUserDefined ? faults.flatMap((fault) => fault.nodes) : services?.aimed;
  return (services?.groups ?? [nodes]).map((group) =>
    group.filter((node) => allowed?.includes(node) ?? true),
  );
}

/** The most frequent operation is never listed, so that a workload remains without the others. */
function listUncited({ workload }: Plan, evidence: readonly HistoryEvent[]): OpName[] {
  if (evidence.length === 0 || workload.txnLength !== undefined) return [];
  const max = Math.max(...Object.values(workload.mix));
  return Object.entries(workload.mix)
    .filter(([f, weight]) => weight > 0 && weight < max && !evidence.some((each) => each.f === f))
    .map(([f]) => f);
}

/** Sorts the steps by their distance from the nearest event of the evidence. The later step wins a tie. */
function rankSteps(steps: readonly Step[], evidence: readonly HistoryEvent[]): number[] {
  const measure = ({ atNs, forNs, healNs }: Step): number =>
    evidence.reduce(
      (least, { time }) => Math.min(least, Math.max(0, atNs - time, time - atNs - forNs - healNs)),
      Number.MAX_VALUE,
    );
  return steps
    .toReversed()
    .toSorted((a, b) => measure(a) - measure(b))
    .map(({ id }) => id);
}
