/** Plans the faults of a test: those that it lists, or else a schedule that is aimed at its application. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { cut } from '../../nemesis/draw.ts';
import {
  type Fault,
  type FaultKind,
  isLongOutage,
  isRelayOutage,
  numberFaults,
  type Schedule,
  withHealing,
} from '../../nemesis/fault.ts';
import { type Due, ON_SCHEDULE } from '../../nemesis/timing.ts';
import { listNodes, type NodeGroups } from '../../nemesis/groups.ts';
import { requireName } from '../../runner/setup/module-members.ts';
import { matchNodes } from '../../cluster/roles/scope.ts';
import type { Capabilities } from '../../cluster/system.ts';
import { listApplicationSteps, OUTAGE_MS, type Step } from './application-faults.ts';
import { requireDuration } from './define-test.ts';
import { hasOwnChecks } from './test-workload.ts';
import type { BuiltInFault, Test } from './test.ts';
import { type RequiredFault, requireKinds } from '../../runner/requirements/required-faults.ts';
import type { DrawnFaults } from '../../runner/plan/plan-context.ts';

export interface TestFaultOptions {
  readonly services: NodeGroups | undefined;
  /** The nodes that clients connect to. */
  readonly nodes: readonly NodeName[];
  readonly capabilities: Capabilities;
  readonly failoverMs: number | undefined;
  /** Whether the flags add a checker. */
  readonly hasCheckers: boolean;
  /** The length of the schedule. By default, it is as long as its faults need. */
  readonly durationMs: number | undefined;
  /** Whether only `--ops` implies that length, so that the load can slow down until each fault has had its turn. */
  readonly mayStretch?: boolean;
  readonly intervalMs: number | undefined;
  readonly random: Random;
  /** Draws the faults of a `--nemesis` word. */
  draw(word: string, random: Random): Omit<DrawnFaults, 'words'>;
}

/** The clients race without faults for this long, because many bugs need nothing else. */
const OPENING_MS = 2500;
const GAP_MS = 700;
/** How long the next fault waits for the clients to be served again. */
export const RECOVERY_NS = 15e9;
export const AFTER_RECOVERY: Due = { type: 'after', sequence: 0, recoveryNs: RECOVERY_NS };
const DEFAULT_FAULT_MS = 3000;
/** A test's own faults are repeated for this long, because a single one rarely hits the moment that matters. */
const LISTED_FAULTS_MS = 30_000;
const BUILDER_KINDS = ['pause', 'kill', 'restart', 'partition'];

/** Returns undefined if the default schedule of the system applies, because it is not an application. */
export function planTestFaults(
  test: Test,
  options: TestFaultOptions,
): (Schedule & Pick<DrawnFaults, 'required'>) | undefined {
  const { faults } = test;
  const { services, capabilities, durationMs, mayStretch } = options;
  if (faults !== undefined) {
    const listSteps = (turn: number): Step[] =>
      faults.flatMap((entry, i) =>
        toSteps(entry, turn, options.random.split(`fault ${i}`), options),
      );
    const steps = repeat(listSteps, durationMs ?? LISTED_FAULTS_MS, options);
    // A slow system delays the faults. Each entry still gets its first turn, but the repetitions end on time.
    const firstTurn = listSteps(0).length;
    const deadlineNs = (durationMs ?? LISTED_FAULTS_MS) * 1e6;
    const limited = steps.map((step, i) => (i < firstTurn ? step : { ...step, deadlineNs }));
    return {
      faults: toSequence(limited, firstTurn, options),
      skipped: [],
      required: requireListed(faults, options),
    };
  }
  if (services === undefined) return undefined;
  // The schedules cannot replace the repeated pauses, because a process keeps renewing its leases while a request is held.
  const needsPauses = (options.hasCheckers || hasOwnChecks(test)) && services.hasNoLeases !== true;
  // Fewer faults would not shorten a run whose length is given.
  const isOpenEnded = durationMs === undefined || (mayStretch && durationMs < LISTED_FAULTS_MS);
  const settings = { ...options, isBrief: !needsPauses && isOpenEnded === true };
  // The outages must leave half of a limited run to the other faults.
  const outagesMs = mayStretch ? Infinity : (durationMs ?? Infinity) / 2;
  const listAll = (turn: number): Step[] => {
    const maxOutageMs = turn === 0 ? outagesMs : 0;
    const random = options.random.split(`turn ${turn}`);
    return listApplicationSteps(services, { ...settings, maxOutageMs }, random);
  };
  const isSupported = (step: Step): boolean =>
    capabilities[step.kind] === true || isRelayOutage(step);
  const unsupported = new Set(listAll(0).flatMap((step) => (isSupported(step) ? [] : step.kind)));
  const all = repeat((turn) => listAll(turn).filter(isSupported), durationMs ?? 0, options);
  const firstTurn = listAll(0).filter(isSupported).length;
  const isCut = toSequence(all, firstTurn, options).length < firstTurn;
  const steps = isCut ? selectSteps(all, outagesMs, options.random.split('selection')) : all;
  return {
    faults: toSequence(steps, firstTurn, options),
    required: requireDefaults(
      listAll(0).filter((step) => isSupported(step) && !isLongOutage(step)),
    ),
    skipped: Array.from(unsupported, (kind) => ({ kind, reason: String(capabilities[kind]) })),
  };
}

/**
 * A short run would never reach the later faults, so each seed gets another selection. It begins with a kill and with
 * the outages that fit, because a later place might leave them no time.
 */
function selectSteps(steps: readonly Step[], outagesMs: number, random: Random): Step[] {
  const shuffled = random.shuffle(steps);
  const outages = shuffled.filter(isLongOutage);
  const fitting = outages.filter(({ forNs }, i) => (i + 1) * forNs <= Math.round(outagesMs * 1e6));
  const others = shuffled.filter((step) => !isLongOutage(step));
  return [...new Set([others.find(({ kind }) => kind === 'kill') ?? [], fitting, others].flat())];
}

