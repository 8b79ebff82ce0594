/**
 * Derives the experiments of a round from the footprints of its calls, with the most promising ones first. Both oracles get
 * their experiments from here. It is pure.
 */
import { NO_POINT, nameSequence } from '../../../checkers/serial/serial-events.ts';
import { isPlainInsert } from '../../../checkers/steps/shapes.ts';
import type {
  PlannedCall,
  Scenario,
  Experiment,
  ExperimentKind,
} from '../../../checkers/steps/step-events.ts';
import type { Route } from '../relay/link.ts';
import {
  findBookkeeping,
  type Footprint,
  haveConflict,
  type HoldPoint,
  listCommits,
  listWritten,
  withoutBookkeeping,
} from './footprint.ts';
import type { Pair, Round } from './rounds.ts';

export interface Task {
  /** Tasks with the same name can show the same bugs. */
  readonly name: string;
  readonly schedule: Experiment;
  /** It is absent if no step is held. */
  readonly route?: Route;
  /** The first write of the transaction that is disturbed. */
  readonly statement?: string | undefined;
  /** Whether it runs only if there is time to spare. */
  readonly isOptional?: boolean;
  /** Whether it is optional in every round, because its step rarely matters. */
  readonly isMinor?: boolean;
  /** Whether the call has nothing left to commit when it is disturbed, so that only its response can be wrong. */
  readonly followsWrites?: boolean;
  /** Whether its step is background work. */
  readonly isLate?: boolean;
  /** For a crash between two writes, the point by which triggers know the second one. */
  readonly crash?: string | undefined;
  /** The name of the race that is needed if the second call of this one is queued on the held connection. */
  readonly substitute?: string;
}

export type FindFootprint = (call: PlannedCall) => Footprint;

/** Returns whether the user allows a kind of experiment on a route. */
export type Permission = (kind: ExperimentKind, route: Route) => boolean;

/** Every pair gets this many races before any pair gets more. */
const EXPERIMENTS_PER_TURN = 4;
const EARLY_RACES = 8;
/** Without a step to hold, a race is a matter of chance. */
const SIMULTANEOUS_ATTEMPTS = 20;
/** A duplicate of a call usually updates and deletes rows with the same result, although a counter does not. */
const DUPLICATE_UPDATE_WEIGHT = 0.25;
/** A shorter pause between two statements leaves a driver no time to reconnect, and is common on a busy machine. */
const LONG_PAUSE_MS = 100;

/** The essential experiments precede the optional ones, some of which repeat them. */
export function listTasks(round: Round, find: FindFootprint): Task[] {
  const races = listRaces(round, find);
  const findAll: FindFootprint = (call) => {
    const footprint = find(call);
    return { ...footprint, transactions: footprint.all };
  };
  const minor = [
    ...listOtherRaces(round, find),
    ...listFaults(round, findAll),
    ...listOtherFaults(round, findAll),
    ...listTruncations(round, findAll, ({ reply }) => reply === 'data'),
  ];
  return [
    ...(round.isOptional === true ? races.map(makeOptional) : races),
    ...listFaults(round, find),
    ...listTruncations(round, find, isWorthTruncating),
    ...minor.map((task) => ({ ...makeOptional(task), isMinor: true })),
  ];
}

function listRaces({ before, pairs }: Round, find: FindFootprint): Task[] {
  const written = Array.from(new Set(pairs.flat().map(find)), (each) => listWritten(each));
  // The fewer actions write a table, the more likely two calls are to use the same rows of it.
  const weigh = (table: string): number =>
    1 / written.filter((tables) => tables.includes(table)).length;
  const weighStaleReads = (reader: Footprint, writer: Footprint): number => {
    const inserted = listWritten(writer, isPlainInsert);
    const discount = (table: string): number =>
      reader === writer && !inserted.includes(table) ? DUPLICATE_UPDATE_WEIGHT : 1;
    const stale = listWritten(writer).filter((table) => reader.read.has(table));
    return Math.max(0, ...stale.map((table) => weigh(table) * discount(table)));
  };
  const ranked = pairs.flatMap((pair) => {
    const a = find(pair[0]);
    const b = find(pair[1]);
    const tier = haveConflict(a, b) ? 0 : 1;
    // A lost update and a write skew both need each call to read something that the other writes.
    const cycle = Math.min(weighStaleReads(a, b), weighStaleReads(b, a));
    // Calls that write many tables are slower, and have a cycle by coincidence more often.
    const weight = cycle / Math.max(1, new Set([...listWritten(a), ...listWritten(b)]).size);
    return listRacesOfPair(before, pair, find).map((task, i) => {
      const turn = Math.floor(i / EXPERIMENTS_PER_TURN);
      return { task, tier, turn, weight };
    });
  });
  return ranked
    .toSorted((a, b) => a.tier - b.tier || a.turn - b.turn || b.weight - a.weight)
    .map(({ task }) => task);
}

