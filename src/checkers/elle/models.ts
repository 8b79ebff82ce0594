/**
 * Maps anomalies to consistency models: what each anomaly implies, which models forbid it, and how the models are
 * ordered by strength. The names follow Elle, and the hierarchy follows Adya (1999), Bailis et al. (2013) and Cerone et
 * al. (2015).
 *
 * A model is accepted only if some rule can refute it, because a check that cannot fail proves nothing. If all such rules
 * belong to weaker models, the verdict names those.
 */
import type { HistoryHeader } from '../../history/event.ts';
import type { Consistency } from '../verdict.ts';
import { LEVELS, violationOf } from './levels.ts';

interface ModelRule {
  readonly name: string;
  /**
   * The models directly below this one in the hierarchy. A history that violates one of them also violates this model.
   */
  readonly over: readonly string[];
  /** The anomalies that this model forbids in addition to those that weaker models forbid. */
  readonly forbids?: readonly string[];
}

export const G_MONOTONIC = 'G-monotonic';

const BASE_MODELS = [
  { name: 'read-uncommitted', over: [], forbids: ['G0', 'duplicate-elements', 'cyclic-versions'] },
  { name: 'read-committed', over: ['read-uncommitted'], forbids: ['G1'] },
  { name: 'cursor-stability', over: ['read-committed'], forbids: ['lost-update'] },
  { name: 'monotonic-atomic-view', over: ['read-committed'] },
  // Elle does not relate these two, but a violation of monotonic atomic view is G-monotonic or G1 under every order of
  // the writes.
  { name: 'monotonic-view', over: ['monotonic-atomic-view'], forbids: [G_MONOTONIC] },
  { name: 'monotonic-snapshot-read', over: ['monotonic-view'] },
  {
    name: 'read-atomic',
    over: ['monotonic-atomic-view'],
    forbids: ['internal', 'G1a', 'future-read'],
  },
  { name: 'causal-cerone', over: ['read-atomic'] },
  { name: 'update-atomic', over: ['read-atomic'], forbids: ['lost-update'] },
  {
    name: 'parallel-snapshot-isolation',
    over: ['causal-cerone', 'update-atomic', 'monotonic-view'],
  },
  { name: 'prefix', over: ['causal-cerone'] },
  { name: 'consistent-view', over: ['cursor-stability', 'monotonic-view'], forbids: ['G-single'] },
  { name: 'forward-consistent-view', over: ['consistent-view'] },
  {
    name: 'snapshot-isolation',
    over: [
      'forward-consistent-view',
      'monotonic-snapshot-read',
      'parallel-snapshot-isolation',
      'prefix',
    ],
    forbids: ['G-nonadjacent'],
  },
  { name: 'update-serializable', over: ['forward-consistent-view'] },
  {
    name: 'repeatable-read',
    over: ['cursor-stability', 'monotonic-view'],
    // Elle allows `internal` here, but a non-repeatable read is a G-single cycle under every order of the writes.
    forbids: ['G2-item', 'internal'],
  },
  {
    name: 'serializable',
    over: ['repeatable-read', 'snapshot-isolation', 'update-serializable'],
    forbids: ['G2'],
  },
] as const satisfies readonly ModelRule[];

/**
 * The models that have `strong-` and `strong-session-` variants. Each maps to the cycle anomaly that the variants also
 * forbid when it includes real-time or process edges.
 */
const STRONG_VARIANTS = {
  'read-uncommitted': 'G0',
  'read-committed': 'G1',
  'snapshot-isolation': 'G-nonadjacent',
  serializable: 'G2',
} as const;

/**
 * The levels of Biswas and Enea (2019), which dbcop, Plume and AWDIT check. They are stronger than Elle's models with
 * similar names, mainly because they respect process order.
 */
const BISWAS_MODELS = [
  {
    name: 'read-committed-biswas',
    over: ['monotonic-atomic-view', 'strong-session-read-committed'],
  },
  { name: 'read-atomic-biswas', over: ['read-atomic', 'read-committed-biswas'] },
  { name: 'causal-biswas', over: ['causal-cerone', 'read-atomic-biswas'] },
] as const satisfies readonly ModelRule[];

