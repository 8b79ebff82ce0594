/**
 * The liveness test, after that of TigerBeetle's VOPR: a majority and its mutual links stay healthy, while the other nodes
 * suffer arbitrary faults that change and then never heal.
 */
import type { NodeName } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import { MEMBERSHIP_TIMING } from '../protocols/membership/timing.ts';
import { getFaultModel } from '../protocols/protocol.ts';
import { FaultTrial, type TimedFault, type TrialOptions } from './fault-trial.case.ts';
import { drawChanges } from './member-changes.case.ts';
import { drawCommonFaults, drawMinorityFaults } from './minority-faults.case.ts';

/** The time within which some majority must complete updates of every key. */
const MAX_OUTAGE_MS = 10_000;
/** The time for which the last faults are observed. It also covers a stall that begins after a first success. */
const OBSERVED_MS = 13_000;
/** The time for which a single faulty node is observed, and the share of it in which updates must succeed. */
const WINDOW_MS = 30_000;
const MIN_AVAILABILITY = 0.8;
/** The number of sweeps that must succeed in that window while keys are being deleted. */
const MIN_SWEEPS = 2;
/** The last faults also outlast the final reads. */
const FINAL_READS_MS = 40_000;

/** Returns the trial, and a description of the first property that it violates, if any. */
export async function checkLiveness(
  options: TrialOptions,
): Promise<{ trial: FaultTrial; violation: string | undefined }> {
  const { protocol, size, seed } = options;
  const rng = random(seed).split('liveness');
  const changes = protocol.members !== undefined && rng.chance(1, 2) ? drawChanges(size, rng) : [];
  const churns = options.churns ?? (protocol.operations.includes('delete') && rng.chance(1, 3));
  const sweeps = churns && 'sweepBytes' in protocol.options;
  const trial = new FaultTrial({
    ...options,
    changes,
    churns,
    options: { ...(sweeps && { sweepBytes: 16 }), ...options.options },
  });
  const { initial, running } = trial.layout;
  const faulty = drawFaultyNodes(trial, rng);
  const isHealthy = (node: NodeName): boolean => running.includes(node) && !faulty.includes(node);
  // A protocol that supports HERMES MEND has fixed acceptors. Without a majority of those, only the data must survive.
  const mustServe =
    protocol.members?.mend === undefined || 2 * initial.filter(isHealthy).length > size;
  const isAlone = mustServe && faulty.length === 1;
  const isCommon = faulty.length > 1 && rng.chance(1, changes.length > 0 ? 2 : 8);
  const isSimple = !isCommon && rng.chance(1, 4);
  const settledMs = rng.between(0, 8000);
  const endMs = settledMs + (isAlone ? WINDOW_MS : OBSERVED_MS);
  const healedMs = mustServe ? endMs + FINAL_READS_MS : settledMs + 3000;
  const minority = { nodes: running, faulty, isSimple, settledMs, endMs: healedMs };
  const faults = (isCommon ? drawCommonFaults : drawMinorityFaults)(minority, rng);
  const probe = { nodes: trial.nodes.filter(isHealthy), fromMs: settledMs };
  await trial.run(faults, endMs, isAlone ? probe : undefined);

  // A link that keeps failing briefly is a slow link, behind which responses arrive in bursts.
  const flaps = faults.some(({ fromMs }) => fromMs > settledMs);
  // Every update waits for a member whose disk is slow, but not slow enough for an eviction.
  const { data, rejoinsEmpty } = getFaultModel(protocol, options.options);
  const awaitsDisk = data === 'disk' && rejoinsEmpty && faults.some(isToleratedDisk);
  const share = trial.availability.measure(settledMs, endMs, flaps || awaitsDisk ? 1000 : 100);
  const maxOutageMs = (awaitsDisk ? 2 : 1) * MAX_OUTAGE_MS;
  const outageMs = trial.measureOutageMs(settledMs, endMs);
  const bystander = [...trial.evicted].find((node) => isSimple && !faulty.includes(node));
  const violations = [
    trial.failure ?? trial.findAnomaly(),
    mustServe && outageMs > maxOutageMs && `stall: no majority served for ${outageMs} ms`,
    isAlone &&
      share < MIN_AVAILABILITY &&
      `availability: updates succeeded ${Math.round(100 * share)}% of the time`,
    isAlone &&
      sweeps &&
      trial.countSweeps(settledMs) < MIN_SWEEPS &&
      'sweeps: deleted keys were not freed',
    mustServe && bystander && `eviction: ${bystander} is healthy`,
  ];
  return { trial, violation: violations.find((text) => typeof text === 'string') };
}

function isToleratedDisk({ kind, params }: TimedFault): boolean {
  return kind === 'disk' && 1000 * (params?.['delayMs'] ?? 0) < MEMBERSHIP_TIMING.leaseUs.us;
}

/** Draws a minority of the members, which often includes the leader or consists of initial nodes. */
function drawFaultyNodes(trial: FaultTrial, rng: Random): NodeName[] {
  const { nodes, layout } = trial;
  const preferred = rng.pick([[], [trial.findLeader()], rng.shuffle(layout.initial)]);
  const candidates = new Set([...preferred, ...rng.shuffle(nodes)]);
  const count = rng.chance(1, 4) ? 1 : (nodes.length - 1) >> 1;
  return [...candidates].filter((node) => nodes.includes(node)).slice(0, count);
}