/** Lists the most promising races from one call of each action on a fresh key, without any serial run. */
export function listEarlyRaces(round: Round, byAction: ReadonlyMap<string, Footprint>): Task[] {
  if (round.before.length > 0) return [];
  const bookkeeping = findBookkeeping([...byAction.values()]);
  const own = new Map(
    Array.from(byAction, ([action, each]) => [action, withoutBookkeeping(each, bookkeeping)]),
  );
  const pairs = round.pairs.filter((pair) => pair.every(({ action }) => own.has(action)));
  return listRaces({ ...round, pairs }, ({ action }) => own.get(action) as Footprint)
    .filter(({ schedule }) => schedule.point !== NO_POINT)
    .slice(0, EARLY_RACES);
}

/** Holds each call before the first write of each transaction, when its reads can become stale, and before the commit. */
function listRacesOfPair(before: Round['before'], pair: Pair, find: FindFootprint): Task[] {
  const [a, b] = pair;
  const scenarios = listScenarios(before, pair);
  // A trigger, a view or a cascade can hide a conflict, so the other pairs still get one experiment in each direction.
  const limit = a.action === b.action || haveConflict(find(a), find(b)) ? Infinity : 1;
  const held = scenarios.map((scenario) => {
    const footprint = find(scenario.first);
    const points = footprint.transactions.flatMap(({ start, commit = start }) => [start, commit]);
    return [...new Set(points)].slice(0, limit).map((at) => createRace(scenario, footprint, at));
  });
  if (held.flat().length > 0) return interleave(held);
  return Array.from({ length: SIMULTANEOUS_ATTEMPTS }, (_, i) => {
    const scenario = scenarios[i % scenarios.length] as Scenario;
    const schedule: Experiment = { ...scenario, kind: 'race', point: NO_POINT, side: 'request' };
    return { name: `${nameRace(scenario, NO_POINT)} ${i}`, schedule };
  });
}

/** Holds each call at each of its steps, because two of its reads may also see different states. */
function listOtherRaces({ before, pairs }: Round, find: FindFootprint): Task[] {
  const scenarios = pairs.flatMap((pair) => listScenarios(before, pair));
  return interleave(
    scenarios.map((scenario) => {
      const footprint = find(scenario.first);
      return footprint.steps.map((at) => createRace(scenario, footprint, at));
    }),
  );
}

/** Loses each commit and its reply, resets each transaction while it is idle, and kills or stalls each call between two commits. */
function listFaults({ before, faulted }: Round, find: FindFootprint): Task[] {
  const byCall = faulted.map((call) => {
    const footprint = find(call);
    const scenario = { before, first: call, second: call };
    return listCommits(footprint).flatMap((commit, i) => {
      const create = (kind: ExperimentKind, side?: Experiment['side']): Task =>
        createFault(kind, scenario, footprint, commit, side);
      return [
        ...(commit.isOneWay ? [] : [create('reset', 'reply')]),
        // Nothing is durable before the first commit, but the application may ignore its failure and report success.
        create('reset'),
        ...listIdleResets(scenario, footprint, commit),
        ...listLostSessions(scenario, footprint, commit),
        ...(i === 0
          ? []
          : [{ ...create('kill'), crash: commit.commit ?? commit.point }, create('stall')]),
      ];
    });
  });
  return interleave(byCall);
}

/** A driver that reconnects by itself may send the rest of a transaction on the new connection. */
function listIdleResets(scenario: Scenario, footprint: Footprint, commit: HoldPoint): Task[] {
  const { steps = [] } = footprint.all.find((each) => each.commit === commit) ?? {};
  const earlier = steps.slice(0, -1);
  const paused = earlier.find(
    ({ timeMs }, i) => (steps[i + 1] as HoldPoint).timeMs - timeMs >= LONG_PAUSE_MS,
  );
  const at = paused ?? earlier[0];
  if (at === undefined || at.isOneWay) return [];
  const task = createFault('reset', scenario, footprint, at, 'transaction');
  // The background work of so many calls would delay the next experiments.
  if (paused === undefined || footprint.steps.some(({ isLate }) => isLate)) return [task];
  return [{ ...task, schedule: { ...task.schedule, exhaustsPool: true } }];
}

/** A driver that reconnects by itself loses the lock or the WATCH that protects the last read before a commit. */
function listLostSessions(scenario: Scenario, footprint: Footprint, commit: HoldPoint): Task[] {
  const { steps, all } = footprint;
  const earlier = steps
    .slice(0, steps.indexOf(commit))
    .filter(({ from, to }) => from === commit.from && to === commit.to);
  const at = earlier.findLast((step) => step.isRead || all.some((each) => each.commit === step));
  // HTTP has no sessions, and its reply is reported before the body has arrived.
  if (at?.isRead !== true || at.reply === undefined || at.reply === 'body') return [];
  const statement = all.find((each) => each.commit === commit)?.statements[0];
  return [{ ...createFault('reset', scenario, footprint, at, 'between'), statement }];
}

