/** The state of each fault while a schedule is executed. */
import type { NodeName } from '../../../base/operation.ts';
import { redact } from '../../../base/secrets.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { killsNodes } from '../../../nemesis/constraints.ts';
import type { Fault, FaultReport } from '../../../nemesis/fault.ts';
import { isCompanion, isHandover, isInEpisode } from '../../../nemesis/timing-access.ts';
import { type Access, mayBePrefetched } from '../../clients/updates.ts';
import type { EndCause, FaultRecord } from './fault-record.ts';

export type FaultState = { -readonly [K in keyof FaultRecord]: FaultRecord[K] } & {
  state: 'planned' | 'starting' | 'on' | 'stopping' | 'off';
  /**
   * What a due fault is waiting for. `trigger` is its operation (`--nemesis-after`) or message. `idle` means that the
   * trigger never came or that running pods were still recovering, so the fault starts once no other fault is active.
   * `recovery` means that the system is down. The others are the stages of a start condition, which only the progress shows.
   */
  waitsFor: 'trigger' | 'idle' | 'settling' | 'leader' | 'load' | 'recovery' | undefined;
  waitsSinceNs?: number;
  /** Whether the fault started late, because running pods were still recovering or the faults were suspended. */
  postponed: boolean;
  /** If set, the fault is healed as soon as it has been injected. */
  cutShort: EndCause | undefined;
  /** Whether the next fault in the sequence has been scheduled. */
  continued: boolean;
  /** Set once a handover has met an end condition other than its limit. */
  isHandedOver?: true;
  /** The processes that have invoked an operation since a disk fault has been in force. */
  invokers?: Set<HistoryEvent['process']>;
};

export function initialState(fault: Fault): FaultState {
  return {
    fault,
    nodes: fault.nodes === 'leader' ? [] : fault.nodes,
    links: fault.links,
    startNs: undefined,
    endNs: undefined,
    stopNs: undefined,
    counters: {},
    bitten: false,
    error: undefined,
    state: 'planned',
    waitsFor: undefined,
    postponed: false,
    cutShort: undefined,
    continued: false,
  };
}

export function applyReport(entry: FaultState, report: FaultReport): void {
  entry.nodes = report.nodes.length > 0 ? report.nodes : entry.nodes;
  entry.links = report.links.length > 0 ? report.links : entry.links;
  entry.counters = { ...entry.counters, ...report.counters };
  if (report.details !== undefined) entry.details = report.details;
  entry.bitten ||= report.bitten;
  // The process that injected the fault may not know all of the run's secrets.
  entry.error ??= report.error && redact(report.error);
}

/** Sets `servedUpdate`. The response to an invocation that preceded the fault may have been in flight, and so does not count. */
export function trackUpdates(entry: FaultState, event: HistoryEvent, access: Access): void {
  if (entry.state !== 'on' || entry.fault.kind !== 'disk') return;
  if (event.type === 'invoke') (entry.invokers ??= new Set()).add(event.process);
  if (access === 'update' && entry.invokers?.has(event.process) && !mayBePrefetched(event))
    entry.servedUpdate = true;
}

export function delayFault(fault: Fault, ns: number): Fault {
  const { atNs, deadlineNs } = fault;
  return {
    ...fault,
    atNs: atNs + ns,
    ...(deadlineNs !== undefined && { deadlineNs: deadlineNs + ns }),
  };
}

export function isActive({ state }: FaultState): boolean {
  return state !== 'planned' && state !== 'off';
}

/** A schedule has more handovers and episodes than it expects to use, so those that have expired are not missing from the run. */
export function isUnused({ fault, state, startNs, error }: FaultState): boolean {
  const isOptional = isHandover(fault) || isInEpisode(fault) || isCompanion(fault);
  return isOptional && state === 'off' && startNs === undefined && error === undefined;
}

/** Returns whether an active fault may have crashed a node, or a particular one, that has not restarted yet. */
export function isCrashed({ fault, nodes }: FaultState, node?: NodeName): boolean {
  return killsNodes(fault) && (node === undefined || nodes.includes(node));
}

/**
 * Returns whether a fault may start off schedule. An overlap could then destroy all data, which the schedule was built
 * to prevent. Sequences are meant to overlap.
 */
export function mayStartLate({ fault }: FaultState, entries: readonly FaultState[]): boolean {
  return fault.due.type !== 'time' || !entries.some(isActive);
}
