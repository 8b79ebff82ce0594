import { expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import { getSubject, nameSubject } from '../../../checkers/serial/serial-events.ts';
import type { AttributedStep } from './call.ts';
import { findBookkeeping, type Footprint, getFootprint, withoutBookkeeping } from './footprint.ts';
import { type FindFootprint, listEarlyRaces, listTasks, type Task } from './catalog.ts';
import { TaskQueue } from './task-queue.ts';
import {
  listActions,
  listAssertedRounds,
  listComparedRounds,
  type Round,
  type ComparedRoundOptions,
} from './rounds.ts';

/** A statement that ends with a semicolon is durable. `jobs` is polled, and `outbox` is used after the response. `slow` follows a pause. */
function toFootprint(...statements: string[]): Footprint {
  const [api, worker] = ['api', 'worker'].map((from) => ({ route: { from, to: 'db' } }));
  let timeMs = 0;
  const steps = statements.map((text) => {
    const shape = text.replace(';', '');
    const kind = shape === 'COMMIT' ? 'commit' : shape.startsWith('SELECT') ? 'read' : 'write';
    const request = { kind, shape };
    const link = shape.includes('worker') ? worker : api;
    return {
      point: shape,
      timeMs: (timeMs += shape.includes('slow') ? 300 : 1),
      isPolled: shape.includes('jobs'),
      isLate: shape.includes('outbox'),
      step: { link, request, requests: [request], replies: [{}], isDurable: shape !== text },
    };
  });
  return getFootprint(steps as unknown as AttributedStep[]);
}

function draw(actions: string[], options: Partial<ComparedRoundOptions> = {}): Round[] {
  return listComparedRounds({
    actions,
    exemptions: undefined,
    random: random(1),
    drawInput: () => null,
    ...options,
  });
}

const listEssential = (round: Round, find: FindFootprint): Task[] =>
  listTasks(round, find).filter(({ isOptional }) => !isOptional);
const listRaces = (round: Round, find: FindFootprint): Task[] =>
  listEssential(round, find).filter(({ schedule }) => schedule.kind === 'race');
const describeTask = ({ schedule: { kind, side, point } }: Task) => `${kind} ${side} ${point}`;

function enqueue(rounds: Round[], find: FindFootprint): TaskQueue {
  const queue = new TaskQueue();
  for (const task of rounds.flatMap((round) => listTasks(round, find))) queue.add(task);
  return queue;
}

function drain(
  queue: TaskQueue,
  kind: Task['schedule']['kind'],
  result: object | null = {},
): Task[] {
  const next = queue.peek(kind);
  if (next === undefined) return [];
  queue.conclude(next, result ?? undefined);
  return [next, ...drain(queue, kind, result)];
}

function listPairs(rounds: Round[]): string[] {
  return rounds.flatMap(({ pairs }) => pairs.map(listActions).map(nameSubject));
}

test('the pairs of which one writes what the other uses come first', () => {
  const footprints: Record<string, Footprint> = {
    a: toFootprint('SELECT * FROM users', 'UPDATE "flags" SET x;'),
    b: toFootprint('SELECT * FROM users', 'INCR votes:?;', 'INSERT INTO log;'),
    c: toFootprint('SELECT * FROM users JOIN flags', 'DELETE FROM tags;', 'INSERT INTO log;'),
  };
  const races = listRaces(draw(['a', 'b', 'c'])[0]!, ({ action }) => footprints[action]!);
  const subjects = new Set(races.map(({ schedule }) => nameSubject(getSubject(schedule))));
  expect([...subjects]).toEqual(['a + a', 'a + c', 'b + b', 'c + c', 'a + b', 'b + c']);
});

test('a duplicate insert and a write skew come before the other conflicts', () => {
  const footprints: Record<string, Footprint> = {
    a: toFootprint('SELECT * FROM users', 'DELETE FROM users;', 'SELECT * FROM teams'),
    b: toFootprint('SELECT * FROM teams', 'UPDATE users SET x;'),
    c: toFootprint('UPDATE teams SET size = (SELECT count(*) FROM users);'),
    d: toFootprint('SELECT * FROM tags', 'INSERT INTO tags;'),
  };
  const races = listRaces(draw(['a', 'b', 'c', 'd'])[0]!, ({ action }) => footprints[action]!);
  const subjects = new Set(races.map(({ schedule }) => nameSubject(getSubject(schedule))));
  expect([...subjects].slice(0, 3)).toEqual(['d + d', 'b + c', 'a + a']);
});

test('the early races omit the actions that failed in the preflight, and the other states', () => {
  const byAction = new Map([['a', toFootprint('UPDATE flags;')]]);
  const races = listEarlyRaces(draw(['a', 'b'])[0]!, byAction);
  expect(races.map(({ schedule }) => nameSubject(getSubject(schedule)))).toEqual(['a + a']);
  expect(listEarlyRaces(draw(['a'], { variesState: true })[0]!, byAction)).toEqual([]);
});

test('a call is held at both ends of each transaction, and is killed only between commits', () => {
  const footprint = toFootprint('SELECT 1', 'UPDATE a', 'UPDATE b', 'COMMIT;', 'SET k;');
  const round = draw(['a'])[0]!;
  const tasks = listEssential(round, () => footprint);
  expect(tasks.map(describeTask)).toEqual([
    'race request UPDATE a',
    'race request COMMIT',
    'race request SET k',
    'reset reply COMMIT',
    'reset request COMMIT',
    'reset transaction UPDATE a',
    'reset between SELECT 1',
    'reset reply SET k',
    'reset request SET k',
    'kill request SET k',
    'stall request SET k',
    'reset partial SELECT 1',
  ]);
});

test.each([
  [['UPDATE a;', 'UPDATE slow;'], []],
  [['SELECT 1', 'UPDATE slow', 'COMMIT;'], [['UPDATE slow', undefined]]],
  [['UPDATE a', 'SELECT b', 'UPDATE slow', 'COMMIT;'], [['SELECT b', true]]],
  [['UPDATE a', 'UPDATE slow', 'COMMIT;', 'UPDATE outbox;'], [['UPDATE a', undefined]]],
])('the open transaction in %j is reset at %j', (statements, expected) => {
  const resets = listEssential(draw(['a'])[0]!, () => toFootprint(...statements))
    .filter(({ schedule, followsWrites }) => schedule.side === 'transaction' && !followsWrites)
    .map(({ schedule }) => [schedule.point, schedule.exhaustsPool]);
  expect(resets).toEqual(expected);
});

test('a write that all actions share is bookkeeping only if they have other work', () => {
  const tables = ['a', 'b', 'c', 'd'];
  const renewing = tables.map((table) => toFootprint('UPDATE tokens;', `UPDATE ${table};`));
  expect(findBookkeeping(renewing)).toEqual(['UPDATE tokens']);
  expect(findBookkeeping(tables.map(() => toFootprint('UPDATE documents;')))).toEqual([]);
});

test.each([
  ['after', 'UPDATE outbox;'],
  ['before', 'UPDATE jobs;'],
])('the writes of a shared worker %s the response are not bookkeeping', (_, shared) => {
  const actions = ['UPDATE a;', 'UPDATE b;', 'UPDATE c;', 'SELECT d'].map((own) =>
    toFootprint('UPDATE tokens;', own, shared),
  );
  expect(findBookkeeping(actions)).toEqual(['UPDATE tokens']);
});

test('a shared write that always follows other writes is not bookkeeping', () => {
  const actions = ['a', 'b', 'c', 'd'].map((table) => toFootprint(`UPDATE ${table};`, 'SET last;'));
  expect(findBookkeeping(actions)).toEqual([]);
  expect(findBookkeeping([...actions, toFootprint('SELECT e', 'SET last;')])).toEqual(['SET last']);
});

test("a worker's write is kept even if it has the shape of the bookkeeping", () => {
  const footprint = toFootprint('UPDATE tokens;', 'SELECT * FROM jobs', 'UPDATE tokens;');
  const { transactions } = withoutBookkeeping(footprint, ['UPDATE tokens']);
  expect(transactions).toEqual([footprint.transactions[1]]);
});

test('the poll of a worker does not make the steps of another service late', () => {
  const { transactions } = toFootprint(
    'UPDATE worker_jobs;',
    'UPDATE tokens;',
    'UPDATE worker_log;',
  );
  expect(transactions.map(({ start }) => start.isLate)).toEqual([true, false, true]);
});

test('the shards partition the pairs', () => {
  const actions = ['a', 'b', 'c', 'd'];
  const shards = [1, 2, 3].flatMap((part) => listPairs(draw(actions, { shard: { part, of: 3 } })));
  expect(shards.toSorted()).toEqual(listPairs(draw(actions)).toSorted());
  expect(shards).toHaveLength(10);
});

test('an exemption removes an action, a pair in either order, or the faults of an action', () => {
  const rounds = draw(['a', 'b', 'c'], { exemptions: { except: ['c', 'b + a', 'interrupted a'] } });
  expect(listPairs(rounds)).toEqual(['a + a', 'b + b']);
  expect(listActions(rounds[0]!.faulted)).toEqual(['b']);
});

test('the other steps, the last reply and the idle connections get optional experiments', () => {
  const footprint = toFootprint('SELECT 1', 'UPDATE a;', 'UPDATE b;', 'SELECT 2');
  const queue = enqueue(draw(['a']), () => footprint);
  const optional = (['race', 'kill', 'reset'] as const)
    .flatMap((kind) => drain(queue, kind))
    .filter(({ isOptional }) => isOptional);
  expect(optional.map((task) => [describeTask(task), task.followsWrites])).toEqual([
    ['race request SELECT 1', false],
    ['race request SELECT 2', true],
    ['kill reply UPDATE b', false],
    ['reset idle db', true],
    ['reset partial SELECT 2', true],
  ]);
});

test.each([
  ['a pipeline', [{}, {}], 1],
  ['an HTTP body', [{ hasBody: true }], 1],
  ['an acknowledgement', [{}], 0],
  ['a body that ends with its connection', [{ hasBody: true, isUndelimited: true }], 0],
])('decides whether to truncate %s', (_, replies, expected) => {
  const request = { kind: 'write', shape: 'A' };
  const step = { link: { route: {} }, request, requests: [request], replies, isDurable: true };
  const footprint = getFootprint([{ point: 'A', step }] as unknown as AttributedStep[]);
  const tasks = listEssential(draw(['a'])[0]!, () => footprint);
  expect(tasks.filter(({ schedule }) => schedule.side === 'partial')).toHaveLength(expected);
});

test('a poll is held at its reply, because its request belongs to no call', () => {
  const footprint = toFootprint('UPDATE jobs;');
  expect(new Set(listEssential(draw(['a'])[0]!, () => footprint).map(describeTask))).toEqual(
    new Set(['race reply UPDATE jobs', 'reset reply UPDATE jobs']),
  );
});

test('another input repeats the races, but not the faults on the same writes', () => {
  let inputs = 0;
  const rounds = draw(['a'], { drawInput: () => inputs++ });
  const footprint = toFootprint('UPDATE a;', 'UPDATE b;');
  const [one, two] = [1, 2].map((n) => enqueue(rounds.slice(0, n), () => footprint).counts);
  expect(two).toEqual({ ...one, race: { total: 2 * one!.race!.total, covered: 0 } });
});

test('each pair gets one race before any gets a second', () => {
  const footprints = { a: toFootprint('UPDATE a;', 'UPDATE c;'), b: toFootprint('UPDATE b;') };
  const queue = enqueue(draw(['a', 'b']), ({ action }) => footprints[action as 'a']);
  const subjects = drain(queue, 'race').map(({ schedule }) => nameSubject(getSubject(schedule)));
  expect(subjects.slice(0, 3).toSorted()).toEqual(['a + a', 'a + b', 'b + b']);
  expect(subjects.length).toBeGreaterThan(3);
});

test('an experiment that misses its step is tried once more, and does not count', () => {
  const queue = enqueue(draw(['a']), () => toFootprint('UPDATE a;'));
  expect(drain(queue, 'race', null)).toHaveLength(2);
  expect(queue.counts.race).toEqual({ total: 1, covered: 0 });
  expect(queue.omitted).toContainEqual(['a', 'a']);
});

test('assertions get every action alone first, and then after each action if there is time', () => {
  const rounds = listAssertedRounds({ actions: ['a', 'b'], drawInput: () => null });
  expect(rounds.map(({ before, isOptional }) => [listActions(before), isOptional])).toEqual([
    [[], false],
    [['a'], true],
    [['b'], true],
  ]);
  expect(listPairs(rounds.slice(1, 2))).toEqual(['a + a', 'a + b', 'b + b']);
});
