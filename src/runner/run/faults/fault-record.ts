/** What a run has recorded about each of its faults. */
import { given } from '../../../base/given.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { NemesisEvent } from '../../../history/event.ts';
import { type Fault, isLongOutage, type Link } from '../../../nemesis/fault.ts';
import { type FaultSummary, summarizeFault } from '../../../nemesis/fault-summary.ts';
import { formatFault } from '../../../nemesis/fault-text.ts';
import type { MaintenanceRecord } from './maintenance.ts';

/** The reasons why a fault starts, as the report shows them. */
export const START_CAUSES = {
  time: 'its planned time',
  sequence: 'its turn',
  companion: 'the fault that it accompanies',
  takeover: 'a takeover',
  operation: 'its operation',
  message: 'its message',
  step: 'a disk operation',
  writes: 'disk writes',
  settled: 'a settled system',
  busy: 'a busy system',
  timeout: 'the timeout of its trigger',
  postponement: 'the end of a postponement',
  retry: 'a retry',
  user: 'hermes cluster',
} as const;

export const END_CAUSES = {
  duration: 'its planned duration',
  limit: 'its time limit',
  takeover: 'a takeover',
  reaction: "the system's reaction",
  crash: 'a crash',
  companion: 'the fault that it accompanies',
  preemption: 'the next fault',
  schedule: 'the end of the other faults',
  suspension: 'a suspension of the faults',
  stop: 'the end of the run or phase',
  user: 'hermes cluster',
} as const;

export type StartCause = keyof typeof START_CAUSES;
export type EndCause = keyof typeof END_CAUSES;

/** The outcome of one planned fault. */
export interface FaultRecord {
  readonly fault: Fault;
  /** The nodes and links, as resolved at injection. */
  readonly nodes: readonly NodeName[];
  readonly links: readonly Link[];
  /**
   * The time at which injection started. All times are relative to the start of the run, and undefined for a stage that
   * was not reached.
   */
  readonly startNs: number | undefined;
  /** The time at which healing started. Healing, which may include a restart, finished at `stopNs`. */
  readonly endNs: number | undefined;
  readonly stopNs: number | undefined;
  readonly startedBy?: StartCause;
  readonly endedBy?: EndCause;
  /** Set if the fault of an episode was moved to the node that led when it was due. */
  readonly hitsLeader?: true;
  readonly counters: Readonly<Record<string, number>>;
  readonly details?: readonly string[] | undefined;
  /** The disk operation before which the fault crashed its first node. */
  readonly step?: string | undefined;
  readonly maintenance?: MaintenanceRecord;
  /** Whether the fault demonstrably took effect. */
  readonly bitten: boolean;
  /** Set if the fault started after the load had ended. */
  readonly idle?: true;
  /** Set if the fault waited for the system to serve, or for the failover tests. */
  readonly held?: true;
  readonly error: string | undefined;
  /** Whether the faults ended here, because nodes that outlive the run did not recover. */
  readonly unrecovered?: boolean;
  /** Set if the nodes that a handover cut off may have served a client. */
  readonly servedCutOff?: true;
  /** Set if an update both began and succeeded while a disk fault was in force. */
  readonly servedUpdate?: true;
}

/** Formats a fault with the nodes, the links and the disk operation that it actually affected. */
export function formatFaultRecord(record: FaultRecord, allNodes: readonly NodeName[]): string {
  return formatFault(summarizeRecord(record), allNodes);
}

/** Describes a fault with what it has actually affected and interrupted. */
export function summarizeRecord({
  fault,
  nodes,
  links,
  step,
  maintenance,
}: FaultRecord): FaultSummary & Pick<FaultRecord, 'nodes'> {
  const { atStep: planned = {}, maintenance: _, ...summary } = summarizeFault(fault);
  const { sameFile: __, ...trigger } = planned;
  const atStep = step === undefined ? undefined : { ...trigger, step };
  return { ...summary, nodes, links, ...given({ atStep, maintenance: maintenance?.name }) };
}

/** Describes the start or the end of a fault for the history. */
export function toNemesisValue(
  record: FaultRecord,
  phase: 'start' | 'stop',
): NemesisEvent['value'] {
  const { shape, nodes, links, params, atStep, maintenance } = summarizeRecord(record);
  const { fault, counters, details, bitten, error, held, endNs: endedNs } = record;
  const measurements =
    phase === 'stop'
      ? { endedNs, counters, bitten, ...given({ details, error }) }
      : given({ held });
  return {
    id: fault.id,
    shape,
    nodes,
    links,
    params,
    ...given({ atStep, maintenance }),
    ...measurements,
  };
}

export function isFailoverTest({ fault }: FaultRecord): boolean {
  return fault.end.type === 'failover';
}

/** Returns how long a fault was in force, without the time that healing it took. */
export function measureFaultMs({ fault, startNs, endNs }: FaultRecord): number {
  if (startNs === undefined || endNs === undefined) return 0;
  // The record of a long outage also covers the wait for an idle application.
  return Math.round(Math.min(endNs - startNs, isLongOutage(fault) ? fault.forNs : Infinity) / 1e6);
}

/** A fault that hit an idle system counts as ineffective. File damage and upgrades are exempt, because other rules depend on their lasting effects. */
export function discountIdle(record: FaultRecord): FaultRecord {
  const isLasting = record.fault.kind === 'corrupt' || record.fault.kind === 'upgrade';
  return record.idle && !isLasting ? { ...record, bitten: false } : record;
}

/** Returns whether hermes spared all nodes of a fault, so that nothing was injected. */
export function isSkipped({ nodes, counters }: Pick<FaultRecord, 'nodes' | 'counters'>): boolean {
  return nodes.length === 0 && 'spared' in counters;
}
