/**
 * Decides what a failed fsync excuses. A node that restarts after one reads pages that the disk lacks, and few systems
 * promise to survive a later power loss (Rebello et al., USENIX ATC 2020).
 */
import type { NodeName } from '../../../base/operation.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { createClassifier, mayBePrefetched } from '../../clients/updates.ts';
import type { Workload } from '../../clients/workload.ts';
import type { Doubt } from '../../requirements/finding.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { excuseAnomalies } from './damaged-nodes.ts';
import type { RunFacts } from './run-facts.ts';

/** Excuses the anomalies that followed the loss of such pages, for a system that does not promise to survive it. */
export function excuseFailedSyncs(facts: RunFacts): Doubt | undefined {
  const loss = facts.faults.find(({ counters }) => counters['failedPages']);
  if (loss === undefined || facts.mayTrustCache?.() !== true) return undefined;
  const cause = 'a power loss reverted the pages of failed fsyncs';
  return excuseAnomalies(facts, loss, cause, 'declare survives.failedSyncs');
}

/** Returns whether an update began and succeeded while no node could sync it, which no system with data on disk may allow. */
export function ignoresFailedSyncs(
  faults: readonly FaultRecord[],
  nodes: readonly NodeName[],
  events: readonly HistoryEvent[],
  workload: Pick<Workload, 'isUpdate'>,
): boolean {
  const classify = createClassifier(workload);
  return faults.some(({ injectedNs = Infinity, endNs = 0, counters, nodes: failing }) => {
    if (!counters['syncsFailed'] || !nodes.every((node) => failing.includes(node))) return false;
    const invokers = new Set<HistoryEvent['process']>();
    return events.some((event) => {
      if (event.time < injectedNs || event.time > endNs) return false;
      if (event.type === 'invoke') invokers.add(event.process);
      return invokers.has(event.process) && classify(event) === 'update' && !mayBePrefetched(event);
    });
  });
}
