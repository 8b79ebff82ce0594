/**
 * Matches the custom checks that a history's header lists with the code that the caller supplies. A history never
 * causes code to be loaded, so a check without its code is skipped, and the verdict cannot be valid.
 */
import type { HistoryHeader } from '../history/event.ts';
import {
  DEFAULT_CHECKERS,
  isCustomName,
  requestedCheckers,
  toDisplayName,
  toHeaderName,
  usesModel,
} from './check-names.ts';
import type { Checker, Model, NondeterministicModel } from './checker.ts';
import { determinize } from './models/nondeterministic.ts';
import { unknownVerdict } from './undecided.ts';
import type { PropertyResult, Verdict } from './verdict.ts';

/** The checks of a workload. A string is a built-in name, or the path of a file that has yet to be loaded. */
export interface DeclaredChecks {
  readonly checks: readonly (string | Checker)[];
  readonly model?: string | Model | NondeterministicModel | undefined;
}

export interface CustomChecks {
  readonly customCheckers: readonly Checker[];
  readonly model?: Model | undefined;
}

const SKIPPED = 'skipped, because its code was not supplied';

export function getCustomChecks({ checks, model }: DeclaredChecks): CustomChecks {
  return {
    customCheckers: checks.filter((check) => typeof check !== 'string'),
    model: typeof model === 'object' ? determinize(model) : undefined,
  };
}

/** Returns an unknown verdict if the header lists a custom check that is not among those that were applied. */
export function reportSkipped(header: HistoryHeader, applied: CustomChecks): Verdict | undefined {
  const listed = requestedCheckers(header) ?? DEFAULT_CHECKERS;
  const supplied = applied.customCheckers.map(toHeaderName);
  const checkers = listed.filter((name) => isCustomName(name) && !supplied.includes(name));
  const lacksModel = isCustomName(header.model) && listed.some(usesModel) && !applied.model;
  const skipped = [
    ...checkers.map((name) => ({ kind: 'checker', name: toDisplayName(name) })),
    ...(lacksModel ? [{ kind: 'model', name: toDisplayName(header.model as string) }] : []),
  ];
  if (skipped.length === 0) return undefined;
  const names = skipped.map(({ kind, name }) => `the custom ${kind} "${name}"`).join(' and ');
  const flags = [...new Set(skipped.map(({ kind }) => `--${kind} FILE`))].join(' and ');
  const why = `This check skipped ${names} of the run, because hermes never loads code that a history names. Pass ${flags}, which may be the workload's file.`;
  return {
    ...unknownVerdict('skipped-check', why),
    properties: skipped.map(({ name }) => ({
      name,
      valid: 'unknown',
      demands: SKIPPED,
      figures: {},
    })),
  };
}

export function isSkipped({ demands }: PropertyResult): boolean {
  return demands === SKIPPED;
}
