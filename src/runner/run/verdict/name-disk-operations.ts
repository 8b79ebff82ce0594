/** Adds to the evidence of a failure the disk operations at which nodes were crashed just before it. */
import { formatSeconds } from '../../../base/format.ts';
import type { Anomaly, Verdict } from '../../../checkers/verdict.ts';
import type { History } from '../../../history/event.ts';
import { formatMoment } from '../../../nemesis/fault-text.ts';
import { summarizeRecord, type FaultRecord } from '../faults/fault-record.ts';
import type { RunRecord } from '../run-record.ts';

/** The last crash often only reveals what an earlier one of its sequence has left behind. */
const MAX_NAMED = 3;

export function nameDiskOperations(
  verdict: Verdict,
  run: Pick<RunRecord, 'faults' | 'crashes' | 'knownCrashes' | 'notRecovered'>,
  { events }: Pick<History, 'events'>,
): Verdict {
  const { faults, crashes, knownCrashes = [], notRecovered } = run;
  const atSteps = faults.filter(({ step }) => step !== undefined);
  if (verdict.valid === true || atSteps.length === 0) return verdict;
  if (verdict.valid === 'unknown') {
    if (verdict.reason !== 'not-recovered' && verdict.reason !== 'not-served') return verdict;
    const fromNs = findOutageStart(verdict);
    if (fromNs !== undefined)
      return { ...verdict, why: appendCrashes(verdict.why, atSteps, undefined, fromNs) };
    const node = notRecovered[0]?.node;
    return {
      ...verdict,
      why: appendCrashes(verdict.why, selectOnset(atSteps, events, node), node),
    };
  }
  const anomalies = verdict.anomalies.map((anomaly): Anomaly => {
    // The report lists the faults near the operations that an anomaly cites.
    if (anomaly.operations.length > 0) return anomaly;
    const node = anomaly.detail?.['node'];
    const crash =
      knownCrashes.find((each) => each.node === node && each.anomaly.form === anomaly.form) ??
      crashes.find((each) => each.node === node);
    const endNs = anomaly.type === 'outage' ? findOutageStart(anomaly) : crash?.timeNs;
    return { ...anomaly, why: appendCrashes(anomaly.why, atSteps, node, endNs) };
  });
  return { ...verdict, anomalies };
}

function findOutageStart({ detail }: Pick<Anomaly, 'detail'>): number | undefined {
  return detail?.['fromNs'] as number | undefined;
}

/** The faults continue during an outage, so the relevant ones are the first after the last successful operation. */
function selectOnset(
  faults: readonly FaultRecord[],
  events: History['events'],
  node: string | undefined,
): readonly FaultRecord[] {
  const last = events.findLast((each) => each.type === 'ok' && (node ?? each.node) === each.node);
  const later = faults.filter(({ stopNs = Infinity }) => stopNs > (last?.time ?? 0));
  return later.length === 0 ? faults : later.slice(0, MAX_NAMED);
}

/** If the failure is that of one node, only the crashes of that node are named. */
function appendCrashes(
  why: string,
  faults: readonly FaultRecord[],
  node: unknown,
  endNs = Infinity,
): string {
  const named = faults
    .filter(({ startNs = 0, nodes }) => startNs <= endNs && (node ?? nodes[0]) === nodes[0])
    .slice(-MAX_NAMED)
    .map(describeCrash);
  if (named.length === 0) return why;
  return `${why.replace(/(?<![.)])$/, '.')} This followed ${named.join(', then ')}.`;
}

function describeCrash(record: FaultRecord): string {
  const { fault, nodes, startNs = 0 } = record;
  const kind = fault.kind === 'power' ? 'a power loss' : 'a kill';
  return `${kind} of ${nodes[0]} at ${formatSeconds(startNs, 1)} ${formatMoment(summarizeRecord(record))}`;
}
