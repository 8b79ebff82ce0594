/**
 * The flags of a run as the user gave them; omitted flags are undefined. Together with a seed, they determine the
 * command that repeats the run.
 */
import type { GivenObjects } from '../../base/modules/user-module.ts';
import {
  redact,
  redactAddresses,
  redactArguments,
  redactReport,
  rememberPublicParts,
} from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import { formatOptions } from '../options/format-options.ts';
import { describeObjects, listObjectFlags } from '../options/given-objects.ts';
import type { OptionValues } from '../options/option.ts';
import { PLAN_OPTIONS, RUN_OPTIONS } from '../options/option-table.ts';

export interface PlanRequest extends OptionValues<typeof PLAN_OPTIONS> {
  /** The objects that `fuzz()` was given. A request that has them cannot be serialized. */
  readonly objects?: GivenObjects | undefined;
  /** The words of `--nemesis` that had a minus sign, once `separateExclusions` has removed them from it. */
  readonly excludedFaults?: readonly string[] | undefined;
  /** The path of a test file. Its own options must already be part of the request. */
  readonly test?: string | undefined;
  /** Whether the load begins at once, as in the rounds of a hunt that follow its first. */
  readonly skipsOpening?: boolean | undefined;
  /** The share of its cases that a run tries, if it enumerates them. */
  readonly caseShard?: { readonly part: number; readonly of: number } | undefined;
}

/** A request that only leaves faults out has the default ones otherwise. */
export function separateExclusions<R extends PlanRequest>(request: R): R {
  const words = request.nemesis?.flatMap(splitNemesis).map((word) => word.trim()) ?? [];
  const { true: excluded, false: nemesis } = Object.groupBy(
    words,
    (word) => `${word.startsWith('-')}`,
  );
  if (excluded === undefined) return request;
  return { ...request, nemesis, excludedFaults: excluded.map((word) => word.slice(1)) };
}

export function isOnKubernetes({ kubernetes, context, namespace, selector }: PlanRequest): boolean {
  return (
    kubernetes !== undefined ||
    context !== undefined ||
    namespace !== undefined ||
    selector !== undefined
  );
}

/** Returns whether the system exists before the run and outlives it. */
export function isAlreadyRunning({ address, cluster, compose, kubernetes }: PlanRequest): boolean {
  return (
    (address !== undefined || cluster !== undefined) &&
    compose === undefined &&
    kubernetes === undefined
  );
}

/** Masks the secrets in a request, and registers them so that `redact` also masks them in free text. */
export function withoutSecrets(request: PlanRequest): PlanRequest {
  const { address, args, dockerHost, setup } = request;
  rememberPublicParts([address, args, setup].flat().join(' '));
  return {
    ...request,
    address: address && redactAddresses(address),
    dockerHost: dockerHost && redactAddresses(dockerHost),
    args: args && redactArguments(args).map(redactReport),
    setup: setup && redact(redactArguments(setup.split(' ')).join(' ')),
  };
}

/** The flags that affect a run but are not part of its plan. */
export interface RunSettings {
  readonly allowMissingFaults?: boolean | undefined;
  readonly stopOnViolation?: boolean | undefined;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  readonly check?: {
    readonly timeLimitS: number | undefined;
    readonly memoryMb: number | undefined;
  };
}

/** Builds the command that repeats a run or a batch (`1..20`), or else a sentence on why there is none. */
export function formatRepeatCommand(
  request: PlanRequest,
  seed: number | string,
  settings: RunSettings = {},
  implied: object = {},
): string {
  if (request.objects !== undefined)
    return `This run cannot be replayed, because ${describeObjects(listObjectFlags(request.objects))}. Call it again with the seed ${seed}.`;
  const seedFlag = typeof seed === 'number' ? '--seed' : '--seeds';
  return [
    'hermes fuzz',
    ...formatFlags(request, settings, implied),
    seedFlag,
    shellQuote(String(seed)),
  ].join(' ');
}

/**
 * Returns the flags as words for a shell. Paths are kept as given, secrets are masked, and the values that the test file
 * sets (`implied`) are left out.
 */
export function formatFlags(
  request: PlanRequest,
  settings: RunSettings,
  implied: object = {},
): string[] {
  const { allowMissingFaults, logPatterns, check } = settings;
  // Only a test file stops by default, so no other run needs the negated flag.
  const stopOnViolation =
    request.test === undefined ? settings.stopOnViolation || undefined : settings.stopOnViolation;
  const limits = { checkTimeLimitS: check?.timeLimitS, checkMemoryMb: check?.memoryMb };
  const runOptions = { ...limits, allowMissingFaults, logPatterns, stopOnViolation };
  const flags = withoutSecrets(omit(request, implied));
  const words = [
    ...(flags.nemesis ?? []),
    ...(request.excludedFaults ?? []).map((word) => `-${word}`),
  ];
  return [
    ...(request.test === undefined ? [] : [shellQuote(request.test)]),
    // The user who runs the printed command must confirm it again.
    ...formatOptions(PLAN_OPTIONS, {
      ...flags,
      ...(words.length > 0 && { nemesis: words }),
      yes: undefined,
    }),
    ...formatOptions(RUN_OPTIONS, omit(runOptions, implied)),
  ];
}

function omit<T extends object>(values: T, implied: object): Partial<T> {
  const isImplied = ([field, value]: [string, unknown]): boolean =>
    JSON.stringify(Reflect.get(implied, field)) === JSON.stringify(value);
  return Object.fromEntries(
    Object.entries(values).filter((entry) => !isImplied(entry)),
  ) as Partial<T>;
}