/** The aliases of each model. */
const ALIASES = {
  'read-uncommitted': ['PL-1'],
  'read-committed': ['PL-2'],
  'cursor-stability': ['PL-CS'],
  'monotonic-view': ['PL-2L'],
  'monotonic-snapshot-read': ['PL-MSR'],
  'parallel-snapshot-isolation': ['PSI'],
  'consistent-view': ['PL-2+'],
  'forward-consistent-view': ['PL-FCV'],
  'snapshot-isolation': ['PL-SI'],
  'update-serializable': ['PL-3U'],
  'repeatable-read': ['PL-2.99'],
  // These variants of serializability are treated as equivalent, because the checker requires one serial order to
  // explain all reads.
  serializable: ['PL-3', 'conflict-serializable', 'view-serializable', '1SR'],
  'strong-session-read-uncommitted': ['strong-session-PL-1'],
  'strong-session-read-committed': ['strong-session-PL-2'],
  'strong-session-serializable': ['session-serializable'],
  'strong-read-uncommitted': ['strong-PL-1'],
  'strong-read-committed': ['strong-PL-2'],
  'strong-serializable': ['strict-serializable', 'PL-SS'],
} as const satisfies Readonly<Record<string, readonly string[]>>;

/** A consistency model that a transactional history can be checked against. Most are named as in Elle. */
export type ConsistencyModel =
  | (typeof BASE_MODELS | typeof BISWAS_MODELS)[number]['name']
  | (typeof ALIASES)[keyof typeof ALIASES][number]
  | `strong-${'' | 'session-'}${keyof typeof STRONG_VARIANTS}`;

/**
 * Builds the rules for the strong variants of the models. `strong-session-X` adds process order to model X, and
 * `strong-X` adds real-time order.
 */
function strongModels(): ModelRule[] {
  return Object.entries(STRONG_VARIANTS).flatMap(([model, anomaly], i, all) => {
    const weaker = all.slice(0, i).at(-1)?.[0];
    const rule = (strong: string, below: string, extension: string): ModelRule => ({
      name: `${strong}${model}`,
      over: [below, ...(weaker === undefined ? [] : [`${strong}${weaker}`])],
      forbids: [`${anomaly}${extension}`],
    });
    const session = rule('strong-session-', model, '-process');
    const realtime = rule('strong-', session.name, '-realtime');
    if (model !== 'snapshot-isolation') return [session, realtime];
    return [...BISWAS_MODELS, { ...session, over: [...session.over, 'causal-biswas'] }, realtime];
  });
}

/** The rules of all consistency models, with weaker models before stronger ones. */
const RULES: readonly ModelRule[] = [...BASE_MODELS, ...strongModels()].map((rule: ModelRule) => {
  const violations = LEVELS.filter(({ model }) => model === rule.name).map(violationOf);
  return { ...rule, forbids: [...(rule.forbids ?? []), ...violations] };
});
const RULES_BY_NAME = new Map(RULES.map((rule) => [rule.name, rule]));
for (const [name, aliases] of Object.entries(ALIASES))
  for (const each of aliases) RULES_BY_NAME.set(each, RULES_BY_NAME.get(name) as ModelRule);

/** The anomalies that each anomaly implies, ignoring the suffixes `-process` and `-realtime`. */
const IMPLIES: Readonly<Record<string, readonly string[]>> = {
  G0: ['G1c'],
  G1a: ['G1'],
  G1b: ['G1'],
  G1c: ['G1'],
  [G_MONOTONIC]: ['G-single-item'],
  'G-single-item': ['G-single', 'G-nonadjacent-item'],
  'G-single': ['G-nonadjacent'],
  'G-nonadjacent-item': ['G-nonadjacent', 'G2-item'],
  'G-nonadjacent': ['G2'],
  'G2-item': ['G2'],
  'lost-update': ['G2-item'],
  'incompatible-order': ['G1a'],
  'dirty-update': ['G1a'],
  'garbage-read': ['G1a'],
  'future-read': ['G1c'],
  'no-serial-order': ['G2-realtime'],
  // Without predicates, repeatable read forbids the same cycles as serializability.
  ...Object.fromEntries(
    LEVELS.filter(({ order }) => order === 'none').map((level) => [
      violationOf(level),
      ['G2-item'],
    ]),
  ),
};

export const DEFAULT_MODEL = 'strict-serializable';

/** All accepted model names, including aliases. */
export const MODEL_NAMES: readonly string[] = [...RULES_BY_NAME.keys()].toSorted();

