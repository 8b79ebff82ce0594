/** Reads the flags of `hermes check`. */
import type { Value } from '../base/operation.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { wrap } from '../base/wrap.ts';
import { CHECKER_NAMES } from '../checkers/check-names.ts';
import { MODEL_NAMES as CONSISTENCY_MODELS, refusal } from '../checkers/elle/models.ts';
import { MODEL_NAMES, isModelName } from '../checkers/models/models.ts';
import type { KeyAssumption } from '../checkers/elle/version-order.ts';
import type { Algorithm } from '../checkers/linearizability/judge-key.ts';
import { patternsOf } from '../checkers/analyze/log-patterns.ts';
import { isPath } from '../base/modules/user-module.ts';
import { isValue } from '../history/history-parser.ts';
import type { Initials } from '../history/initial-writes.ts';
import { TXN_KINDS } from '../history/columnar/txns.ts';
import type { CheckJob } from '../checkers/analyze/checked.ts';
import { COLUMNS } from './text.ts';

type Request = CheckJob['request'];

/** The flags that say how a history is judged, as they were typed. */
export interface JudgingFlags extends Partial<Readonly<Record<KeyAssumption, boolean>>> {
  readonly model?: string | undefined;
  readonly checker?: readonly string[] | undefined;
  readonly algorithm: Algorithm | 'linear' | 'competition';
  readonly 'consistency-models'?: readonly string[] | undefined;
  readonly 'log-pattern'?: readonly string[] | undefined;
  readonly init?: string | undefined;
  readonly independent?: CheckJob['independent'];
  readonly 'nil-read'?: Request['nilRead'];
  readonly 'failed-cas'?: Request['failedCas'];
  readonly 'timed-out'?: CheckJob['timedOut'];
}

/** What they say of a job. Throws a `UserError`. */
export function judgedBy(flags: JudgingFlags): Omit<CheckJob, 'path'> {
  const initials = initialValues(flags.init);
  const initial = initials === undefined ? initialValue(flags.init) : undefined;
  const { model, checkers } = modelAndCheckers(flags.model, flags.checker);
  patternsOf(flags['log-pattern']);
  return {
    model,
    independent: flags.independent,
    timedOut: flags['timed-out'],
    initials,
    ownCheckers: checkerFiles(checkers),
    request: {
      checkers: checkerNames(checkers),
      algorithm: algorithmNamed(flags.algorithm),
      consistencyModels: consistencyModels(flags['consistency-models']),
      keyAssumptions: keyAssumptions(flags),
      logPatterns: flags['log-pattern'],
      nilRead: flags['nil-read'],
      failedCas: flags['failed-cas'],
      ...(initial !== undefined && { initial }),
    },
  };
}

/** The algorithm with this name, which may be Knossos' name for it. */
export function algorithmNamed(name: Algorithm | 'linear' | 'competition'): Algorithm {
  if (name === 'linear') return 'frontier';
  return name === 'competition' ? 'auto' : name;
}

/** The value of `--init`, as in a history; a text that is no JSON is a string. Throws a `UserError`. */
export function initialValue(text: string | undefined): Value | undefined {
  if (text === undefined) return undefined;
  let value: unknown = text;
  try {
    value = JSON.parse(text);
  } catch {
    // A bare word is a string.
  }
  if (isValue(value)) return value;
  throw new UserError(
    `--init ${text} is no value of a history.`,
    'Write a number, a string, null or a list of these, or {"KEY": VALUE, …}.',
  );
}

/** Initial values by key, from a JSON object. Undefined: the text is one value for all keys, or missing. */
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

/** Names that elle-cli and Knossos have for models of ours, without hyphens. */
const OTHERS: ReadonlyMap<string, string> = new Map([
  ['fifoqueue', 'queue'],
  ['comments', 'set'],
]);

/** Our name of a model or check that is spelled as others do: `knossos-cas-register`, `CASRegister`. */
function ourName(typed: string): string {
  const bare = (name: string): string => name.toLowerCase().replaceAll(/[-_]/g, '');
  const meant = bare(typed.replace(/^(?::|elle-|knossos-|jepsen-)/, ''));
  const ours = [...MODEL_NAMES, ...TXN_KINDS, ...CHECKER_NAMES];
  return OTHERS.get(meant) ?? ours.find((name) => bare(name) === meant) ?? typed;
}

/** The flags `--model` and `--checker`: elle-cli calls checks models, too. */
export function modelAndCheckers(
  typed: string | undefined,
  checkers: readonly string[] | undefined,
): { readonly model: string | undefined; readonly checkers: readonly string[] | undefined } {
  const model = typed && ourName(typed);
  const isCheck = model !== undefined && !isModelName(model) && CHECKER_NAMES.includes(model);
  if (isCheck && checkers === undefined) return { model: undefined, checkers: [model] };
  return { model, checkers };
}

/** Users' files among the names of checks. */
export function checkerFiles(texts: readonly string[] = []): readonly string[] {
  return allNames(texts).filter(isPath);
}

function allNames(texts: readonly string[]): string[] {
  return texts.flatMap((text) => text.split(',')).filter((name) => name !== '');
}

/** The names of checks in the texts, separated by commas. Throws a `UserError` for an unknown one. */
export function checkerNames(texts: readonly string[] | undefined): readonly string[] | undefined {
  if (texts === undefined) return undefined;
  const names = allNames(texts).filter((name) => !isPath(name));
  const odd = names.find((name) => !CHECKER_NAMES.includes(name));
  if (odd === undefined) return names;
  throw new UserError(`there is no checker "${odd}".`, choice(odd, CHECKER_NAMES));
}

/** Names of consistency models, separated by commas, also as SQL and Clojure spell them. Throws a `UserError` for one without a rule. */
export function consistencyModels(texts: readonly string[] = []): readonly string[] | undefined {
  const names = allNames(texts).map((typed) => {
    const bare = typed.trim().replace(/^:/, '').replaceAll(/[ _]/g, '-').toLowerCase();
    return CONSISTENCY_MODELS.find((name) => name.toLowerCase() === bare) ?? typed;
  });
  if (names.length === 0) return undefined;
  const odd = names.find((name) => refusal(name) !== undefined);
  if (odd === undefined) return names;
  throw new UserError(refusal(odd) ?? '', choice(odd, CONSISTENCY_MODELS));
}

/** A hint: what was probably meant, and all names. */
function choice(typed: string, known: readonly string[]): string {
  return wrap(`${didYouMean(typed, known)}Choose from ${known.join(', ')}.`, COLUMNS - 2).join(
    '\n',
  );
}

/** The assumptions whose flags were given; undefined: none. */
export function keyAssumptions(
  flags: Partial<Readonly<Record<KeyAssumption, boolean>>>,
): readonly KeyAssumption[] | undefined {
  const names = ['wfr-keys', 'sequential-keys', 'linearizable-keys'] as const;
  const given = names.filter((name) => flags[name] === true);
  return given.length === 0 ? undefined : given;
}
