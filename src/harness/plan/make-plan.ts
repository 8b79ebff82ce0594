/**
 * Builds a frozen plan from flags and a seed, with every default written out. Unknown names and invalid combinations
 * are rejected here.
 */
import { resolve } from 'node:path';
import { findFaultCaveat } from '../../base/mode.ts';
import { MAX_NODES, nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { didYouMean } from '../../base/nearest.ts';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { CHECKER_NAMES, LINEARIZABLE_UPDATES } from '../../checkers/check-names.ts';
import { MODEL_NAMES, isConsistencyModel } from '../../checkers/elle/models.ts';
import { separateFaults } from '../nemesis/upgrade-schedule.ts';
import { ASSUMED_TIMEOUT_MS, scheduleEndNs } from '../nemesis/fault-schedule.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import { given } from '../../base/given.ts';
import { listObjectFlags } from '../options/given-objects.ts';
import { FITTED } from './fitted-faults.ts';
import type { Plan } from './plan.ts';
import { findMode, type PlanContext } from './plan-context.ts';
import { planFailover, planNemesis } from './plan-nemesis.ts';
import { requirePositive, requireInteger } from './plan-numbers.ts';
import { type PlanRequest, withoutSecrets } from './plan-request.ts';
import {
  checkNeeds,
  usesTransactions,
  planDistribution,
  planMix,
  planTxnLength,
  usedOperations,
} from './plan-workload.ts';
import { planCheckFlags } from './workload-checks.ts';
import { defaultNodeCount, regionOptions, regionTimeScale } from '../regions/regions.ts';
import { isUrl } from '../target/address.ts';
import { toStoredFlags } from '../target/url-target.ts';
import type { InjectableBug, Subject } from '../subject.ts';
import { listChecks } from '../runner/history-header.ts';
import {
  FAULTLESS_TEST_OPS_PER_SECOND,
  planTestNemesis,
  TEST_OPS_PER_SECOND,
} from './plan-test.ts';
import { parseDuration } from '../test-file/define-test.ts';
import { applyExclusions } from '../roles/suite-roles.ts';
import { planSuite, withSuiteDefaults } from './plan-suite.ts';

const DEFAULT_NODES = 5;
const DEFAULT_CLIENTS = 5;
const DEFAULT_OPS = 2000;
const DEFAULT_KEYS = 10;
const DEFAULT_OPS_PER_KEY = 1000;
/** The time allowed for the operations that remain after the last fault. */
const DEFAULT_LIMIT_MS = 60_000;
const CLIENT_TIMEOUT_MS = 1500;
const MAX_CLIENT_TIMEOUT_MS = 5000;
const REJOIN_MS = 30_000;
const FINAL_TIMEOUT_MS = 10_000;
const FINAL_WRITE_MS = 30_000;
const INITIAL_CHECK_MS = 5000;
/**
 * The operation rate with `--time-limit` and faults but without `--ops`, so that every fault of a long run overlaps
 * some operations.
 */
const OPS_PER_SECOND = 100;
/** The operation count with `--time-limit` but without `--ops` or faults. The time limit ends the run first. */
export const UNLIMITED_OPS = 1_000_000;
/** The time allowed for a node to shut down, start and catch up in a rolling upgrade. */
const UPGRADE_STEP_MS = 60_000;
/** The time that a pod may need for the kubelet's back-off and for cached DNS records to expire. */
const POD_RECOVERY_MS = 60_000;

/** Builds the plan of one run. Throws a `UserError` for an invalid request. */
export function makePlan(rawRequest: PlanRequest, seed: number, context: PlanContext): Plan {
  const { subject, regions } = context;
  const defaults = { ...subject.target.defaults, ...context.workload.defaults };
  const bugs = planBugs(rawRequest.bugs ?? [], subject);
  const request = withSuiteDefaults(withBugDefaults(withoutSecrets(rawRequest), bugs));
  const nodes =
    context.nodes ?? planNodes(request.nodes ?? defaultNodeCount(regions) ?? context.usualNodes);
  const scale = requirePositive(
    '--time-scale',
    rawRequest.timeScale ?? (request.timeScale ?? 1) * regionTimeScale(regions),
  );
  const count = planClients(request.concurrency ?? defaults.concurrency?.toString(), nodes.length);
  const isTest = context.test !== undefined;
  const testNemesis = planTestNemesis(request, context, nodes, random(seed));
  const nemesis = testNemesis ?? planNemesis(request, bugs, context, nodes, count, random(seed));
  const drawn = applyExclusions(nemesis.schedule.faults, context.services?.exclusions);
  const suite = planSuite(request, planFailover(request, context));
  const { upgrade } = context;
  const hasPods = context.services?.kubernetes !== undefined;
  // Kubernetes decides when a pod returns, so without a limit each fault waits for the previous one.
  const untilHealed =
    (hasPods || isTest) && drawn.length > 0 && (request.timeLimitS ?? request.ops) === undefined;
  const isTimed = context.nemeses.size > 0 || drawn.some(({ sequence }) => sequence !== undefined);
  const faults = untilHealed && hasPods && !isTimed ? separateFaults(drawn) : drawn;
  const isOpenEnded = upgrade !== undefined || untilHealed;
  const isTimeBound = (isTest || suite?.mode === 'commands') && request.timeLimitS !== undefined;
  // The steps of an upgrade have no fixed times to which bursts could be tied.
  const testRate = faults.length > 0 ? TEST_OPS_PER_SECOND : FAULTLESS_TEST_OPS_PER_SECOND;
  const steadyRate = isTest ? testRate : isOpenEnded ? OPS_PER_SECOND : undefined;
  const pacing = planPacing(request.rate ?? steadyRate?.toString(), faults.length > 0);
  const upgradeMs =
    UPGRADE_STEP_MS *
    faults.filter(({ kind }) => kind === 'upgrade' || untilHealed).flatMap((fault) => fault.nodes)
      .length;
  const { workload, target, build, client, hosts, module } = context;
  checkNeeds(workload, context);
  const { mix, ...storeWide } = planStoreWide(
    planMix(request.mix, workload, context),
    request,
    context,
  );
  // A cluster that hermes does not know cannot report that it has recovered, so the final phases wait longer instead.
  const recoveryMs = context.services === undefined ? 0 : 3 * (planFailover(request, context) ?? 0);
  const usesRealNodes = context.runtime !== 'sim';
  const simulator = usesRealNodes ? undefined : subject.simulator;
  const expectations = {
    ...planMode(request.mode ?? context.mode, context),
    ...planExpect(request.expect),
    ...planCheckFlags(request),
  };
  const canRead = context.operations.includes('read') || workload.adapter !== undefined;
  return Object.freeze<Plan>({
    format: 'hermes-plan/1',
    version: context.version,
    commit: context.commit,
    seed,
    protocol: subject.protocol ?? '',
    ...given({ revision: subject.revision }),
    ...expectations,
    ...(request.objects && { objects: listObjectFlags(request.objects) }),
    checks: listChecks({ ...expectations, suite }, workload),
    ...given({ checkFiles: context.checkFiles, caveat: planCaveat(request, context, faults) }),
    bugs: bugs.map(({ name }) => name),
    system: context.system,
    ...given({ target, build, upgrade, args: request.args, client }),
    runtime: context.runtime,
    ...given({
      exact: context.exact,
      hosts,
      flags: planFlags(request),
      suite,
      services: context.services,
    }),
    nodes,
    ...given({ regions }),
    options: {
      ...regionOptions(regions, nodes.length, subject.options ?? []),
      ...planOptions(request.options ?? [], bugs, subject.options ?? []),
    },
    timing: { scale },
    workload: {
      name: workload.name,
      ...(isTest && { isTest }),
      ...given({ module: module?.path, sha256: module?.sha256, revision: workload.revision }),
      keys: requireInteger('--keys', request.keys ?? defaults.keys ?? DEFAULT_KEYS, 1, 1_000_000),
      opsPerKey: requireInteger(
        '--ops-per-key',
        request.opsPerKey ?? defaults.opsPerKey ?? DEFAULT_OPS_PER_KEY,
        0,
        UNLIMITED_OPS,
      ),
      distribution: planDistribution(request.keyDistribution ?? 'uniform'),
      mix,
      valueBytes: requireInteger('--value-size', request.valueBytes ?? 0, 0, 1_000_000),
      shortValues: true,
      ...planTxnLength(request.maxTxnLength, workload, context),
    },
    clients: {
      count,
      timeoutMs: Math.round(planClientTimeout(request, context) * scale),
      pacing,
      ...((request.races ?? isTest) && { races: true }),
      ...(isTest && { colliding: true }),
    },
    // The load of an upgrade ends with its schedule.
    ops:
      (isOpenEnded || isTimeBound) && request.ops === undefined
        ? UNLIMITED_OPS
        : planOps(
            request,
            pacing,
            faults.length > 0 ? (rawRequest.timeLimitS ?? 0) : undefined,
            scheduleEndNs(faults),
            regionTimeScale(regions),
          ),
    timeLimitMs:
      upgradeMs +
      planTimeLimit(upgrade === undefined ? request.timeLimitS : undefined, scheduleEndNs(faults)),
    ...(untilHealed && { untilHealed }),
    ...(request.maxOutageS !== undefined && {
      maxOutageMs: requirePositive('--max-outage', request.maxOutageS) * 1000,
    }),
    ...(subject.target.faults === undefined &&
      context.test?.value.faults === undefined &&
      usesRealNodes && { outlastMs: planFailover(request, context) ?? ASSUMED_TIMEOUT_MS }),
    nemesis: nemesis.words,
    faults,
    ...(request.adaptive === true && faults.length > 0 && { adaptive: true }),
    skipped: nemesis.schedule.skipped,
    ...(simulator !== undefined && {
      sim: simulator.drawConditions(
        random(seed).split('sim'),
        nodes.length,
        nemesis.words.includes(FITTED),
      ),
    }),
    ...storeWide,
    ...planPanicPatterns(request.panicPatterns),
    ...(usesRealNodes &&
      needsInitialCheck(request, context) && {
        initialCheck: {
          operations: usedOperations(workload, mix, usesTransactions(workload, context)),
          timeoutMs: Math.round(INITIAL_CHECK_MS * scale),
        },
      }),
    final: {
      rejoinMs: Math.round(REJOIN_MS * scale),
      timeoutMs: Math.round(
        (FINAL_TIMEOUT_MS + recoveryMs + (hasPods ? POD_RECOVERY_MS : 0)) * scale,
      ),
      ...(usesRealNodes && !isTest && { writeMs: Math.round(FINAL_WRITE_MS * scale) }),
      ...(!canRead && { skipsReads: true }),
    },
  });
}

/**
 * Returns how long a client waits, which is long enough for a request to survive a failover. The failover of a user's
 * cluster can take so long that waiting clients would send nothing during a fault, so it is capped there.
 */
function planClientTimeout(request: PlanRequest, context: PlanContext): number {
  if (context.test !== undefined)
    return parseDuration(context.test.value.timeout ?? `${MAX_CLIENT_TIMEOUT_MS}ms`, 'timeout');
  const limit =
    context.services !== undefined || (isUrl(request.address) && context.target === undefined)
      ? MAX_CLIENT_TIMEOUT_MS
      : Infinity;
  return Math.max(CLIENT_TIMEOUT_MS, Math.min(planFailover(request, context) ?? 0, limit));
}

/** Returns the flags that a replay needs to start the same Compose project and to use the same URL. */
function planFlags(request: PlanRequest): Plan['flags'] {
  const { address, compose, profiles, setup, allowOutbound, aim, spare, dockerHost } = request;
  const { kubernetes, context, namespace, selector, agentImage } = request;
  const { suite, template, assertions } = request;
  if ((compose ?? context) === undefined && !isUrl(address)) return undefined;
  return {
    ...(isUrl(address) ? toStoredFlags({ ...request, address }) : { address }),
    ...given({
      compose: compose?.map((file) => resolve(file)),
      kubernetes: kubernetes?.map((file) => (file === '-' ? file : resolve(file))),
      ...{ context, namespace, selector, agentImage },
      profiles,
      setup,
      allowOutbound,
      aim,
      spare,
      dockerHost,
      suite,
      template,
      assertions,
    }),
  };
}

/** Resolves bugs by name or number, in the given order. */
export function planBugs(names: readonly string[], subject: Subject): readonly InjectableBug[] {
  return names.map((name) => {
    if (subject.findBug !== undefined) return subject.findBug(name);
    throw new UserError(
      '--bug injects bugs only into the built-in store.',
      'Remove either --bug or --target.',
    );
  });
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

/**
 * Returns a caveat if the check demands more than the system promises, so that documented behaviour is not mistaken for
 * a bug.
 */
function planCaveat(
  request: PlanRequest,
  context: PlanContext,
  faults: Plan['faults'],
): string | undefined {
  const mode = findMode(request.mode, context);
  if (mode === undefined) return undefined;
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
    `--checker asks for linearizable, which ${context.system} does not promise in ${mode.name} mode.`;
  const sentences = new Set([
    expectCaveat,
    checkerCaveat,
    mode.caveat,
    mode.workloadCaveats?.[context.workload.name],
    ...faults.map((fault) => findFaultCaveat(mode, fault)),
  ]);
  return [...sentences].filter(Boolean).join(' ') || undefined;
}

/**
 * Returns whether to check the client before the run. The check is skipped for the built-in store's client, which has
 * its own tests, and for a user's workload, whose correct responses are unknown.
 */
function needsInitialCheck(request: PlanRequest, context: PlanContext): boolean {
  const isTrusted = context.subject.trustedClient === true && context.client === undefined;
  return (
    request.skipInitialCheck !== true &&
    !isTrusted &&
    (context.module ?? context.test) === undefined
  );
}

/**
 * Removes the operations that affect the whole store from the default mix. If `--mix` names one, it is rejected when
 * the run starts.
 */
function planStoreWide(
  mix: Plan['workload']['mix'],
  request: PlanRequest,
  { storeWide = [] }: PlanContext,
): Pick<Plan, 'withheld' | 'allowStoreWide'> & { readonly mix: Plan['workload']['mix'] } {
  if (request.allowStoreWide === true) return { mix, allowStoreWide: true };
  const withheld = storeWide.filter((f) => (mix[f] ?? 0) > 0);
  if (withheld.length === 0 || request.mix !== undefined) return { mix };
  return { mix: { ...mix, ...Object.fromEntries(withheld.map((f) => [f, 0])) }, withheld };
}

function planPanicPatterns(texts: readonly string[] | undefined): Pick<Plan, 'panicPatterns'> {
  if (texts === undefined) return {};
  compilePatterns(texts, '--panic-pattern');
  return { panicPatterns: texts.filter((text) => text !== 'none') };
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

/** Fills unset fields of the request with the settings that the injected bugs need. */
function withBugDefaults(request: PlanRequest, bugs: readonly InjectableBug[]): PlanRequest {
  const needs = bugs.flatMap(({ run }) => (run === undefined ? [] : [run]));
  type Need = (typeof needs)[number];
  const first = <K extends keyof Need>(name: K): Need[K] | undefined =>
    needs.find((run) => run[name] !== undefined)?.[name];
  const mix = needs.find(
    (run) => run.mix !== undefined && run.workload === needs[0]?.workload,
  )?.mix;
  return {
    ...request,
    nodes: request.nodes ?? first('nodes'),
    keys: request.keys ?? first('keys'),
    opsPerKey: request.opsPerKey ?? first('opsPerKey'),
    concurrency: request.concurrency ?? first('concurrency'),
    ops: request.ops ?? first('ops'),
    timeLimitS: request.timeLimitS ?? first('timeLimitS'),
    timeScale: request.timeScale ?? first('timeScale'),
    mix: request.mix ?? (request.workload === undefined ? mix : undefined),
  };
}

export function planNodes(requested: PlanRequest['nodes']): readonly NodeName[] {
  if (requested === undefined || typeof requested === 'number') {
    const count = requireInteger('--nodes', requested ?? DEFAULT_NODES, 1, MAX_NODES);
    return Array.from({ length: count }, (_, id) => nodeName(id));
  }
  const ids = requested.map((name) => nodeId(name));
  if (new Set(requested).size !== requested.length || ids.some((id, i) => id !== i)) {
    throw new UserError(
      `Invalid --nodes "${requested.join(',')}": expected n1, n2, … without gaps.`,
      'You can also give a count: --nodes 5.',
    );
  }
  return requested;
}

function planClients(requested: string | undefined, nodes: number): number {
  const text = requested ?? String(DEFAULT_CLIENTS);
  const [, number, perNode] = /^(\d+)(n?)$/.exec(text) ?? [];
  if (number === undefined)
    throw new UserError(
      `Invalid --concurrency "${text}": expected a number of clients.`,
      'For example: 5, or 2n for two per node.',
    );
  return requireInteger('--concurrency', Number(number) * (perNode === 'n' ? nodes : 1), 1, 10_000);
}

function planPacing(rate: string | undefined, faults: boolean): Plan['clients']['pacing'] {
  if (rate === undefined) return faults ? 'bursts' : 'max';
  if (rate === 'max') return 'max';
  const opsPerSecond = Number(rate);
  if (Number.isFinite(opsPerSecond) && opsPerSecond > 0) return { opsPerSecond };
  throw new UserError(
    `Invalid --rate "${rate}": expected operations per second, or max.`,
    'For example: --rate 200',
  );
}

/**
 * Returns the number of operations in the run. `faultSeconds` is the user's time limit for a run with faults. It is 0
 * if there is no limit, and undefined if there are no faults. The default is divided by `slowdown`, because
 * operations take longer across regions and would otherwise continue long after the last fault.
 */
function planOps(
  request: PlanRequest,
  pacing: Plan['clients']['pacing'],
  faultSeconds: number | undefined,
  endNs: number,
  slowdown: number,
): number {
  if (request.ops !== undefined) return requireInteger('--ops', request.ops, 1, 90_000_000);
  if (typeof pacing === 'object') {
    const seconds = request.timeLimitS ?? Math.max(10, endNs / 1e9);
    return Math.max(1, Math.ceil(pacing.opsPerSecond * seconds));
  }
  if (faultSeconds !== undefined)
    return Math.ceil(Math.max(DEFAULT_OPS, OPS_PER_SECOND * faultSeconds) / slowdown);
  return request.timeLimitS === undefined ? Math.ceil(DEFAULT_OPS / slowdown) : UNLIMITED_OPS;
}

function planTimeLimit(seconds: number | undefined, endNs: number): number {
  if (seconds === undefined)
    return Math.ceil(endNs / 1e6) + (endNs > 0 ? DEFAULT_LIMIT_MS : 5 * DEFAULT_LIMIT_MS);
  return Math.round(requirePositive('--time-limit', seconds) * 1000);
}

export function planOptions(
  texts: readonly string[],
  bugs: readonly InjectableBug[],
  validNames: readonly string[],
): Plan['options'] {
  const values: Record<string, boolean | number> = Object.assign(
    {},
    ...bugs.map(({ options }) => options ?? {}),
  );
  for (const part of texts.flatMap((text) => text.split(','))) {
    const [, name = '', value = 'on'] = /^([^=]*)(?:=(.*))?$/s.exec(part.trim()) ?? [];
    if (!validNames.includes(name)) {
      throw new UserError(
        `--option ${part.trim()}: unknown option.`,
        `Options: ${validNames.join(', ') || 'none for this system'}.`,
      );
    }
    values[name] = parseOptionValue(name, value);
  }
  return values;
}

function parseOptionValue(name: string, text: string): boolean | number {
  if (/^\d+$/.test(text)) return Number(text);
  if (/^(on|true)$/i.test(text)) return true;
  if (/^(off|false)$/i.test(text)) return false;
  throw new UserError(`--option ${name}=${text}: the value must be on, off or a whole number.`);
}
