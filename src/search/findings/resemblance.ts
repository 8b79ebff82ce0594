/** Selects the findings that a failure resembles. A resemblance is only a hint, so it never affects a verdict. */
import type { Anomaly } from '../../checkers/verdict.ts';
import type { NarrowedPlan } from '../../runner/plan/caveat.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { FindingScope, KnownAnomaly } from './finding.ts';
import { SYSTEM_FINDINGS, UNREPRODUCED_BUGS } from './system-findings.ts';

/** An anomaly, or as much of it as is known while the run is in progress. */
export type Symptom = Pick<Anomaly, 'type'> & Partial<Pick<Anomaly, 'why' | 'detail'>>;

/** A finding, with the anomalies of a run that it explains. */
export type Resemblance = KnownAnomaly & { readonly explained: ReadonlySet<Symptom> };

/** Returns the findings that explain at least one of the anomalies. */
export function listResemblingFindings(
  plan: NarrowedPlan,
  anomalies: readonly Symptom[],
): Resemblance[] {
  return [...UNREPRODUCED_BUGS, ...SYSTEM_FINDINGS].flatMap((finding) => {
    const { scope } = finding;
    if (scope === undefined || !isInScope(plan, scope)) return [];
    const explained = new Set(anomalies.filter((anomaly) => isExplained(anomaly, scope)));
    return explained.size === 0 ? [] : { ...finding, explained };
  });
}

/** Returns whether an operation observed a value that no successful or indeterminate update has written. */
export function isPhantom({ detail }: Symptom): boolean {
  return detail?.['conflict'] === 'phantom';
}

/** A lost or reordered update causes no phantom, although their anomalies have the same type. */
function isExplained(anomaly: Symptom, { anomalies, explanation }: FindingScope): boolean {
  if (!anomalies.includes(anomaly.type)) return false;
  return explanation === undefined
    ? !isPhantom(anomaly)
    : anomaly.why?.includes(explanation) === true;
}

export function hasFindings({ system }: Plan): boolean {
  return SYSTEM_FINDINGS.some(({ scope }) => scope?.systems.includes(system));
}

/** Returns the nearest release that has the fix, or undefined if `version` already has it. */
export function findFix(fixedIn: readonly string[], version = ''): string | undefined {
  // A branch has two numbers in most systems, but only one since PostgreSQL 10.
  const own = fixedIn.filter((release) => version.startsWith(release.replace(/\d+$/, '')));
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
    (faults === undefined || plan.faults.some((fault) => isAmong(fault, faults))) &&
    !(scope.needsFailover && plan.noFailover) &&
    args.join(' ').replaceAll('_', '-').includes(setting)
  );
}

function isAmong({ kind, shape }: Fault, names: readonly string[]): boolean {
  return names.includes(kind) || names.includes(`${kind}:${shape}`);
}
