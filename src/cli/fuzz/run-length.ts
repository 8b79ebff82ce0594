/** Estimates how long a run takes, and how much of it is over. */
import { msLeft } from '../../base/time-left.ts';
import { killsNodes } from '../../nemesis/constraints.ts';
import { expectEndNs, findEpisodesNs, hasHandovers, scheduleEndNs } from '../../nemesis/fault.ts';
import { isHandover, isInEpisode } from '../../nemesis/timing-access.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { DEFAULT_LIMIT_MS, UNLIMITED_OPS } from '../../runner/plan/plan-limits.ts';
import { expectEpisodesNs } from '../../runner/run/episodes/episodes.ts';
import type { Progress } from '../../runner/run/run-record.ts';

/** A run with server settings first restarts its nodes without them, and then with them again. */
const TRIAL_RESTARTS = 2;
/** With a slow failover, the planned lengths of the episodes dominate, and their waits for elections add half of that. */
const WAIT_FACTOR = 1.5;

/** Returns whether the run continues until it has sent `plan.ops` operations. Otherwise that number only paces the load. */
export function hasOpsTarget(plan: Plan): boolean {
  const { ops, minOps, faults, timeLimitMs, suite } = plan;
  // Without `--time-limit`, the limit leaves time for the operations that remain after the last fault.
  const isTimed = faults.length > 0 && timeLimitMs < scheduleEndNs(faults) / 1e6 + DEFAULT_LIMIT_MS;
  const isOpen = ops === UNLIMITED_OPS || minOps !== undefined || suite?.mode === 'commands';
  return !isTimed && !isOpen && !endsWithFaults(plan);
}

/** Returns the expected duration of the load, or undefined if that depends only on the system's speed. */
export function expectDurationMs(plan: Plan): number | undefined {
  const { ops, faults, coverage, timeLimitMs, clients } = plan;
  if (ops === UNLIMITED_OPS) return timeLimitMs;
  const plannedNs = scheduleEndNs(faults) - (findEpisodesNs(faults) ?? scheduleEndNs(faults));
  const faultsNs = coverage
    ? expectEndNs(faults, coverage) + Math.max(expectEpisodesNs(faults), WAIT_FACTOR * plannedNs)
    : Math.max(scheduleEndNs(faults), (findEpisodesNs(faults) ?? 0) + expectEpisodesNs(faults));
  const faultsMs = faultsNs / 1e6 + expectRestartsMs(plan);
  const { pacing } = clients;
  const isPaced = typeof pacing === 'object' && hasOpsTarget(plan);
  const loadMs = isPaced ? (1000 * ops) / pacing.opsPerSecond : 0;
  return Math.min(timeLimitMs, Math.max(faultsMs, loadMs)) || undefined;
}

/** The next fault waits for a restart, and so does the first operation. The spare faults are left out. */
function expectRestartsMs({ faults, coverage, temporaryKnobs, restartMs = 0 }: Plan): number {
  const spareNs = coverage && faults.filter(isHandover)[coverage.handovers]?.atNs;
  const kills = faults.filter(
    (fault) => killsNodes(fault) && (isInEpisode(fault) || fault.atNs < (spareNs ?? Infinity)),
  );
  const starts = temporaryKnobs === undefined ? 1 : 1 + TRIAL_RESTARTS;
  return kills.length === 0 ? 0 : (starts + kills.length) * restartMs;
}

/**
 * Estimates the milliseconds until the last operation and fault end. Returns undefined if that is not yet known or
 * already past.
 */
export function runLeftMs(plan: Plan, progress: Progress): number | undefined {
  const { ops, faults, timeLimitMs } = plan;
  const { phase, timeNs, tally, coverage, waiting } = progress;
  if (waiting !== undefined || phase !== 'working' || endsWithFaults(plan)) return undefined;
  const nowMs = timeNs / 1e6;
  const faultsMs = (coverage?.leftNs ?? scheduleEndNs(faults) - timeNs) / 1e6;
  // The outages of handovers hold the operations back, so their rate says little about the time that is left.
  const isScheduled = hasHandovers(faults) && (faultsMs > 0 || !hasOpsTarget(plan));
  const workMs = isScheduled ? 0 : msLeft(tally.invoked, ops, nowMs);
  return workMs === undefined
    ? undefined
    : Math.min(Math.max(workMs, faultsMs), timeLimitMs - nowMs);
}

/** Returns the percentage of the run that is over. It is 100 only after the final reads. */
export function measurePercent(plan: Plan, progress: Progress): number {
  if (progress.phase === 'done') return 100;
  const share = progress.phase === 'working' ? measureShare(plan, progress) : 1;
  return Math.min(99, Math.floor(100 * share));
}

/** The load ends when both the faults and the operations are over, or else at the time limit. */
function measureShare(plan: Plan, { faults, coverage, tally, timeNs }: Progress): number {
  const healed = faults.filter(({ stopNs }) => stopNs !== undefined).length;
  const ofHealed = faults.length === 0 ? 1 : healed / faults.length;
  if (endsWithFaults(plan)) return ofHealed;
  // Faults may wait for the system, and so outlast their schedule.
  const ofFaults = coverage?.share ?? Math.min(ofHealed, (timeNs + 1) / scheduleEndNs(plan.faults));
  const ofOps = plan.minOps === undefined ? tally.invoked / plan.ops : 1;
  return Math.max(Math.min(ofFaults, ofOps), timeNs / 1e6 / plan.timeLimitMs);
}

function endsWithFaults({ upgrade, untilHealed }: Plan): boolean {
  return upgrade !== undefined || untilHealed !== undefined;
}
