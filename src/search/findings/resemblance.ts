/** Selects the findings that a failure resembles. A resemblance is only a hint, so it never affects a verdict. */
import type { Anomaly } from '../../checkers/verdict.ts';
import type { NarrowedPlan } from '../../runner/plan/caveat.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { FindingScope, KnownAnomaly } from './finding.ts';
import { SYSTEM_FINDINGS, UNREPRODUCED_BUGS } from './system-findings.ts';

export function listResemblingFindings(
  plan: NarrowedPlan,
  anomalies: readonly Pick<Anomaly, 'type'>[],
): KnownAnomaly[] {
  return [...UNREPRODUCED_BUGS, ...SYSTEM_FINDINGS].filter(
    ({ scope }) =>
      scope !== undefined &&
      isInScope(plan, scope) &&
      anomalies.some(({ type }) => scope.anomalies.includes(type)),
  );
}

export function hasFindings({ system }: Plan): boolean {
  return SYSTEM_FINDINGS.some(({ scope }) => scope?.systems.includes(system));
}

/** Returns the nearest release that has the fix, or undefined if `version` already has it. */
export function findFix(fixedIn: readonly string[], version = ''): string | undefined {
  const toBranch = (release: string): string => release.split('.').slice(0, 2).join('.');
  const own = fixedIn.filter((release) => toBranch(release) === toBranch(version));
  return (own.length > 0 ? own : fixedIn).find((release) => precedes(version, release));
}

function precedes(a: string, b: string): boolean {
  return a.localeCompare(b, 'en', { numeric: true }) < 0;
}

function isAffected(
  { introducedIn = '', unfixedIn, fixedIn }: FindingScope,
  version = '',
): boolean {
  if (precedes(version, introducedIn)) return false;
  if (fixedIn !== undefined) return findFix(fixedIn, version) !== undefined;
  return unfixedIn === undefined || !precedes(unfixedIn, version);
}

function isInScope(plan: NarrowedPlan, scope: FindingScope): boolean {
  const { system, build, mode, workload, args = [] } = plan;
  const { systems, modes, workloads, faults, setting = '' } = scope;
  return (
    systems.includes(system) &&
    isAffected(scope, build?.version) &&
    (modes === undefined || modes.includes(mode?.name ?? 'default')) &&
    (workloads === undefined || workloads.includes(workload.name)) &&
    (faults === undefined || plan.faults.some(({ kind }) => faults.includes(kind))) &&
    !(scope.needsFailover && plan.noFailover) &&
    args.join(' ').replaceAll('_', '-').includes(setting)
  );
}
