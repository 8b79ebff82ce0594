/**
 * The liveness test, after that of TigerBeetle's VOPR: a majority and its mutual links stay healthy, while the other nodes
 * suffer arbitrary faults that change and then never heal.
 */
import { random } from '../../base/random.ts';
import { FaultTrial, type TrialOptions } from './fault-trial.case.ts';
import { drawMinorityFaults } from './minority-faults.case.ts';

/** The time within which some majority must complete updates of every key. */
const MAX_OUTAGE_MS = 10_000;
/** The time for which the last faults are observed. It also covers a stall that begins after a first success. */
const OBSERVED_MS = 13_000;
/** The last faults also outlast the final reads. */
const FINAL_READS_MS = 40_000;

/** Returns the trial, and a description of the first property that it violates, if any. */
export async function checkLiveness(
  options: TrialOptions,
): Promise<{ trial: FaultTrial; violation: string | undefined }> {
  const rng = random(options.seed).split('liveness');
  const trial = new FaultTrial(options);
  const { nodes } = trial;
  const tolerated = nodes.length >> 1;
  const candidates = new Set([
    ...(rng.chance(1, 4) ? [trial.findLeader()] : []),
    ...rng.shuffle(nodes),
  ]);
  const faulty = [...candidates].slice(0, rng.chance(1, 4) ? 1 : tolerated);
  const isSimple = rng.chance(1, 4);
  const settledMs = rng.between(0, 8000);
  const endMs = settledMs + OBSERVED_MS;
  const minority = { nodes, faulty, isSimple, settledMs, endMs: endMs + FINAL_READS_MS };
  await trial.run(drawMinorityFaults(minority, rng), endMs);

  const outageMs = trial.measureOutageMs(settledMs, endMs);
  const bystander = [...trial.evicted].find((node) => isSimple && !faulty.includes(node));
  const violation =
    trial.failure ??
    (outageMs > MAX_OUTAGE_MS ? `stall: no majority served for ${outageMs} ms` : undefined) ??
    trial.findAnomaly() ??
    (bystander && `eviction: ${bystander} is healthy`);
  return { trial, violation };
}