export function isConsistencyModel(name: string): boolean {
  return RULES_BY_NAME.has(name);
}

/** Returns the models that a history's header requests, if any. */
export function requestedModels({
  consistencyModels,
}: HistoryHeader): readonly string[] | undefined {
  if (!Array.isArray(consistencyModels)) return undefined;
  const supportedModels = (consistencyModels as readonly unknown[]).filter(
    (name): name is string => typeof name === 'string' && isConsistencyModel(name),
  );
  return supportedModels.length === 0 ? undefined : supportedModels;
}

/** Single-object models that Elle knows but never refutes, each with the alternative to suggest. */
const SINGLE_OBJECT_MODELS: ReadonlyMap<string, string> = new Map([
  ['linearizable', 'use strict-serializable, or serializable with --linearizable-keys'],
  ['sequential', 'use strong-session-serializable'],
  ['causal', 'use causal-cerone or causal-biswas'],
  ...['PRAM', 'monotonic-reads', 'monotonic-writes', 'read-your-writes', 'writes-follow-reads'].map(
    (name) => [name, 'use strong-session-snapshot-isolation, which implies it'] as const,
  ),
]);

export function isSingleObjectModel(name: string): boolean {
  return SINGLE_OBJECT_MODELS.has(name);
}

/** Explains why a model name is rejected, or returns undefined if it is accepted. */
export function explainUnsupportedModel(name: string): string | undefined {
  if (RULES_BY_NAME.has(name)) return undefined;
  const alternative = SINGLE_OBJECT_MODELS.get(name);
  return alternative === undefined
    ? `unknown consistency model "${name}".`
    : `the consistency model "${name}" cannot be checked for transactions: ${alternative}.`;
}

/** Splits an anomaly name into its class and its extension, which is `-process`, `-realtime` or empty. */
export function splitAnomalyName(anomaly: string): readonly [base: string, extension: string] {
  const [, base = anomaly, extension = ''] = /^(.*?)(-process|-realtime)?$/.exec(anomaly) ?? [];
  return [base, extension];
}

/** Matches the cycle anomalies, which also have process and real-time variants. */
const CYCLE_ANOMALY = /^G(?!1[ab]$)/;

/** Returns the anomalies together with everything that they imply. */
export function impliedBy(anomalies: Iterable<string>): Set<string> {
  const closure = new Set<string>();
  const pending = [...anomalies];
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    if (closure.has(name)) continue;
    closure.add(name);
    const [base, extension] = splitAnomalyName(name);
    for (const implied of IMPLIES[base] ?? []) pending.push(`${implied}${extension}`);
    if (!CYCLE_ANOMALY.test(base)) continue;
    if (extension === '') pending.push(`${base}-process`);
    if (extension === '-process') pending.push(`${base}-realtime`);
  }
  return closure;
}

/** Returns the canonical names of all violated models. */
export function refutedModels(anomalies: Iterable<string>): Set<string> {
  const closure = impliedBy(anomalies);
  const refuted = new Set<string>();
  for (const { name, over, forbids = [] } of RULES)
    if (forbids.some((each) => closure.has(each)) || over.some((each) => refuted.has(each)))
      refuted.add(name);
  return refuted;
}

/**
 * Returns whether a verdict's summary should mention the model. The levels of Biswas and Enea, which Elle lacks, are
 * mentioned only if one of them was requested.
 */
export function isListed(model: string, requested: readonly string[]): boolean {
  return !isBiswas(model) || requested.some(isBiswas);
}

function isBiswas(model: string): boolean {
  return BISWAS_MODELS.some(({ name }) => name === model);
}

export function summarizeRefuted(
  anomalies: Iterable<string>,
  requested: readonly string[] = [],
): Pick<Consistency, 'not' | 'alsoNot'> {
  const refuted = new Set(
    [...refutedModels(anomalies)].filter((name) => isListed(name, requested)),
  );
  const weakest = RULES.filter(
    ({ name, over }) => refuted.has(name) && !over.some((each) => refuted.has(each)),
  ).map(({ name }) => name);
  return {
    not: weakest.toSorted(),
    alsoNot: [...refuted].filter((name) => !weakest.includes(name)).toSorted(),
  };
}

