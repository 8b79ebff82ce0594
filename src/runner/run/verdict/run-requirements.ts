/** Lists what a run failed to show: that its faults took effect, that it had a chance to fail, and what its extensions require. */
import { count, duration, joinList, plural } from '../../../base/format.ts';
import type { MissingNode } from '../../../cluster/system.ts';
import { isDiskSchedule } from '../../../nemesis/fault.ts';
import { findHandover, isHandover } from '../../../nemesis/timing-access.ts';
import { checkDataFaulted, checkDiskOperations } from '../../requirements/fault-targets.ts';
import { KINDS } from '../../../nemesis/kinds.ts';
import { findUnmet, type Requirement } from '../../requirements/requirement.ts';
import {
  addStartedKinds,
  findMissingFaults,
  listEffects,
  requireKinds,
  SHORTEN_SHUTDOWN,
} from '../../requirements/required-faults.ts';
import { checkOutage, checkSchedule } from '../../requirements/required-service.ts';
import { checkUpdateCount } from '../../requirements/required-updates.ts';
import type { Plan } from '../../plan/plan.ts';
import { isFailoverTest, measureFaultMs } from '../faults/fault-record.ts';
import { listUntried } from '../faults/coverage.ts';
import { countHandovers } from '../faults/conditions/takeover.ts';
import type { RunContext, RunEvents } from './run-facts.ts';

export interface PassCriteria {
  /** Whether the run may be valid even if a kind of fault never took effect (`--allow-missing-faults`). */
  readonly allowMissingFaults: boolean;
  /** Whether too few updates make the verdict unknown. A batch or a hunt counts them as a whole, and a replay is exempt. */
  readonly standsAlone?: boolean;
  /** By default, the run requires the kinds of the faults that it has recorded. */
  readonly owedFaults?: Plan['owedFaults'];
  readonly services?: Plan['services'];
  /** Whether the run enumerates its cases, so that the number of updates says nothing about its strength. */
  readonly isSystematic?: boolean | undefined;
  readonly outlastMs?: Plan['outlastMs'];
  /** Whether only concurrent updates of one key can violate the workload's checks. */
  readonly needsContention?: boolean | undefined;
  /** Whether another node can take over from the leader. */
  readonly canFailOver?: boolean | undefined;
  readonly hasHandovers?: boolean | undefined;
  readonly outage?: RunContext['outage'];
  /** The schedule, and the coverage that was to end it. */
  readonly schedule?: Pick<Plan, 'faults' | 'coverage'>;
  /** The requirements that were already unmet when the run began. */
  readonly unmet?: readonly Requirement[] | undefined;
}

/** If a smaller share of the updates that got a response succeeds, they rarely expose a bug. */
const MIN_SHARE = 0.05;
const MIN_CONTENDED = 5;
const MIN_FAILED_UPDATES = 20;
const MIN_HANDOVERS = 3;

export function listUnmet(run: RunEvents, criteria: PassCriteria): Requirement[] {
  const planned = run.faults.map(({ fault }) => fault);
  const owedFaults = addStartedKinds(criteria.owedFaults, run.faults) ?? requireKinds(planned);
  const faults = [
    isDiskSchedule(planned) ? checkDiskOperations(run.faults) : undefined,
    ...findMissingFaults(owedFaults, listEffects(run.faults)),
    checkDataFaulted(run.faults, criteria.services, run.interrupted),
  ];
  const exercise = [
    checkVacuity(run, criteria) ?? checkUpdates(run, criteria) ?? checkLastUpdates(run),
    checkCoverage(run, criteria) ??
      checkHandovers(run, criteria) ??
      checkFaultLength(run, criteria) ??
      checkFailover(run, criteria),
  ];
  // A failure to recover ends the faults, and so it is the cause of the missing ones.
  const rank = ({ reason }: Requirement): number => Number(reason !== 'not-recovered');
  return [
    ...(criteria.unmet ?? []),
    ...(run.missingNodes ?? []).map(describeMissingNode),
    checkOutage(run.longOutage) ?? checkSchedule(run.shortfall),
    checkJoins(run),
    checkUpgradeShutdowns(run),
    checkMaxOutage(run, criteria),
    ...(criteria.allowMissingFaults ? [] : faults),
    ...(criteria.isSystematic === true ? [] : exercise),
    ...findUnmet(run.requirements ?? [], run.evidence ?? []),
  ]
    .filter((unmet) => unmet !== undefined)
    .toSorted((a, b) => rank(a) - rank(b));
}

