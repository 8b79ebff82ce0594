/**
 * Converts the plans and results that any release has stored to today's types. With `migrate-fault.ts`, it is the only code that knows their
 * earlier forms, and every reader of a stored run, recipe or shard calls it. The files themselves are never rewritten.
 *
 * A damaged document may lack any field, and its readers report that, so nothing here requires one.
 */
import type { NodeName } from '../../../base/operation.ts';
import { nameKind } from '../../../nemesis/fault.ts';
import { migrateFault, type StoredFault } from './migrate-fault.ts';
import type { Plan } from '../../plan/plan.ts';
import type { SimConditions } from '../../plan/sim-conditions.ts';
import type { FaultResult, Results } from './results.ts';

type Optional<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>;
type Services = NonNullable<Plan['services']>;

interface StoredServices extends Optional<Omit<Services, 'kubernetes'>, 'images'> {
  readonly kubernetes?: Optional<NonNullable<Services['kubernetes']>, 'withoutVolume'>;
}

export interface StoredPlan extends Optional<
  Omit<Plan, 'sim' | 'services' | 'faults' | 'final'>,
  'revision'
> {
  readonly faults: readonly StoredFault[];
  readonly final: Omit<Plan['final'], 'tour'> & { readonly tour?: readonly StoredFault[] };
  readonly sim?: Optional<SimConditions, 'bootUs'>;
  readonly services?: StoredServices;
}

export interface StoredResults extends Optional<
  Omit<Results, 'leaders' | 'services'>,
  'finalReads' | 'longestFaultMs' | 'onlineViolation' | 'deferredChecks'
> {
  readonly services?: StoredServices;
  readonly leaders?: readonly (
    | { readonly node: NodeName; readonly term: string }
    | { readonly node: NodeName; readonly of: string }
  )[];
  readonly seen?: Results['onlineViolation'];
  readonly judgedLate?: Results['deferredChecks'];
}

export function migratePlan({ sim, services, ...plan }: StoredPlan): Plan {
  const { faults, final } = plan;
  return {
    ...(plan as Plan),
    ...(faults && { faults: faults.map(migrateFault) }),
    ...(final?.tour && { final: { ...final, tour: final.tour.map(migrateFault) } }),
    revision: plan.revision ?? 0,
    ...(sim && { sim: { bootUs: [], ...sim } }),
    ...(services && { services: migrateServices(services) }),
  };
}

export function migrateResults(stored: StoredResults): Results {
  const { seen = null, judgedLate = [], leaders, services, ...results } = stored;
  return {
    ...results,
    // With 0, the summary does not mention the final reads.
    finalReads: results.finalReads ?? 0,
    longestFaultMs: results.longestFaultMs ?? measureLongestFaults(results.faults),
    onlineViolation: results.onlineViolation ?? seen,
    deferredChecks: results.deferredChecks ?? judgedLate,
    ...(leaders && {
      leaders: leaders.map((each) => ('of' in each ? { node: each.node, term: each.of } : each)),
    }),
    ...(services && { services: migrateServices(services) }),
  };
}

function migrateServices({ kubernetes, ...services }: StoredServices): Services {
  return {
    images: [],
    ...services,
    ...(kubernetes && { kubernetes: { withoutVolume: [], ...kubernetes } }),
  };
}

function measureLongestFaults(faults: readonly FaultResult[] = []): Record<string, number> {
  const longest: Record<string, number> = {};
  for (const { bitten, startMs, stopMs, ...fault } of faults) {
    if (!bitten || startMs === null || stopMs === null) continue;
    const kind = nameKind(fault);
    longest[kind] = Math.max(longest[kind] ?? 0, Math.round(stopMs - startMs));
  }
  return longest;
}
