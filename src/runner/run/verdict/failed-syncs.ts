/**
 * Decides what a failed fsync excuses. A node that restarts after one reads pages that the disk lacks, and few systems
 * promise to survive a later power loss (Rebello et al., USENIX ATC 2020).
 */
import type { NodeName } from '../../../base/operation.ts';
import type { Doubt } from '../../requirements/finding.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { excuseAnomalies } from './damaged-nodes.ts';
import type { RunFacts } from './run-facts.ts';

/** Excuses the anomalies that followed the loss of such pages, for a system that does not promise to survive it. */
export function excuseFailedSyncs(facts: RunFacts): Doubt | undefined {
  const loss = facts.faults.find(({ counters }) => counters['failedPages']);
  if (loss === undefined || !facts.trustsCache) return undefined;
  const cause = 'a power loss reverted the pages of failed fsyncs';
  return excuseAnomalies(facts, loss, cause, 'declare survives.failedSyncs');
}

/** Returns whether an update succeeded while no node could sync it, which no system with data on disk may allow. */
export function ignoresFailedSyncs(
  faults: readonly FaultRecord[],
  allNodes: readonly NodeName[],
): boolean {
  return faults.some(
    ({ servedUpdate, counters, nodes }) =>
      servedUpdate && counters['syncsFailed'] && allNodes.every((node) => nodes.includes(node)),
  );
}