/** Without the declaration, the system may never have promised that a removed node can return with its data. */
function describeMissingNode({ node, text, returnsEmpty }: MissingNode): Requirement {
  return {
    name: `the return of ${node}`,
    level: returnsEmpty ? 'requested' : 'default',
    reason: 'not-recovered',
    problem: text,
    remedy: returnsEmpty
      ? "read the nodes' logs, and check that members.leave and members.join resolve if they have nothing to do"
      : 'if a removed node needs an empty directory, set members.returnsEmpty in the target',
  };
}

/** A join has an error only if it failed while no other fault cut off or stopped nodes. */
function checkJoins({ faults }: RunEvents): Requirement | undefined {
  const failed = faults.find(({ counters, error }) => error && counters['joined'] === 0);
  if (failed?.error === undefined) return undefined;
  return {
    name: 'the join of a new node',
    level: 'default',
    reason: 'fault-not-applied',
    problem: failed.error,
    remedy: "read the nodes' logs, and check the target's members.join",
  };
}

/** A node that was killed has still been upgraded, but not as an operator would do it. */
function checkUpgradeShutdowns({ faults }: RunEvents): Requirement | undefined {
  const forced = faults.find(
    ({ fault, counters }) => fault.kind === 'upgrade' && counters['forced'],
  );
  return (
    forced && describeShortfall(`before its upgrade, ${forced.details?.[0]}`, SHORTEN_SHUTDOWN)
  );
}

/** `--max-outage` could not have failed unless each fault that tests the failover has lasted until its own end. */
function checkMaxOutage({ faults }: RunEvents, { outage }: PassCriteria): Requirement | undefined {
  const attempts = Map.groupBy(faults.filter(isFailoverTest), ({ fault }) => String(fault.nodes));
  const tests = [...attempts.values()].flatMap((each) => each.slice(-1));
  const unfinished = tests.find(
    ({ endedBy, bitten }) => !bitten || (endedBy !== 'takeover' && endedBy !== 'limit'),
  );
  if (unfinished !== undefined)
    return describeShortfall(
      `--max-outage was not tested, because ${unfinished.error ?? 'no effective fault outlasted the failover or that limit'}`,
      unfinished.error ? "check the target's leader()" : 'raise --time-limit and --ops',
      'requested',
    );
  const stalled = tests.find(({ endedBy }) => endedBy === 'limit');
  if (stalled === undefined) return undefined;
  if (stalled.counters['updatesSent'] === undefined)
    return describeShortfall(
      `--max-outage was not tested, because no client sent an update to another node during the ${stalled.fault.kind} of ${joinList(stalled.nodes)}`,
      'raise --concurrency, and use a workload with updates',
      'requested',
    );
  return describeShortfall(
    `the other nodes acknowledged no update during a ${stalled.fault.kind} of ${joinList(stalled.nodes)} that lasted ${duration(measureFaultMs(stalled))}`,
    'declare fixedLeader if the system has no failover',
    // An isolated leader or a local read may prevent an outage. If one was found, it is the same failure.
    outage === undefined ? 'requested' : 'default',
  );
}

function checkVacuity(
  { updates }: RunEvents,
  { needsContention }: PassCriteria,
): Requirement | undefined {
  if (updates?.succeeded === 0)
    return describeShortfall(
      'No operation changed any data, so the check could not have failed',
      'check that the updates match existing data, and that --mix includes them',
      'requested',
    );
  if (needsContention !== true || updates?.contended !== 0) return undefined;
  return describeShortfall(
    `None of the ${plural(updates.succeeded, 'update')} overlapped with another on the same key, so no race was possible`,
    'raise --concurrency, lower --keys, or pass --races',
    'requested',
  );
}