/** If a kind is listed for several services, it must take effect on each. */
function requireListed(
  faults: NonNullable<Test['faults']>,
  options: TestFaultOptions,
): RequiredFault[] {
  const { services, nodes, random } = options;
  const all = services === undefined ? nodes : listNodes(services);
  const aimed = faults.filter((entry) => typeof entry === 'object' && 'services' in entry);
  return faults.flatMap((entry, i): readonly RequiredFault[] => {
    if (typeof entry === 'string')
      return options.draw(entry, random.split(`fault ${i}`).split('turn 0')).required;
    if ('start' in entry) return [{ kind: entry.name, origin: 'named' }];
    const { kind, services: pattern } = entry;
    const hasOthers = aimed.some((other) => other.kind === kind && other.services !== pattern);
    const targets = hasOthers && pattern !== 'leader' && { nodes: matchNodes(kind, pattern, all) };
    return [{ kind, ...targets, origin: 'named' }];
  });
}

/** The default schedule restarts each service only once, so no other restart can replace that one. */
function requireDefaults(steps: readonly Step[]): RequiredFault[] {
  const isRestart = ({ kind }: Step): boolean => kind === 'restart';
  return [
    ...requireKinds(
      steps.filter((step) => !isRestart(step)),
      'default',
    ),
    ...steps.filter(isRestart).map(({ kind, nodes }): RequiredFault => ({
      kind,
      nodes: [nodes].flat(),
      origin: 'default',
    })),
  ];
}

export function openingMs(durationMs = Infinity): number {
  return Math.min(OPENING_MS, durationMs / 5);
}

/** Returns whole turns of steps until they fill `minMs`, and at least one. */
function repeat(
  listSteps: (turn: number) => readonly Step[],
  minMs: number,
  { intervalMs = GAP_MS }: TestFaultOptions,
): Step[] {
  const steps: Step[] = [];
  let totalMs = OPENING_MS;
  for (let turn = 0; turn === 0 || totalMs < minMs; turn++) {
    const next = listSteps(turn);
    if (next.length === 0) break;
    steps.push(...next);
    totalMs += next.reduce((sum, { forNs }) => sum + forNs / 1e6 + intervalMs, 0);
  }
  return steps;
}

function toSequence(steps: readonly Step[], firstTurn: number, options: TestFaultOptions): Fault[] {
  const { durationMs = Infinity, intervalMs, mayStretch } = options;
  let atNs = openingMs(durationMs) * 1e6;
  const faults = steps.map(({ gapMs = GAP_MS, ...step }): Fault => {
    const fault = withHealing(
      { ...step, id: 0, atNs, due: AFTER_RECOVERY },
      { checksRecovery: true },
    );
    atNs += step.forNs + (intervalMs ?? gapMs) * 1e6;
    return fault;
  });
  return numberFaults(
    faults.filter(({ atNs }, i) => atNs < durationMs * 1e6 || (mayStretch && i < firstTurn)),
  );
}

function toSteps(
  entry: NonNullable<Test['faults']>[number],
  turn: number,
  random: Random,
  options: TestFaultOptions,
): Step[] {
  const source = random.split(`turn ${turn}`);
  if (typeof entry === 'string') {
    const byKind = Map.groupBy(options.draw(entry, source).schedule.faults, ({ kind }) => kind);
    return Array.from(byKind.values(), (faults) => source.pick(faults));
  }
  const { duration = `${DEFAULT_FAULT_MS}ms` } = entry;
  const forNs = Math.round(requireDuration(duration, 'duration') * 1e6);
  if (!('start' in entry)) {
    const step = { ...aim(entry, turn, random, options), forNs };
    // The repetitions begin under load.
    const isOutage = turn === 0 && isLongRestart(step, options);
    return [isOutage ? { ...step, end: { type: 'outage' } } : step];
  }
  const params = { seed: source.next() };
  return [
    { ...ON_SCHEDULE, kind: 'custom', shape: entry.name, nodes: [], links: [], params, forNs },
  ];
}

function isLongRestart({ kind, nodes, forNs }: Step, { services }: TestFaultOptions): boolean {
  const isDependency = services?.application?.includes(nodes[0] as NodeName) === false;
  return kind === 'restart' && isDependency && forNs >= OUTAGE_MS * 1e6;
}

/** The services that match take turns, in an order that the seed chooses. */
function aim(
  { kind: name, services: pattern }: BuiltInFault,
  turn: number,
  random: Random,
  { services, nodes, capabilities }: TestFaultOptions,
): Omit<Step, 'forNs'> {
  const call = `${name}('${pattern}')`;
  requireName('kind of fault', name, BUILDER_KINDS, call);
  const kind = name as FaultKind;
  if (capabilities[kind] !== true)
    throw new UserError(
      `${call} is not supported here: ${capabilities[kind]}.`,
      `Remove it from "faults"${services === undefined ? ', or let hermes start the system' : ''}.`,
    );
  const all = services === undefined ? nodes : listNodes(services);
  const common = { ...ON_SCHEDULE, kind, links: [], params: {} };
  if (pattern === 'leader' && !all.includes(pattern))
    return { ...common, shape: 'leader', nodes: 'leader' };
  const matches = random.split('order').shuffle(matchNodes(call, pattern, all));
  const node = matches[turn % matches.length] as NodeName;
  const others = (services?.groups.flat() ?? nodes).filter((other) => other !== node);
  const links = kind === 'partition' ? cut([node], others) : [];
  return { ...common, shape: 'one', nodes: [node], links };
}
