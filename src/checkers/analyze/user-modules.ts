/** Loads models and checkers from users' files. */
import { dirname, isAbsolute, join } from 'node:path';
import type { Members } from '../../base/modules/members.ts';
import { isPath, type Loaded, loadFile, validateObject } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';
import type { Checker, Model, NondeterministicModel } from '../checker.ts';
import { type CustomChecks, type DeclaredChecks, getCustomChecks } from '../custom-checks.ts';

export { locateException } from '../../base/modules/user-exception.ts';
export { isPath } from '../../base/modules/user-module.ts';

const MODEL_MEMBERS: Members<Model & NondeterministicModel> = {
  name: 'string',
  init: 'value',
  step: 'function',
  key: 'function',
  partition: 'function?',
  traits: 'function?',
  viable: 'function?',
  foresee: 'function?',
  observed: 'string?',
  nondeterministic: 'boolean?',
};

const CHECKER_MEMBERS: Members<Checker> = { name: 'string', check: 'function' };

export interface LoadedChecks extends DeclaredChecks {
  readonly files: readonly NonNullable<Loaded<unknown>['module']>[];
  readonly warnings: readonly string[];
}

/**
 * Replaces the paths among the checks with the objects that they export, and validates all objects. `source` names the
 * declaration in messages, and the paths are relative to `directory`.
 */
export async function loadChecks(
  declared: DeclaredChecks,
  source: string,
  directory: string,
): Promise<LoadedChecks> {
  const load = async <T>(
    item: unknown,
    kind: string,
    members: Members,
  ): Promise<Loaded<string | T>> => {
    if (typeof item !== 'string') return validateObject(item, source, kind, members);
    if (!isPath(item)) return { value: item, module: undefined };
    return loadFile(isAbsolute(item) ? item : join(directory, item), kind, members);
  };
  const checks = await Promise.all(
    declared.checks.map((check) => load<Checker>(check, 'checker', CHECKER_MEMBERS)),
  );
  const model = declared.model
    ? await load<Model>(declared.model, 'model', MODEL_MEMBERS)
    : undefined;
  if (typeof model?.value === 'object' && !/^(?:early|late)$/.test(model.value.observed ?? 'early'))
    throw new UserError(
      `${source}: "observed" of the model must be "early" or "late".`,
      'Fix the file and try again.',
    );
  return {
    checks: checks.map(({ value }) => value),
    model: model?.value,
    files: [...checks, model].flatMap((each) => each?.module ?? []),
    warnings: [...checks, model].flatMap((each) => each?.warnings ?? []),
  };
}

/** Loads the file of `--checker` or `--model`. It may be that of a workload or a test, whose own objects have no other file. */
export async function loadCustomChecks(
  path: string,
  kind: 'checker' | 'model',
): Promise<CustomChecks & Pick<LoadedChecks, 'warnings'>> {
  const { value } = await loadFile<Partial<DeclaredChecks>>(path, kind, {});
  const isWorkload = 'actions' in value || ('next' in value && Array.isArray(value.checks));
  const { checks = [], model } = isWorkload
    ? value
    : { checks: [value as Checker], model: value as Model };
  const declared = kind === 'model' ? { checks: [], model } : { checks };
  const loaded = await loadChecks(declared, path, dirname(path));
  const custom = getCustomChecks(loaded);
  if (custom.model === undefined && custom.customCheckers.length === 0)
    throw new UserError(`${path}: the file has no custom ${kind}.`, `Omit --${kind}.`);
  return { ...custom, warnings: loaded.warnings };
}