function checkUpdates(
  { updates }: RunEvents,
  { needsContention, standsAlone }: PassCriteria,
): Requirement | undefined {
  if (updates === undefined) return undefined;
  const { responded, succeeded, contended } = updates;
  const few = checkUpdateCount(succeeded);
  const level = few !== undefined && standsAlone === true ? 'requested' : 'default';
  if (succeeded < MIN_SHARE * responded)
    return describeShortfall(
      `only ${count(succeeded)} of ${count(responded)} updates changed any data`,
      'a lower --ops-per-key supplies fresh keys',
      level,
    );
  if (few !== undefined) return { ...few, level };
  if (needsContention !== true || contended >= MIN_CONTENDED) return undefined;
  return describeShortfall(
    `only ${plural(contended, 'update')} overlapped with another on the same key`,
    'raise --concurrency, or pass --races',
  );
}

/** hermes cannot repeat a custom update as the final write, so only the load shows whether the system has recovered. */
function checkLastUpdates({ failedUpdates = 0 }: RunEvents): Requirement | undefined {
  if (failedUpdates < MIN_FAILED_UPDATES) return undefined;
  return describeShortfall(
    `the last ${count(failedUpdates)} updates failed, so the system may not have recovered`,
    "read the nodes' logs, or raise --ops and --time-limit",
  );
}

function checkFaultLength(
  { faults }: RunEvents,
  { outlastMs = 0 }: PassCriteria,
): Requirement | undefined {
  const stalls = faults.filter(
    ({ fault, bitten }) => bitten && KINDS[fault.kind].leaderOutage === 'stall',
  );
  const longestMs = Math.max(0, ...stalls.map(measureFaultMs));
  if (stalls.length === 0 || longestMs >= outlastMs) return undefined;
  return describeShortfall(
    `no pause or partition lasted longer than ${duration(longestMs)}, so no longer lease or timeout expired`,
    'set --failover to its length, and allow for it in --time-limit',
  );
}

function checkHandovers(
  { faults }: RunEvents,
  { canFailOver, hasHandovers }: PassCriteria,
): Requirement | undefined {
  if (hasHandovers !== true || canFailOver !== true) return undefined;
  const handovers = countHandovers(faults);
  if (handovers >= MIN_HANDOVERS) return undefined;
  return describeShortfall(
    handovers === 0
      ? 'no majority served an update and a read while the other nodes were cut off'
      : `only ${plural(handovers, 'failover')} succeeded`,
    'set --failover to the time that one takes, and raise --time-limit and --ops',
  );
}

function checkCoverage(run: RunEvents, criteria: PassCriteria): Requirement | undefined {
  const { coverage, faults = [] } = criteria.schedule ?? {};
  if (coverage === undefined || run.interrupted) return undefined;
  const required = faults.filter(isHandover).slice(0, coverage.handovers);
  const names = required.flatMap((fault) => findHandover(fault)?.completes ?? []);
  const untried = listUntried(names, run.faults).map((name) => `"${name}"`);
  if (untried.length === 0) return undefined;
  const scripts = `the partition sequences ${joinList(untried)}`;
  if (run.faults.every(({ stopNs = 0 }) => stopNs < coverage.limitNs))
    return describeShortfall(
      `the load ended before ${scripts}`,
      'raise --ops, or let a custom workload continue',
    );
  const limit = duration(Math.round(coverage.limitNs / 1e6));
  // Handovers that fail are the usual reason why the time has run out.
  return (
    checkHandovers(run, criteria) ??
    describeShortfall(
      `the faults reached their limit of ${limit} before ${scripts}`,
      'raise --failover, with which the limit grows',
    )
  );
}

function checkFailover(
  { faults, leaderChanges }: RunEvents,
  { canFailOver }: PassCriteria,
): Requirement | undefined {
  const outages = faults.filter(
    ({ fault, bitten }) => bitten && KINDS[fault.kind].leaderOutage !== undefined,
  );
  if (canFailOver !== true || leaderChanges !== 0 || outages.length === 0) return undefined;
  return describeShortfall(
    'the leader never changed, so no failover was tested',
    outages.some(({ fault }) => fault.nodes === 'leader')
      ? 'a higher --failover makes the faults last longer'
      : '--nemesis partition:leader aims at it',
  );
}

function describeShortfall(
  problem: string,
  remedy: string,
  level: Requirement['level'] = 'default',
): Requirement {
  return { name: 'a chance to fail', level, reason: 'nothing-to-check', problem, remedy };
}