/** Summarizes what the anomalies imply for the requested models. `found` holds the count of each anomaly type. */
export function summarizeConsistency(
  requested: readonly string[],
  found: Consistency['found'],
  keyAssumptions: readonly string[] = [],
): Consistency {
  const refuted = refutedModels(Object.keys(found));
  return {
    asked: requested,
    refuted: requested.filter((name) => refuted.has(canonicalName(name))),
    ...summarizeRefuted(Object.keys(found), requested),
    incomplete: requested.filter((name) => !isDecidable(name)),
    found,
    ...(keyAssumptions.length > 0 && { keyAssumptions }),
  };
}

/**
 * Returns the strongest models that are not violated. Session and real-time models count only if one was requested,
 * because their anomalies are not searched for otherwise.
 */
export function strongestSatisfied(
  refuted: ReadonlySet<string>,
  requested: readonly string[],
): string[] {
  const { session, realtime } = requiredExtensions(requested);
  const wasSearched = (name: string): boolean =>
    !name.startsWith('strong-') ||
    (name.startsWith('strong-session-') ? session || realtime : realtime);
  const satisfiedRules = RULES.filter(
    ({ name }) => wasSearched(name) && isListed(name, requested) && !refuted.has(name),
  );
  const weaker = new Set(satisfiedRules.flatMap(({ over }) => over));
  return satisfiedRules.map(({ name }) => name).filter((name) => !weaker.has(name));
}

export function canonicalName(name: string): string {
  return RULES_BY_NAME.get(name)?.name ?? name;
}

/** Returns the rules of the models and of all weaker ones. */
function rulesUpTo(models: readonly string[]): ModelRule[] {
  const includedModels = new Set(models.map(canonicalName));
  return RULES.toReversed().filter(({ name, over }) => {
    if (includedModels.has(name)) for (const weaker of over) includedModels.add(weaker);
    return includedModels.has(name);
  });
}

/** Returns whether every history that satisfies one model also satisfies the other. */
export function implies(stronger: string, weaker: string): boolean {
  return rulesUpTo([stronger]).some(({ name }) => name === canonicalName(weaker));
}

/** Returns all anomalies that any of the models forbids, including implied ones. */
export function forbiddenBy(models: readonly string[]): Set<string> {
  return new Set(rulesUpTo(models).flatMap(({ forbids = [] }) => forbids));
}

/**
 * Returns whether the absence of Elle's anomalies proves the model. This holds for models that forbid no cycle with an
 * rw edge, because the writes can then follow any topological order of the known dependencies.
 */
export function isDecidedByAnomalies(model: string): boolean {
  return implies('strong-read-committed', model);
}

/**
 * Returns whether the checker can both prove and refute the model, provided that the search does not reach its step
 * limit.
 */
function isDecidable(model: string): boolean {
  return (
    isDecidedByAnomalies(model) || LEVELS.some((level) => level.model === canonicalName(model))
  );
}

/** Returns the weaker models as which a model is checked, or none if it has a rule of its own. */
export function checkedAs(model: string): string[] {
  const { over = [], forbids = [] } = RULES_BY_NAME.get(model) ?? {};
  if (forbids.length > 0) return [];
  return over.flatMap((weaker) => (checkedAs(weaker).length > 0 ? checkedAs(weaker) : weaker));
}

/** Explains why a model was neither proved nor refuted. */
export function explainUnproved(model: string): string {
  if (isDecidable(model)) return 'the search reached its iteration limit, which --steps raises';
  const weaker = checkedAs(model);
  const proof = 'hermes can prove this model only through a stronger one';
  return weaker.length === 0 ? proof : `${proof}, and checked it only as ${weaker.join(', ')}`;
}

/** Returns whether the anomaly, or one that it implies, is forbidden. */
export function refutes(anomaly: string, forbidden: ReadonlySet<string>): boolean {
  for (const implied of impliedBy([anomaly])) if (forbidden.has(implied)) return true;
  return false;
}

/** Returns whether any of the models constrains process order or real-time order. */
export function requiredExtensions(models: readonly string[]): {
  session: boolean;
  realtime: boolean;
} {
  const names = models.map(canonicalName);
  return {
    session: names.some((name) => name.startsWith('strong-session-') || isBiswas(name)),
    realtime: names.some((name) => /^strong-(?!session)/.test(name)),
  };
}
