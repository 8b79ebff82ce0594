/** Loads and validates the checkers and the model of a workload. */
import type { Loaded } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';
import { loadChecks } from '../../checkers/analyze/user-modules.ts';
import {
  CHECKER_NAMES,
  DEFAULT_CHECKERS,
  toHeaderName,
  usesModel,
} from '../../checkers/check-names.ts';
import type { Checker, Model } from '../../checkers/checker.ts';
import type { DeclaredChecks } from '../../checkers/custom-checks.ts';
import { MODEL_NAMES } from '../../checkers/models/models.ts';
import { isTxnKind, TXN_KINDS } from '../../history/columnar/txns.ts';
import type { Workload } from '../clients/workload.ts';
import { requireName } from './module-members.ts';
import type { Plan } from '../plan/plan.ts';
import type { PlanRequest } from '../plan/plan-request.ts';

type CheckFlags = NonNullable<Plan['checkFlags']>;

export type CheckFiles = Pick<Plan, 'checkFiles'>;

/** Returns the workload with objects in place of the paths among its checks, which are relative to `directory`. */
export async function withLoadedChecks(
  loaded: Loaded<Workload>,
  source: string,
  directory: string,
): Promise<Loaded<Workload> & CheckFiles> {
  const { files, warnings, ...checks } = await loadChecks(loaded.value, source, directory);
  validateChecks(checks, source);
  return {
    ...loaded,
    warnings: [...(loaded.warnings ?? []), ...warnings],
    ...(files.length > 0 && { value: withChecks(loaded.value, checks), checkFiles: files }),
  };
}

/** Replaces the checkers or the model of a workload with those that the flags give. */
export async function applyCheckFlags<L extends Loaded<Workload> & CheckFiles>(
  loaded: L,
  { checkers, model, objects }: CheckFlags & Pick<PlanRequest, 'objects'>,
): Promise<L> {
  if (checkers === undefined && model === undefined) return loaded;
  const source = [checkers && '--checker', model && '--model'].filter(Boolean).join(' and ');
  const lookUp = <T>(name: string): string | T => (objects?.get(name) as T | undefined) ?? name;
  const declared = {
    checks: checkers?.map(lookUp<Checker>) ?? [],
    model: model && lookUp<Model>(model),
  };
  const flags = await loadChecks(declared, source, '.');
  const checks = checkers === undefined ? loaded.value.checks : flags.checks;
  validateChecks({ checks, model: flags.model }, source);
  const value = withChecks(loaded.value, { checks, model: flags.model ?? loaded.value.model });
  rejectInapplicable(value, flags.model, source);
  return {
    ...loaded,
    value,
    warnings: [...(loaded.warnings ?? []), ...flags.warnings],
    ...(flags.files.length > 0 && { checkFiles: [...(loaded.checkFiles ?? []), ...flags.files] }),
  };
}

/** Rejects flags that would have no effect, because a header that lists only default checkers selects all of them. */
function rejectInapplicable(
  { name, checks, model }: Workload,
  modelFlag: DeclaredChecks['model'],
  source: string,
): void {
  const needed = typeof model === 'string' && isTxnKind(model) ? 'elle' : 'linearizable';
  if (
    checks.length === 0 ||
    checks.includes(needed) ||
    (needed === 'linearizable' && checks.some(usesModel))
  )
    return;
  const hasOnlyDefaults = checks.every((check) => DEFAULT_CHECKERS.includes(toHeaderName(check)));
  if (modelFlag === undefined && !hasOnlyDefaults) return;
  throw new UserError(
    `${source}: none of the checkers ${checks.map(toHeaderName).join(', ')} applies the model of the workload ${name}.`,
    `Add ${needed} to --checker.`,
  );
}

/** Copies the workload, which may be an instance of a class. */
function withChecks(workload: Workload, checks: DeclaredChecks): Workload {
  return Object.assign(Object.create(Object.getPrototypeOf(workload)), workload, checks);
}

function validateChecks({ checks, model }: DeclaredChecks, source: string): void {
  for (const check of checks)
    if (typeof check === 'string') requireName('checker', check, CHECKER_NAMES, source);
  if (typeof model === 'string')
    requireName('model', model, [...MODEL_NAMES, ...TXN_KINDS], source);
  if (typeof model === 'object' && checks.length > 0 && !checks.some(usesModel))
    throw new UserError(
      `${source}: no checker would apply the model "${model.name}".`,
      'Add linearizable to the checkers.',
    );
  const custom = [...new Set(checks)].filter((check) => typeof check === 'object');
  const repeated = custom.find(({ name }, i) => custom.findIndex((each) => each.name === name) < i);
  if (repeated !== undefined)
    throw new UserError(
      `${source}: two checkers are named "${repeated.name}".`,
      'Rename one, because a history identifies them by name.',
    );
}
