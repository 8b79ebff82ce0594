/**
 * Decides what file damage (`--nemesis corrupt`) excuses. A damaged node may stop, panic or refuse to serve. Only a
 * system that promises to detect corruption is also required to keep its responses correct.
 */
import type { NodeName } from '../../../base/operation.ts';
import { isCrash } from '../../../checkers/signature.ts';
import { getEffect } from '../../../cluster/exits/assess-exit.ts';
import { classifyExit } from '../../../cluster/exits/classify-exit.ts';
import { isBugPanic } from '../../../cluster/exits/failure-reports.ts';
import type { TargetTraits } from '../../../nemesis/kind.ts';
import { explainMissingPromise } from '../../../nemesis/kinds/corrupt.ts';
import { getShapeSpec } from '../../../nemesis/kinds.ts';
import type { Doubt } from '../../requirements/finding.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { PanicExcuses } from '../logs/panics.ts';
import type { RunFacts } from './run-facts.ts';
import type { RunRecord } from '../run-record.ts';

/** Returns the faults that damaged a file, in the order in which they were planned. */
function damagingFaults(faults: readonly FaultRecord[]): FaultRecord[] {
  return faults.filter(({ fault, bitten }) => fault.kind === 'corrupt' && bitten);
}

/** Returns the first damage that the system does not promise to survive. */
export function findUnpromisedDamage(
  { faults }: Pick<RunRecord, 'faults'>,
  target: TargetTraits,
): FaultRecord | undefined {
  return damagingFaults(faults).find(({ fault }) => explainMissingPromise(target, fault.shape));
}

function damagedNodes(faults: readonly FaultRecord[]): NodeName[] {
  return [...new Set(damagingFaults(faults).flatMap(({ nodes }) => nodes))];
}

/** A node may panic at any time after its files were damaged, and with the exit that a disk error has excused. */
export function findPanicExcuses(
  { faults, excusedExits = [] }: Pick<RunRecord, 'faults' | 'excusedExits'>,
  node: NodeName,
): PanicExcuses {
  const isDamaged = damagedNodes(faults).includes(node);
  const lastLines = excusedExits
    .filter((exit) => exit.node === node && exit.circumstances?.disk)
    // An exit that is weak only because its log names no cause must not become invalid through its panic.
    .filter((exit) => getEffect('listed', exit) === 'note' || exit.effect === 'note')
    .flatMap(({ log, output = log }) => output);
  return {
    hadDiskError: faults.some(
      ({ fault, nodes, startNs }) =>
        startNs !== undefined && getShapeSpec(fault)?.mayCrash && nodes.includes(node),
    ),
    isExcused: (line) => isDamaged || lastLines.includes(line),
  };
}

/** Removes the failures of damaged nodes from a run's record, and notes them instead. */
export function excuseDamagedNodes(run: RunRecord): RunRecord {
  const damaged = damagedNodes(run.faults);
  const { notRecovered, notServed, finalWrite, notes, excusedExits = [] } = run;
  const lagging = finalWrite?.node === null ? [] : Object.keys(finalWrite?.failures ?? {});
  const exits = excusedExits.filter(({ circumstances }) => circumstances?.damage);
  const failed = [...exits, ...notRecovered, ...notServed].map(({ node }) => node).concat(lagging);
  const stopped = damaged.filter((node) => failed.includes(node));
  if (stopped.length === 0) return run;
  const isIntact = ({ node }: { node: NodeName }): boolean => !damaged.includes(node);
  const failures = Object.entries(finalWrite?.failures ?? {}).filter(([node]) =>
    isIntact({ node }),
  );
  return {
    ...run,
    notRecovered: notRecovered.filter(isIntact),
    notServed: notServed.filter(isIntact),
    finalWrite: finalWrite && { ...finalWrite, failures: Object.fromEntries(failures) },
    notes: [
      ...notes,
      `${stopped.join(' and ')} stopped serving after the file damage, which is a correct reaction; the final reads cover the other nodes`,
    ],
  };
}

/** Excuses the anomalies that followed file damage, for a system that does not promise to survive it. */
export function beyondPromise(facts: RunFacts): Doubt | undefined {
  const { unpromisedDamage: first } = facts;
  if (first === undefined) return undefined;
  const cause = `files of ${damagedNodes(facts.faults).join(' and ')} were damaged`;
  return excuseAnomalies(facts, first, cause, 'guarantee to survive this damage');
}

/** Excuses the anomalies that followed a fault. `cause` continues "After", and `promise` continues "The system does not". */
export function excuseAnomalies(
  { verdict, crashes, panics = [], violation }: RunFacts,
  first: FaultRecord,
  cause: string,
  promise: string,
): Doubt | undefined {
  if (verdict.valid !== false) return undefined;
  if (violation !== undefined && violation.timeNs < (first.startNs ?? 0)) return undefined;
  // No system needs a promise to be free of programming errors and memory faults.
  if (crashes.some((exit) => classifyExit(exit) === 'bug')) return undefined;
  if (panics.some(({ excerpt }) => isBugPanic(excerpt))) return undefined;
  const { anomalies } = verdict;
  const types = [...new Set(anomalies.map(({ type }) => type))];
  return {
    reason: 'beyond-promise',
    why: `After ${cause}, the run showed anomalies (${types.join(', ')}). The system does not ${promise}, so they violate no guarantee; hermes check on the run's history.jsonl shows the evidence. The first: ${anomalies[0]?.why}`,
    detail: { types, crashes: anomalies.filter(isCrash).length },
  };
}