/** Closes the connection inside the reply to each selected step. */
function listTruncations(
  { before, faulted }: Round,
  find: FindFootprint,
  isSelected: (at: HoldPoint, index: number, steps: readonly HoldPoint[]) => boolean,
): Task[] {
  const byCall = faulted.map((call) => {
    const footprint = find(call);
    const scenario = { before, first: call, second: call };
    return footprint.steps
      .filter(isSelected)
      .map((at) => createFault('reset', scenario, footprint, at, 'partial'));
  });
  return interleave(byCall);
}

/** One driver decodes all results from a dependency, so the first one stands for the others. */
function isWorthTruncating(at: HoldPoint, _: number, steps: readonly HoldPoint[]): boolean {
  const firstResult = steps.find(({ to, reply }) => to === at.to && reply === 'data');
  return at.reply === 'pipeline' || at.reply === 'body' || at === firstResult;
}

/** Kills each service after its last commit, resets the idle connections, and lets the other actions meet each stall and lost session. */
function listOtherFaults({ before, faulted }: Round, find: FindFootprint): Task[] {
  const byCall = faulted.map((first) => {
    const footprint = find(first);
    const commits = listCommits(footprint);
    const create = (
      kind: ExperimentKind,
      at: HoldPoint,
      side?: Experiment['side'],
      second = first,
    ) => createFault(kind, { before, first, second }, footprint, at, side);
    const last = [...new Map(commits.map((commit) => [commit.from, commit])).values()];
    return [
      ...last.filter(({ isOneWay }) => !isOneWay).map((at) => create('kill', at, 'reply')),
      ...footprint.steps.map((at) => create('reset', at, 'idle')),
      ...faulted.flatMap((second) =>
        commits.slice(1).map((at) => create('stall', at, undefined, second)),
      ),
      ...faulted
        .filter((second) => haveConflict(footprint, find(second)))
        .flatMap((second) =>
          commits.flatMap((at) => listLostSessions({ before, first, second }, footprint, at)),
        ),
    ];
  });
  return interleave(byCall);
}

function listScenarios(before: Round['before'], [a, b]: Pair): Scenario[] {
  const reversed = nameSequence([a]) === nameSequence([b]) ? [] : [{ before, first: b, second: a }];
  return [{ before, first: a, second: b }, ...reversed];
}

/** On a shared connection, a second call can read before the first has written only if both start their requests together. */
function createRace(scenario: Scenario, footprint: Footprint, at: HoldPoint): Task {
  const first = footprint.steps.find(({ to }) => to === at.to) ?? at;
  return {
    ...describeTask('race', scenario, footprint, at),
    name: nameRace(scenario, at.point),
    substitute: nameRace(scenario, first.point),
  };
}

function nameRace({ before, first, second }: Scenario, point: string): string {
  return `${nameSequence([...before, first, second])} ${point}`;
}

/** A race depends on the inputs, but a fault is repeated for another input only if that leads to other writes. */
function createFault(
  kind: ExperimentKind,
  scenario: Scenario,
  footprint: Footprint,
  at: HoldPoint,
  side?: Experiment['side'],
): Task {
  const task = describeTask(kind, scenario, footprint, at, side);
  const { first, second, point, side: held } = task.schedule;
  const path = side !== 'idle' && footprint.all.flatMap(({ commit }) => commit?.point ?? []);
  return { ...task, name: JSON.stringify([kind, held, point, first.action, second.action, path]) };
}

/** A poll is held at its reply, because its request belongs to no call. */
function describeTask(
  kind: ExperimentKind,
  scenario: Scenario,
  { steps, all }: Footprint,
  at: HoldPoint,
  side: Experiment['side'] = at.isPolled ? 'reply' : 'request',
): Omit<Task, 'name'> {
  const { from, to, isLate } = at;
  const remaining = steps.slice(steps.indexOf(at));
  return {
    schedule: { ...scenario, kind, point: side === 'idle' ? to : at.point, side },
    route: { from, to },
    statement: all.find((each) =>
      (side === 'transaction' ? each.steps : [each.start, each.commit]).includes(at),
    )?.statements[0],
    followsWrites:
      side === 'idle' || !all.some((each) => remaining.includes(each.commit ?? each.start)),
    isLate,
  };
}

function makeOptional(task: Task): Task {
  return { ...task, isOptional: true, crash: undefined };
}

function interleave(lists: readonly (readonly Task[])[]): Task[] {
  return lists
    .flatMap((list) => [...list.entries()])
    .toSorted(([a], [b]) => a - b)
    .map(([, task]) => task);
}
