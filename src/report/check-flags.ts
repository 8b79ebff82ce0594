/** Parses the flags of `hermes check`. */
import type { Value } from '../base/operation.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { wrap } from '../base/wrap.ts';
import { CHECKER_NAMES } from '../checkers/check-names.ts';
import {
  MODEL_NAMES as CONSISTENCY_MODELS,
  explainUnsupportedModel,
  isConsistencyModel,
  isSingleObjectModel,
} from '../checkers/elle/models.ts';
import { MODEL_NAMES, isModelName } from '../checkers/models/models.ts';
import type { KeyAssumption } from '../checkers/elle/version-order.ts';
import type { Algorithm } from '../checkers/linearizability/check-key.ts';
import { compilePatterns } from '../checkers/analyze/log-patterns.ts';
import { isPath } from '../checkers/analyze/user-modules.ts';
import { isValue } from '../history/event-values.ts';
import type { Initials } from '../history/initial-writes.ts';
import { TXN_KINDS } from '../history/columnar/txns.ts';
import type { CheckJob } from '../checkers/analyze/check-types.ts';
import { COLUMNS } from './text.ts';

type Request = CheckJob['request'];

/** The flags that determine how a history is checked. */
export interface CheckFlags extends Partial<Readonly<Record<KeyAssumption, boolean>>> {
  readonly model?: string | undefined;
  readonly checker?: readonly string[] | undefined;
  readonly algorithm: Algorithm | 'linear' | 'competition';
  readonly expect?: readonly string[] | undefined;
  readonly 'consistency-models'?: readonly string[] | undefined;
  readonly 'require-proof'?: boolean | undefined;
  readonly 'log-pattern'?: readonly string[] | undefined;
  readonly 'total-amount'?: string | undefined;
  readonly 'allow-negative-balances'?: boolean | undefined;
  readonly 'allow-failed-enqueues'?: boolean | undefined;
  readonly 'lossy-dequeues'?: boolean | undefined;
  readonly 'allow-duplicates'?: boolean | undefined;
  readonly assume?: readonly string[] | undefined;
  readonly init?: string | undefined;
  readonly independent?: CheckJob['independent'];
  readonly 'nil-read'?: Request['nilRead'];
  readonly 'failed-cas'?: Request['failedCas'];
  readonly 'timed-out'?: CheckJob['timedOut'];
}

/** Converts the flags to a check job. Throws a `UserError` for an invalid value. */
export function toCheckJob(flags: CheckFlags): Omit<CheckJob, 'path'> {
  const initials = initialValues(flags.init);
  const initial = initials === undefined ? initialValue(flags.init) : undefined;
  const { model, checkers: named } = modelAndCheckers(flags.model, flags.checker);
  const expected = parseExpect(flags.expect);
  const checkers =
    expected.checkers.length === 0 ? named : [...(named ?? []), ...expected.checkers];
  compilePatterns(flags['log-pattern']);
  return {
    model,
    independent: flags.independent,
    timedOut: flags['timed-out'],
    assumptions: parseAssumptions(flags.assume),
    initials,
    customCheckers: checkerFiles(checkers),
    request: {
      checkers: checkerNames(checkers),
      algorithm: resolveAlgorithm(flags.algorithm),
      consistencyModels: expected.models ?? consistencyModels(flags['consistency-models']),
      keyAssumptions: keyAssumptions(flags),
      requireProof: flags['require-proof'],
      totalAmount: parseAmount(flags['total-amount']),
      allowNegativeBalances: flags['allow-negative-balances'],
      allowFailedEnqueues: flags['allow-failed-enqueues'],
      lossyDequeues: flags['lossy-dequeues'],
      allowDuplicates: flags['allow-duplicates'],
      logPatterns: flags['log-pattern'],
      nilRead: flags['nil-read'],
      failedCas: flags['failed-cas'],
      ...(initial !== undefined && { initial }),
    },
  };
}

/** Separates the names in `--expect` into checkers and consistency models. Throws a `UserError` for any other name. */
function parseExpect(texts: readonly string[] = []): {
  readonly checkers: readonly string[];
  readonly models: readonly string[] | undefined;
} {
  const names = allNames(texts).map(
    (input) => CHECKER_NAMES.find((name) => name === input.toLowerCase()) ?? input,
  );
  const checkers = names.filter((name) => CHECKER_NAMES.includes(name));
  const others = names.filter((name) => !checkers.includes(name));
  const models = consistencyModels(others, [...CHECKER_NAMES, ...CONSISTENCY_MODELS]);
  // Named checkers replace the default ones, so the checker of the models must then be named too.
  if (models !== undefined && checkers.length > 0) checkers.push('elle');
  return { checkers, models };
}

/** Parses the arguments of `--assume`. The subject may be an error message, which can itself contain an equals sign. */
export function parseAssumptions(texts: readonly string[] | undefined): CheckJob['assumptions'] {
  const pairs = texts?.map((text) => {
    const [, subject, answer] = /^(.+)=([\w-]+)$/.exec(text) ?? [];
    if (subject !== undefined) return [subject, answer];
    throw new UserError(`--assume ${text}: expected SUBJECT=ANSWER, as in ErrNoKey=absent.`);
  });
  return pairs && Object.fromEntries(pairs);
}

