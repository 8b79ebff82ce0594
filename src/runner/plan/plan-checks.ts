/** Plans what a run is checked for, and notes where that is more than the system promises. */
import { given } from '../../base/given.ts';
import { findFaultCaveat, KILL_THEN_POWER } from '../../nemesis/kinds.ts';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import { CHECKER_NAMES, LINEARIZABLE_UPDATES } from '../../checkers/check-names.ts';
import { MODEL_NAMES, isConsistencyModel } from '../../checkers/elle/models.ts';
import type { Plan } from './plan.ts';
import { findMode, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';
import { resolve } from 'node:path';
import type { Mode } from '../../base/mode.ts';
import { isPath } from '../../base/modules/user-module.ts';
import { findWait } from '../../nemesis/timing-access.ts';

/** Resolves `--mode`, `--expect`, `--checker` and `--model`. */
export function planExpectations(
  request: PlanRequest,
  context: PlanContext,
): Pick<Plan, 'mode' | 'expect' | 'checkFlags'> {
  return {
    ...planMode(request.mode ?? context.mode, context),
    ...planExpect(request.expect),
    ...planCheckFlags(request),
  };
}

/** Resolves the mode. The plan omits it if it is the default and promises only linearizability. */
export function planMode(
  name: string | undefined,
  { modes, system }: Pick<PlanContext, 'modes' | 'system'>,
): Pick<Plan, 'mode'> {
  const mode = name === undefined ? modes[0] : modes.find((candidate) => candidate.name === name);
  if (mode === undefined && name !== undefined)
    throw new UserError(
      `--mode ${name}: ${system} has no such mode.`,
      modes.length === 0
        ? 'Remove the flag.'
        : `Available modes: ${modes.map((candidate) => `${candidate.name} (${candidate.about})`).join('; ')}.`,
    );
  const isDefaultLinearizable =
    mode === modes[0] && mode?.promises.every((name) => name === 'linearizable') === true;
  if (mode === undefined || isDefaultLinearizable) return {};
  return {
    mode: {
      name: mode.name,
      promises: mode.promises,
      ...given({ unconditional: mode.unconditional }),
    },
  };
}

/** Validates the names in `--expect`. Throws a `UserError` for an unknown checker or consistency model. */
function planExpect(names: readonly string[] | undefined): Pick<Plan, 'expect'> {
  if (names === undefined || names.length === 0) return {};
  const unknownName = names.find(
    (name) => !CHECKER_NAMES.includes(name) && !isConsistencyModel(name),
  );
  if (unknownName === undefined) return { expect: names };
  const validNames = [...CHECKER_NAMES, ...MODEL_NAMES];
  throw new UserError(
    `--expect ${unknownName}: unknown checker or consistency model.`,
    `${didYouMean(unknownName, validNames)}Choose a checker such as linearizable, or a consistency model; docs/reference/checkers.md lists them.`,
  );
}

/**
 * Returns a caveat if the check demands more than the system promises, so that documented behaviour is not mistaken for
 * a bug. It names a mode without a caveat, if there is one.
 */
export function planCaveat(
  request: PlanRequest,
  context: PlanContext,
  faults: Plan['faults'],
  hasUserSettings = false,
): string | undefined {
  const mode = findMode(request.mode, context);
  const caveat = mode && joinCaveats(mode, request, context, faults);
  if (caveat === undefined || caveat.includes('--mode ')) return caveat;
  const other = context.modes.find(
    (each) => joinCaveats(each, request, context, faults) === undefined,
  );
  if (other === undefined) return caveat;
  const since = other.minVersion === undefined ? '' : ` (since ${other.minVersion})`;
  const settings = hasUserSettings ? ' and without --arg' : '';
  return `${caveat} With --mode ${other.name}${since}${settings}, the run should pass.`;
}

/** Removes a sentence from the result of `planCaveat`. The advice to try another mode is no caveat by itself. */
export function removeCaveat(caveat: string, sentence: string): string | undefined {
  const parts = caveat.split(sentence).map((part) => part.trim());
  const rest = parts.join(' ').trim();
  return rest === '' || rest.startsWith('With --mode ') ? undefined : rest;
}

function joinCaveats(
  mode: Mode,
  request: PlanRequest,
  context: PlanContext,
  faults: Plan['faults'],
): string | undefined {
  const { promises } = mode;
  const implied = promises.includes('linearizable')
    ? [...promises, LINEARIZABLE_UPDATES]
    : promises;
  const extraChecks = request.expect?.filter((check) => !implied.includes(check)) ?? [];
  const expectCaveat =
    extraChecks.length > 0 &&
    `--expect asks for ${extraChecks.join(', ')}; in ${mode.name} mode, ${context.system} is expected to provide only ${promises.join(', ')}.`;
  const checkerCaveat =
    request.checkers?.includes('linearizable') === true &&
    !promises.includes('linearizable') &&
    `--checker asks for linearizable, which ${context.system} does not guarantee in ${mode.name} mode.`;
  const crashKinds = new Set(
    faults.filter((fault) => findWait(fault, 'disk-operation')).map(({ kind }) => kind),
  );
  const sentences = new Set([
    expectCaveat,
    checkerCaveat,
    mode.caveat,
    mode.workloadCaveats?.[context.workload.name],
    ...faults.map((fault) => findFaultCaveat(mode, fault)),
    crashKinds.size > 1 && mode.faultCaveats?.[KILL_THEN_POWER],
  ]);
  return [...sentences].filter(Boolean).join(' ') || undefined;
}

export function planPanicPatterns(
  texts: readonly string[] | undefined,
): Pick<Plan, 'panicPatterns'> {
  if (texts === undefined) return {};
  compilePatterns(texts, '--panic-pattern');
  return { panicPatterns: texts.filter((text) => text !== 'none') };
}

function planCheckFlags({ checkers, model }: PlanRequest): Pick<Plan, 'checkFlags'> {
  if (checkers === undefined && model === undefined) return {};
  const toAbsolute = (name: string): string => (isPath(name) ? resolve(name) : name);
  return {
    checkFlags: given({ checkers: checkers?.map(toAbsolute), model: model && toAbsolute(model) }),
  };
}
