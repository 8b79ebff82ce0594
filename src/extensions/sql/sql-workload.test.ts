import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Op } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { checkProperty } from '../../checkers/properties/check-property.ts';
import { invariants } from '../../checkers/properties/invariants.ts';
import { describeChanges, endsRound } from '../../checkers/properties/invariants-changes.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import { prepareTest } from '../extensions.ts';
import { adoptDialect, loadSqlWorkload, type SqlWorkload } from './sql-workload.ts';

const dir = testDirectory();
const SEATS = `-- setup
CREATE TABLE seats (n int);
-- transaction t
INSERT INTO seats SELECT 1;
UPDATE seats SET n = 2;
-- invariant i
SELECT * FROM seats`;

function load(text: string | Buffer): Promise<SqlWorkload> {
  writeFileSync(join(dir, 'f.sql'), text);
  return loadSqlWorkload(join(dir, 'f.sql'));
}

/** Runs two overlapping clients. `change` returns the lines that change rows in the nth transaction after a set-up, or its error. */
async function simulate(
  change: (n: number) => number[] | string,
  { ops = 400, text = SEATS } = {},
): Promise<{ invoked: Op[]; rounds: number; verdict: Verdict }> {
  const { value: workload } = await load(text);
  const state = workload.init({ keys: 2, ops, mix: { t: 1 }, valueBytes: 0 });
  const events: HistoryEvent[] = [];
  const invoked: Op[] = [];
  const source = random(1);
  let count = 0;
  const record = (event: Omit<HistoryEvent, 'index' | 'time'>): void => {
    events.push({ ...event, index: events.length, time: events.length });
    workload.update?.(state, events.at(-1) as HistoryEvent);
  };
  const run = (next: (process: number) => Op | 'wait' | 'done' | undefined): void => {
    const started = [0, 1].flatMap((process) => {
      const op = next(process);
      if (typeof op !== 'object') return [];
      invoked.push(op);
      record({ ...op, process, type: 'invoke' });
      return [{ ...op, process }];
    });
    for (const op of started) {
      if (endsRound(op)) count = 0;
      const lines = op.f === 't' ? change(count++) : undefined;
      if (typeof lines === 'string') record({ ...op, type: 'fail', error: lines });
      else record({ ...op, type: 'ok', result: lines ? describeChanges('', lines) : [] });
    }
  };
  while (invoked.length < ops)
    run((process) =>
      workload.next(state, { process, node: 'n1', key: 7, random: source, seen: undefined }),
    );
  run((process) => workload.final?.(state, [7])?.[process]);
  const verdict = checkProperty(
    { header: { hermes: 1, ...workload.header }, events, nemesis: [] },
    invariants,
  );
  return { invoked, rounds: invoked.filter(endsRound).length, verdict };
}

const seats =
  (capacity: number) =>
  (n: number): number[] =>
    n < capacity ? [4] : [];
const ONCE = { valid: 'unknown', why: expect.stringContaining('only once') };

test('a round ends soon after the last seat is taken, and its number is the key', async () => {
  const { invoked, rounds, verdict } = await simulate(seats(14));
  expect(rounds).toBeGreaterThan(12);
  expect(invoked.at(-1)?.key).toBe(rounds);
  expect(verdict.valid).toBe(true);
});

test('a script that keeps changing rows, however rarely, keeps its data', async () => {
  expect(await simulate(() => [4])).toMatchObject({ rounds: 0, verdict: { valid: true } });
  const source = random(2);
  const { rounds, verdict } = await simulate(() => (source.chance(1, 10) ? [4] : []), {
    ops: 2000,
  });
  expect([rounds < 3, verdict.valid]).toEqual([true, true]);
});

test('in the second half of a run, a round also ends when only one line stops', async () => {
  const { invoked, rounds } = await simulate((n) => [...seats(14)(n), 5]);
  expect(invoked.findIndex(endsRound)).toBeGreaterThanOrEqual(200);
  expect(rounds).toBeGreaterThan(5);
});

test('a run that reaches the last seat only once is unknown', async () => {
  expect((await simulate(seats(250))).verdict).toMatchObject(ONCE);
  expect((await simulate(seats(14), { text: SEATS.replace('1;', ':key;') })).verdict).toMatchObject(
    ONCE,
  );
});

test("a set-up that writes to the user's tables is not repeated", async () => {
  const text = SEATS.replace('-- transaction', 'INSERT INTO public.seats VALUES (1);\n$&');
  expect(await simulate(seats(14), { text })).toMatchObject({ rounds: 0, verdict: ONCE });
});

test('a file that is not UTF-8 is rejected with its line', async () => {
  const bytes = Buffer.from(SEATS.replace('SELECT 1', "SELECT '\xe9\xff'"), 'latin1');
  await expect(load(bytes)).rejects.toMatchObject({
    message: expect.stringContaining('f.sql:4: the line is not valid UTF-8'),
    hint: expect.stringContaining('--hex-blob'),
  });
});

test('rejections end a round like commits that change nothing, but conflicts do not', async () => {
  const failAfter = (error: string) => (n: number) => (n < 14 ? [4] : error);
  for (const error of ['P0001 sold out', '23514 violates a check', 'rolled back']) {
    const { rounds, verdict } = await simulate(failAfter(error));
    expect([rounds > 12, verdict.valid]).toEqual([true, true]);
    const text = SEATS.replace('-- transaction', 'INSERT INTO public.seats VALUES (1);\n$&');
    expect((await simulate(failAfter(error), { text })).verdict).toMatchObject(ONCE);
  }
  expect((await simulate(failAfter('serialization failure'))).rounds).toBe(0);
});

test.each([
  [{ define: ['step=2'] }, 'the workload is not one'],
  [{ define: ['step'], workload: 'examples/sql/booking.sql' }, 'expected NAME=VALUE'],
  [{ define: ['key=2'], workload: 'examples/sql/booking.sql' }, 'cannot set :key'],
])('--define is rejected in %j', async (flags, message) => {
  const request = { address: 'postgres://app@127.0.0.1:1/shop', ...flags };
  const plan = async (): Promise<unknown> =>
    makePlan(request, 1, (await prepareTest(request)).context);
  await expect(plan()).rejects.toThrow(message);
});

test('only a commit that changed rows which an invariant reads is an update', async () => {
  const { value: workload } = await load(SEATS.replace('UPDATE seats', 'UPDATE visits'));
  workload.init({ keys: 1, ops: 1, mix: {}, valueBytes: 0 });
  const results = [[4], [4, 5], [5], []].map((lines) => ({
    f: 't',
    result: describeChanges('x = 1', lines),
  }));
  const completions = [...results, { f: 'invariants', result: [] }] as HistoryEvent[];
  expect(completions.map((each) => workload.isUpdate?.(each))).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
});

test("finds all transactions before the dialect is known, and then follows the target's", async () => {
  const text = "-- transaction a\nx; #don't\n-- transaction b\ny; #won't\n-- invariant i\nz";
  const { value, script } = await load(text);
  expect(value.mix).toEqual({ a: 1, b: 1 });
  expect(() => adoptDialect(script, 'postgres')).toThrow('the transaction b starts inside a quote');
});