/** Resolves an algorithm name, including Knossos's aliases. */
export function resolveAlgorithm(name: Algorithm | 'linear' | 'competition'): Algorithm {
  if (name === 'linear') return 'frontier';
  return name === 'competition' ? 'auto' : name;
}

/** Parses `--init` as JSON, or else as a string. Throws a `UserError` if a history cannot hold the value. */
export function initialValue(text: string | undefined): Value | undefined {
  if (text === undefined) return undefined;
  let value: unknown = text;
  try {
    value = JSON.parse(text);
  } catch {
    // An argument that is not valid JSON is used as a string.
  }
  if (isValue(value)) return value;
  throw new UserError(
    `Invalid --init "${text}": a history cannot contain this value.`,
    'Expected a number, a string, null, a list of these, or {"KEY": VALUE, …}.',
  );
}

/** Parses per-key initial values from a JSON object. Returns undefined for any other text. */
export function initialValues(text: string | undefined): Initials | undefined {
  let values: unknown;
  try {
    values = JSON.parse(text ?? 'null');
  } catch {
    return undefined;
  }
  if (typeof values !== 'object' || values === null || Array.isArray(values)) return undefined;
  return Object.values(values).every((value) => isValue(value)) && !isValue(values)
    ? (values as Initials)
    : undefined;
}

/** Maps the names that elle-cli and Knossos use for models, without hyphens, to the names in hermes. */
const MODEL_ALIASES: ReadonlyMap<string, string> = new Map([
  ['fifoqueue', 'queue'],
  ['comments', 'set'],
]);

/** Normalizes another tool's spelling of a model or checker, such as `knossos-cas-register` or `CASRegister`. */
function normalizeName(input: string): string {
  const bare = (name: string): string => name.toLowerCase().replaceAll(/[-_]/g, '');
  const normalized = bare(input.replace(/^(?::|elle-|knossos-|jepsen-)/, ''));
  const knownNames = [...MODEL_NAMES, ...TXN_KINDS, ...CHECKER_NAMES];
  return (
    MODEL_ALIASES.get(normalized) ?? knownNames.find((name) => bare(name) === normalized) ?? input
  );
}

/**
 * Resolves `--model` and `--checker` together. elle-cli selects checkers with `--model`, so a checker's name is
 * accepted there too.
 */
export function modelAndCheckers(
  input: string | undefined,
  checkers: readonly string[] | undefined,
): { readonly model: string | undefined; readonly checkers: readonly string[] | undefined } {
  const model = input && normalizeName(input);
  const isCheckerName = model !== undefined && !isModelName(model) && CHECKER_NAMES.includes(model);
  if (isCheckerName && checkers === undefined) return { model: undefined, checkers: [model] };
  return { model, checkers };
}

/** Returns the `--checker` arguments that are paths. */
export function checkerFiles(texts: readonly string[] = []): readonly string[] {
  return allNames(texts).filter(isPath);
}

function allNames(texts: readonly string[]): string[] {
  return texts.flatMap((text) => text.split(',')).filter((name) => name !== '');
}

/** Parses comma-separated checker names. Throws a `UserError` for an unknown one. */
export function checkerNames(texts: readonly string[] | undefined): readonly string[] | undefined {
  if (texts === undefined) return undefined;
  const names = allNames(texts).filter((name) => !isPath(name));
  const unknownName = names.find((name) => !CHECKER_NAMES.includes(name));
  if (unknownName === undefined) return names;
  throw new UserError(
    `unknown checker "${unknownName}".`,
    suggestNames(unknownName, CHECKER_NAMES),
  );
}

/**
 * Parses comma-separated consistency models, accepting SQL and Clojure spellings. Throws a `UserError` for an
 * unknown one, with `choices` in its hint. One such as `sequential` is rejected only once the history has been read.
 */
export function consistencyModels(
  texts: readonly string[] = [],
  choices: readonly string[] = CONSISTENCY_MODELS,
): readonly string[] | undefined {
  const names = allNames(texts).map((input) => {
    const bare = input.trim().replace(/^:/, '').replaceAll(/[ _]/g, '-').toLowerCase();
    return CONSISTENCY_MODELS.find((name) => name.toLowerCase() === bare) ?? input;
  });
  if (names.length === 0) return undefined;
  const unknownName = names.find((name) => !isConsistencyModel(name) && !isSingleObjectModel(name));
  if (unknownName === undefined) return names;
  throw new UserError(
    explainUnsupportedModel(unknownName) ?? '',
    suggestNames(unknownName, choices),
  );
}

/** Builds a hint with the likely intended name and all valid names. */
function suggestNames(input: string, known: readonly string[]): string {
  return wrap(`${didYouMean(input, known)}Choose from ${known.join(', ')}.`, COLUMNS - 2).join(
    '\n',
  );
}

/** Returns the key assumptions whose flags were given, if any. */
export function keyAssumptions(
  flags: Partial<Readonly<Record<KeyAssumption, boolean>>>,
): readonly KeyAssumption[] | undefined {
  const names = ['wfr-keys', 'sequential-keys', 'linearizable-keys'] as const;
  const assumptions = names.filter((name) => flags[name] === true);
  return assumptions.length === 0 ? undefined : assumptions;
}

function parseAmount(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^-?\d+(?:\.\d+)?$/.test(text)) return Number(text);
  throw new UserError(`Invalid --total-amount "${text}": expected a number such as 100 or 60.60.`);
}
