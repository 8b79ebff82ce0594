/** Derives the schedules of a round from the footprints of its calls, with the most promising ones first. It is pure. */
import { NO_POINT, nameSequence } from '../../checkers/serial/serial-events.ts';
import type { PlannedCall, Scenario, Schedule } from '../../checkers/steps/step-events.ts';
import type { Route } from '../steps/relay/link.ts';
import { type Footprint, type HoldPoint, listConflicts, type Transaction } from './footprint.ts';
import type { Pair, Round } from './rounds.ts';

export interface Task {
  readonly schedule: Schedule;
  /** These are absent if no step is held. */
  readonly statement?: string | undefined;
  readonly route?: Route;
}

type FindFootprint = (call: PlannedCall) => Footprint;

/** Every pair gets this many schedules before any pair gets more. */
const SCHEDULES_PER_TURN = 4;
/** Without a step to hold, a race is a matter of chance. */
const SIMULTANEOUS_ATTEMPTS = 20;

export function listRaces({ before, pairs }: Round, find: FindFootprint): Task[] {
  const footprints = [...new Set(pairs.flat().map(find))];
  // A table that few actions use says more about a pair than one that all of them use.
  const weigh = (table: string): number =>
    1 / footprints.filter(({ used }) => used.has(table)).length;
  const ranked = pairs.flatMap((pair) => {
    const conflicts = listConflicts(find(pair[0]), find(pair[1]));
    const weight = conflicts.reduce((sum, table) => sum + weigh(table), 0);
    return listRacesOfPair(before, pair, find).map((task, i) => {
      const turn = Math.floor(i / SCHEDULES_PER_TURN);
      return { task, weight, turn };
    });
  });
  return ranked
    .toSorted(
      (a, b) => Math.sign(b.weight) - Math.sign(a.weight) || a.turn - b.turn || b.weight - a.weight,
    )
    .map(({ task }) => task);
}

/** Holds each call before the first write of each transaction, when its reads can become stale, and before the commit. */
function listRacesOfPair(before: Round['before'], [a, b]: Pair, find: FindFootprint): Task[] {
  const scenarios: Scenario[] = [{ before, first: a, second: b }];
  if (nameSequence([a]) !== nameSequence([b])) scenarios.push({ before, first: b, second: a });
  // A trigger, a view or a cascade can hide a conflict, so the other pairs still get one schedule in each direction.
  const limit = a.action === b.action || listConflicts(find(a), find(b)).length > 0 ? Infinity : 1;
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
