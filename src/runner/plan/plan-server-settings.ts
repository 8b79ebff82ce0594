/** Draws the server settings that a system declares, for a run and for the rounds of a hunt. */
import { ownsNodes } from '../../base/deployment-facts.ts';
import { given } from '../../base/given.ts';
import { type Members, validateMembers } from '../../base/modules/members.ts';
import { type Random, random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { KnobValue, Target } from '../../cluster/target.ts';
import { listArguments } from '../../cluster/target/configure-target.ts';
import { classifyWords } from './nemesis-words.ts';
import { keepsPlannedTimes, type PlanContext } from './plan-context.ts';
import type { Plan } from './plan.ts';
import type { PlanRequest } from './plan-request.ts';
import type { InjectableBug, ServerSetting } from './subject.ts';

export type Knobs = Readonly<Record<string, readonly ServerSetting[]>>;

/**
 * Most users run a single seed, and a run has too few updates to reach a mild value. Only one seed in this many therefore
 * tests the defaults or other values than the extreme ones.
 */
const SEEDS_PER_MILD_RUN = 12;
const MILD_QUARTERS: readonly number[] = [0, 4];
const VALUE_MEMBERS: Members<KnobValue> = {
  args: 'strings?',
  settings: 'object?',
  failoverMs: 'number?',
};

/** Returns the settings that the seed chooses for a run with generated faults. */
export function planServerSettings(
  request: PlanRequest,
  seed: number,
  context: PlanContext,
  bugs: readonly InjectableBug[],
): ServerSetting[] {
  const { args, options, valueBytes } = request;
  const isConfigured =
    args !== undefined ||
    options !== undefined ||
    bugs.some((bug) => bug.options !== undefined || bug.run?.nemesis !== undefined);
  // With large values or distant nodes, a server setting could make a correct system too slow to recover in time.
  const isSlow = Boolean(valueBytes) || context.regions !== undefined;
  const { preset, kinds } = classifyWords(request.nemesis, context);
  const drawsFaults = preset !== undefined || (kinds?.some((word) => word !== 'none') ?? true);
  const isEligible = drawsFaults && ownsNodes(context) && !keepsPlannedTimes(context);
  if (!isEligible || isConfigured || isSlow) return [];
  const source = random(seed).split('knobs');
  const serverSettings = selectServerSettings(request, context);
  const drawn = source.chance(1, SEEDS_PER_MILD_RUN)
    ? drawServerSettings(source, serverSettings, MILD_QUARTERS, 'mildest')
    : Object.values(serverSettings).flatMap((values) => values.slice(0, 1));
  return drawn.filter(({ isVariant }) => !isVariant);
}

/** Leaves out the server settings that the user has set, and all of them with `--no-knobs`. */
export function selectServerSettings(
  { args = [], options = [], knobs: isAllowed = true }: PlanRequest,
  { subject, build }: PlanContext,
): Knobs {
  if (!isAllowed) return {};
  // A setting may be one argument (`--name=value`) or two (`--name`, `value` or `-c`, `name=value`).
  const namesIn = (words: readonly string[]): string[] =>
    words.flatMap((word) => /^(?:--[^=]+|[^=]+(?==))/.exec(word) ?? []);
  const fixed = new Set([
    ...namesIn(args),
    ...options.flatMap((text) => text.split(',')).map((text) => text.split('=')[0]),
  ]);
  const serverSettings: Knobs = subject.knobs ?? readServerSettings(subject.target, build?.version);
  return Object.fromEntries(
    Object.entries(serverSettings).filter(
      ([, values]) =>
        values.length > 0 &&
        !values.some((value) =>
          namesIn(value.args ?? value.options ?? []).some((name) => fixed.has(name)),
        ),
    ),
  );
}

/** Returns the server settings of a target, with their `settings` as arguments. Throws a `UserError` for a malformed value. */
export function readServerSettings(target: Target, version: string | undefined): Knobs {
  const read = (name: string, value: KnobValue): ServerSetting => {
    const source = `the server setting "${name}" of ${target.name}`;
    const [misspelling] = validateMembers(value, VALUE_MEMBERS, source, 'value');
    if (misspelling !== undefined) throw new UserError(misspelling);
    return { args: listArguments(value), ...given({ failoverMs: value.failoverMs }) };
  };
  const declared = Object.entries(target.knobs?.(version) ?? {});
  return Object.fromEntries(
    declared.map(([name, values]) => [name, values.map((value) => read(name, value))]),
  );
}

/** Sets each server setting with a probability that is drawn from `quarters`, and gives half of the draws to its preferred value. */
export function drawServerSettings(
  source: Random,
  serverSettings: Knobs,
  quarters: readonly number[],
  preferred: 'extreme' | 'mildest' = 'extreme',
): ServerSetting[] {
  const share = source.pick(quarters);
  const index = preferred === 'extreme' ? 0 : -1;
  return Object.values(serverSettings)
    .filter(() => source.chance(share, 4))
    .map((values) =>
      source.chance(1, 2) ? (values.at(index) as ServerSetting) : source.pick(values),
    );
}

/** Returns the flags that configure a cluster with these server settings and the user's settings. */
export function applyServerSettings(
  serverSettings: readonly ServerSetting[],
  fixed: PlanRequest,
): PlanRequest {
  const failoverMs = serverSettings.find(
    (serverSetting) => serverSetting.failoverMs !== undefined,
  )?.failoverMs;
  return given({
    failoverS: fixed.failoverS ?? (failoverMs === undefined ? undefined : failoverMs / 1000),
    args: concat(
      serverSettings.flatMap(({ args = [] }) => args),
      fixed.args,
    ),
    options: concat(
      serverSettings.flatMap(({ options = [] }) => options),
      fixed.options,
    ),
  });
}

/** The faults are timed by the failover, so a server setting that changes it lasts for the whole run. */
export function isTemporary({ failoverMs }: ServerSetting): boolean {
  return failoverMs === undefined;
}

/** Returns the arguments and options of a plan without these server settings. */
export function removeServerSettings(
  { args, options }: Plan,
  serverSettings: readonly string[],
): Pick<Plan, 'args' | 'options'> {
  const kept = Object.entries(options).filter((entry) => !serverSettings.includes(entry.join('=')));
  return {
    options: Object.fromEntries(kept),
    ...(args && { args: serverSettings.reduce(removeArguments, args) }),
  };
}

/** A server setting may consist of several consecutive arguments. */
export function removeArguments(args: readonly string[], serverSetting: string): readonly string[] {
  for (let from = 0; from < args.length; from++)
    for (let to = from + 1; to <= args.length; to++)
      if (args.slice(from, to).join(' ') === serverSetting) return args.toSpliced(from, to - from);
  return args;
}

export function formatServerSetting({ args = [], options = [] }: ServerSetting): string {
  return [...args, ...options].join(' ');
}

/** The user's values come last, so that they override the drawn ones. */
function concat(drawn: readonly string[], fixed: readonly string[] = []): string[] | undefined {
  return drawn.length + fixed.length === 0 ? undefined : [...drawn, ...fixed];
}
