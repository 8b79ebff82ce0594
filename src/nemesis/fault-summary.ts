/** Describes a fault as the nemesis events of a history do. Reports read those events, and need no plan. */
import { given } from '../base/given.ts';
import type { DiskTrigger } from './disk-operations.ts';
import { type Fault, type Injection, isLongOutage, restoresDefaults } from './fault.ts';
import { findActivity, findWait } from './timing-access.ts';

export interface FaultSummary extends Pick<
  Injection,
  'kind' | 'shape' | 'nodes' | 'links' | 'params' | 'messageTypes'
> {
  /** The disk operation and the maintenance operation that the fault interrupts. */
  readonly atStep?: DiskTrigger;
  readonly maintenance?: string;
}

export function summarizeFault(fault: Fault): FaultSummary {
  const { kind, shape, nodes, links, messageTypes } = fault;
  // The format of histories marks three special faults among their parameters.
  const params = {
    ...fault.params,
    ...(restoresDefaults(fault) && { defaults: 1 }),
    ...(isLongOutage(fault) && { outage: 1 }),
    ...(findWait(fault, 'follower') && { leaderLast: 1 }),
  };
  const atStep = findWait(fault, 'disk-operation')?.at;
  const maintenance = findActivity(fault, 'maintenance')?.name;
  return { kind, shape, nodes, links, params, ...given({ messageTypes, atStep, maintenance }) };
}
