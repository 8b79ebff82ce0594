/** Plans runs on a machine that supports every kind of fault. */
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { fromKeys } from '../../base/from-keys.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { type Fault, FAULT_KINDS, restoresDefaults } from '../../nemesis/fault.ts';
import { isCompanion, isInEpisode } from '../../nemesis/timing-access.ts';
import { makePlan } from './make-plan.ts';
import type { PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Plan } from './plan.ts';

export const SUPPORTED = fromKeys(FAULT_KINDS, () => true as const);
export const ETCD = { system: 'etcd' };
export const IN_MEMORY = { survives: { data: 'memory' } };

/** Probing the machine takes much longer than planning. */
const setups = new Map<string, ReturnType<typeof prepareTest>>();

/** Returns the plans of several seeds. `declarations` replace those of the target in all its modes. */
export async function planSeeds(
  flags: PlanRequest,
  declarations?: object,
  more: Partial<PlanContext> = {},
  length = cases(40, 20),
): Promise<Plan[]> {
  const { runtime = 'process', system, protocol, workload, mode, options, bugs } = flags;
  const selection = { runtime, system, protocol, workload, mode, options, bugs };
  const setup = setups.getOrInsertComputed(JSON.stringify(selection), () => prepareTest(selection));
  const { request: defaults, context } = await setup;
  const request = { ...defaults, ...flags };
  const overrides = declarations && { inMode: undefined as never, ...declarations };
  const subject = { ...context.subject, target: { ...context.subject.target, ...overrides } };
  const amended = { ...context, capabilities: SUPPORTED, subject, ...more };
  return Array.from({ length }, (_, i) => makePlan(request, TEST_SEED + i, amended));
}

export async function planOne(
  flags: PlanRequest,
  declarations?: object,
  more?: Partial<PlanContext>,
): Promise<Plan> {
  return (await planSeeds(flags, declarations, more, 1))[0] as Plan;
}

/** Returns the faults that the episodes have drawn, without their companions and the restart with the default settings. */
export function listActions({ faults }: Plan): Fault[] {
  return faults.filter(
    (fault) => isInEpisode(fault) && !isCompanion(fault) && !restoresDefaults(fault),
  );
}

export function listKinds(faults: readonly Fault[]): string[] {
  return [...new Set(faults.map(({ kind }) => kind))].toSorted();
}

export function listShapes(faults: readonly Fault[]): string[] {
  return [...new Set(faults.map(({ kind, shape }) => `${kind}:${shape}`))].toSorted();
}
