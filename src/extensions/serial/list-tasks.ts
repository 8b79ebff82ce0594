/** Derives the schedules of a round from the footprints of its calls, with the most promising ones first. It is pure. */
import { NO_POINT, nameSequence } from '../../checkers/serial/serial-events.ts';
import type { PlannedCall, Scenario, Schedule } from '../../checkers/steps/step-events.ts';
import type { Route } from '../steps/relay/link.ts';
import {
  findBookkeeping,
  type Footprint,
  haveConflict,
  type HoldPoint,
  isPlainInsert,
  listWritten,
  type Transaction,
  withoutBookkeeping,
} from './footprint.ts';
import type { Pair, Round } from './rounds.ts';

export interface Task {
  readonly schedule: Schedule;
  /** These are absent if no step is held. */
  readonly statement?: string | undefined;
  readonly route?: Route;
}

export type FindFootprint = (call: PlannedCall) => Footprint;

/** Every pair gets this many schedules before any pair gets more. */
const SCHEDULES_PER_TURN = 4;
const EARLY_RACES = 8;
/** Without a step to hold, a race is a matter of chance. */
const SIMULTANEOUS_ATTEMPTS = 20;
/** A duplicate of a call usually updates and deletes rows with the same result, although a counter does not. */
const DUPLICATE_UPDATE_WEIGHT = 0.25;

export function listRaces({ before, pairs }: Round, find: FindFootprint): Task[] {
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
      const turn = Math.floor(i / SCHEDULES_PER_TURN);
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
function listRacesOfPair(before: Round['before'], [a, b]: Pair, find: FindFootprint): Task[] {
  const scenarios: Scenario[] = [{ before, first: a, second: b }];
  if (nameSequence([a]) !== nameSequence([b])) scenarios.push({ before, first: b, second: a });
  // A trigger, a view or a cascade can hide a conflict, so the other pairs still get one schedule in each direction.
  const limit = a.action === b.action || haveConflict(find(a), find(b)) ? Infinity : 1;
  const held = scenarios.map((scenario) =>
    find(scenario.first)
      .transactions.flatMap((transaction) =>
        Array.from(new Set([transaction.start, transaction.commit ?? transaction.start]), (at) =>
          createTask('race', scenario, transaction, at),
        ),
      )
      .slice(0, limit),
  );
  if (held.flat().length > 0) return interleave(held);
  return Array.from({ length: SIMULTANEOUS_ATTEMPTS }, (_, i) => {
    const scenario = scenarios[i % scenarios.length] as Scenario;
    return { schedule: { ...scenario, kind: 'race', point: NO_POINT, side: 'request' } };
  });
}

/** Loses each commit and its reply, and kills or stalls each call between two commits. */
export function listFaults({ before, faulted }: Round, find: FindFootprint): Task[] {
  const byCall = faulted.map((call) => {
    const scenario = { before, first: call, second: call };
    const committed = find(call).transactions.filter(({ commit }) => commit !== undefined);
    return committed.flatMap((transaction, i) => {
      const commit = transaction.commit as HoldPoint;
      // Nothing is durable before the first commit, but the application may ignore its failure and report success.
      const kinds: Schedule['kind'][] = i > 0 ? ['reset', 'kill', 'stall'] : ['reset'];
      return [
        createTask('reset', scenario, transaction, commit, 'reply'),
        ...kinds.map((kind) => createTask(kind, scenario, transaction, commit)),
      ];
    });
  });
  return interleave(byCall);
}

function createTask(
  kind: Schedule['kind'],
  scenario: Scenario,
  { statements: [statement] }: Transaction,
  { point, isPolled, from, to }: HoldPoint,
  side: Schedule['side'] = isPolled ? 'reply' : 'request',
): Task {
  return { schedule: { ...scenario, kind, point, side }, statement, route: { from, to } };
}

function interleave(lists: readonly (readonly Task[])[]): Task[] {
  return lists
    .flatMap((list) => [...list.entries()])
    .toSorted(([a], [b]) => a - b)
    .map(([, task]) => task);
}
