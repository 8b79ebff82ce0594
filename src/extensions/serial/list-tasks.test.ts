import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { getSubject, nameSubject } from '../../checkers/serial/serial-events.ts';
import type { AttributedStep } from '../steps/schedules/call.ts';
import { findBookkeeping, type Footprint, getFootprint, withoutBookkeeping } from './footprint.ts';
import { listEarlyRaces, listFaults, listRaces } from './list-tasks.ts';
import { listActions, listRounds, type Round, type RoundOptions } from './rounds.ts';

/** A statement that ends with a semicolon is durable. `jobs` is polled, and `outbox` is used after the response. */
function toFootprint(...statements: string[]): Footprint {
  const [api, worker] = ['api', 'worker'].map((from) => ({ route: { from, to: 'db' } }));
  const steps = statements.map((text) => {
    const shape = text.replace(';', '');
    const kind = shape === 'COMMIT' ? 'commit' : shape.startsWith('SELECT') ? 'read' : 'write';
    const request = { kind, shape };
    const link = shape.includes('worker') ? worker : api;
    return {
      point: shape,
      isPolled: shape.includes('jobs'),
      isLate: shape.includes('outbox'),
      step: { link, request, requests: [request], isDurable: shape !== text },
    };
  });
  return getFootprint(steps as unknown as AttributedStep[]);
}

function draw(actions: string[], options: Partial<RoundOptions> = {}): Round[] {
  return listRounds({
    actions,
    exemptions: undefined,
    random: random(1),
    drawInput: () => null,
    ...options,
  });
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
  const tasks = [...listRaces(round, () => footprint), ...listFaults(round, () => footprint)];
  expect(tasks.map(({ schedule: { kind, side, point } }) => `${kind} ${side} ${point}`)).toEqual([
    'race request UPDATE a',
    'race request COMMIT',
    'race request SET k',
    'reset reply COMMIT',
    'reset request COMMIT',
    'reset reply SET k',
    'reset request SET k',
    'kill request SET k',
    'stall request SET k',
  ]);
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
