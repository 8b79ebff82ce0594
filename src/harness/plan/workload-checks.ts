/** Loads and validates the checkers and the model of a workload. */
import type { Loaded } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';
import { loadChecks } from '../../checkers/analyze/user-modules.ts';
import { CHECKER_NAMES, usesModel } from '../../checkers/check-names.ts';
import type { DeclaredChecks } from '../../checkers/custom-checks.ts';
import { MODEL_NAMES } from '../../checkers/models/models.ts';
import { TXN_KINDS } from '../../history/columnar/txns.ts';
import type { Workload } from '../clients/workload.ts';
import { requireName } from './module-members.ts';
import type { Plan } from './plan.ts';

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
