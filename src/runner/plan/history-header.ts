/** Builds the first line of a history, which lets a checker work without the plan. */
import {
  CHECKER_NAMES,
  isCustomName,
  LINEARIZABLE_UPDATES,
  toDisplayName,
  toHeaderName,
} from '../../checkers/check-names.ts';
import { implies, isConsistencyModel } from '../../checkers/elle/models.ts';
import type { Workload } from '../clients/workload.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { isTxnKind } from '../../history/columnar/txns.ts';
import { given } from '../../base/given.ts';
import { copySorted } from '../../base/json.ts';
import type { Plan } from './plan.ts';
import type { PlanHooks, PlannedHeader } from './plan-context.ts';

type Expectations = Pick<Plan, 'mode' | 'expect' | 'checkFlags'>;

type Checks = Pick<HistoryHeader, 'checks' | 'consistencyModels'>;

/** The checkers that fail on stale reads, and that therefore run only if the consistency mode promises them. */
const STALE_READ_CHECKERS: ReadonlySet<string> = new Set([
  'linearizable',
  'session-guarantees',
  'counter',
]);

/**
 * Returns the workload's checks. A mode that is weaker than linearizability is checked only for what it promises:
 * consistency models for transactions, and checkers for single operations.
 */
export function selectChecks(
  { mode, expect, checkFlags }: Expectations,
  { checks: declared, needs, model }: Workload,
): Checks {
  const checks = declared.map(toHeaderName);
  const expected = expect ?? mode?.promises;
  if (expected === undefined) return { checks };
  if (checks.includes('elle'))
    return { checks, ...given({ consistencyModels: selectModels(expected) }) };
  // The checkers that the user names run whatever the mode promises.
  if (checkFlags?.checkers !== undefined)
    return {
      checks: [
        ...new Set([...checks, ...(expect ?? []).filter((name) => CHECKER_NAMES.includes(name))]),
      ],
    };
  if (expected.includes('linearizable')) return { checks };
  const remaining = checks.filter((name) => !STALE_READ_CHECKERS.has(name));
  const promised = expected.filter((name) => !isConsistencyModel(name));
  if (expect !== undefined) return { checks: [...new Set([...promised, ...remaining])] };
  // Only the workload's own checkers know what its reads mean.
  if (checks.some(isCustomName) && remaining.length === checks.length) return { checks };
  const hasReads = needs.includes('read');
  // Stale reads cannot affect a workload without reads, so it keeps its only check.
  if (!hasReads && remaining.every((name) => name === 'stats')) return { checks };
  const updates = promised.filter(
    (name) => name === LINEARIZABLE_UPDATES && checks.includes('linearizable'),
  );
  // Session guarantees apply only to reads that identify their writes, which those of a counter do not.
  const hasSessions = hasReads && (model !== 'counter' || updates.length === 0);
  const sessions = hasSessions ? promised.filter((name) => name !== LINEARIZABLE_UPDATES) : [];
  return { checks: [...new Set([...updates, ...sessions, ...remaining])] };
}

/** Without a model, transactions are checked for strict serializability, which any stale read would violate. */
function selectModels(expected: readonly string[]): Checks['consistencyModels'] {
  const models = expected.filter(isConsistencyModel);
  if (models.length > 0) return models;
  const mayLag = expected.includes(LINEARIZABLE_UPDATES) && !expected.includes('linearizable');
  return mayLag ? ['serializable'] : undefined;
}

/** Returns the names of what a run must satisfy, for display. */
export function listChecks(plan: Expectations, workload: Workload): string[] {
  const { checks = [], consistencyModels = ['strict-serializable'] } = selectChecks(plan, workload);
  return checks
    .filter((name) => name !== 'stats')
    .flatMap((name) => (name === 'elle' ? consistencyModels : toDisplayName(name)));
}

/** Whether the workload checks something under these guarantees, and nothing beyond them. */
export function canCheck(workload: Workload, promises: readonly string[]): boolean {
  if (promises.includes('linearizable')) return true;
  const { checks = [] } = selectChecks({ mode: { name: '', promises } }, workload);
  if (checks.includes('elle')) return promises.some(isConsistencyModel);
  if (checks.includes(LINEARIZABLE_UPDATES)) return true;
  // The checkers of session guarantees cannot tell which additions a read of a counter has observed.
  if (workload.needs.includes('add') && workload.needs.includes('read')) return false;
  return checks.some((name) => name !== 'stats') && !checks.includes('linearizable');
}

/** Whether a set checker runs in a mode that allows stale reads. It takes a stale final read for a lost element. */
export function needsReplicationWait({ checks }: Pick<HistoryHeader, 'checks'>): boolean {
  if (!Array.isArray(checks) || checks.includes('linearizable')) return false;
  return checks.includes('set') || checks.includes('set-full');
}

/** Whether a read may miss an acknowledged update without violating the checks, although a final read could show its loss. */
function mayHideLoss({ checks, consistencyModels }: Checks, { model }: Workload): boolean {
  if (checks?.includes(LINEARIZABLE_UPDATES) === true) return true;
  const isStrict = consistencyModels?.includes('strict-serializable') ?? true;
  return isTxnKind(model) && !isStrict;
}

/** The weakest consistency models in which a read cannot observe part of a transfer. */
const ATOMIC_READ_MODELS: readonly string[] = ['read-atomic', 'consistent-view', 'repeatable-read'];

/** Returns whether the `bank` checker must accept a wrong total in a read that is concurrent with transfers. */
function allowsReadSkew({ mode, expect }: Plan, { checks }: Workload): boolean {
  const expected = expect ?? mode?.promises ?? [];
  const models = expected.filter(isConsistencyModel);
  if (!checks.includes('bank') || expected.includes('bank') || models.length === 0) return false;
  return !models.some((model) => ATOMIC_READ_MODELS.some((weaker) => implies(model, weaker)));
}

export function buildHeader(
  plan: Plan,
  workload: Workload,
  extensions: readonly PlanHooks[] = [],
): PlannedHeader {
  const { name, model, initial, elementBytes } = workload;
  const checks = selectChecks(plan, workload);
  const header: PlannedHeader = {
    workload: name,
    ...checks,
    // Only the final reads wait for replication. A workload with its own final operations may not mark them.
    ...(needsReplicationWait(checks) && workload.final === undefined && { finalReads: true }),
    ...(mayHideLoss(checks, workload) && { repeatsFinalReads: true }),
    ...given({ model: model && toHeaderName(model), initial: copySorted(initial), elementBytes }),
    ...workload.header,
    ...(allowsReadSkew(plan, workload) && { allowReadSkew: true }),
    seed: plan.seed,
    nodes: plan.nodes,
  };
  return extensions.reduce((inner, each) => each.amendHeader?.(inner) ?? inner, header);
}
