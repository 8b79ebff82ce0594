/** Tests that a client keeps its order within a clock tick, and that no other order is assumed there. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TEST_SEED, cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { FORMATS } from '../../history/formats/write-history.ts';
import { convertHistory } from '../../report/convert-history.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';
import type { CheckJob } from './check-types.ts';
import { checkText, dir } from './external.case.ts';
import {
  OBJECT_NAMES,
  type ObjectName,
  type TimedOperation,
  generateRun,
  injectStaleRead,
  toEvents,
  toRows,
} from './timed-run.case.ts';

type Run = readonly TimedOperation[];
type Comparison = (a: TimedOperation, b: TimedOperation) => number;
type Files = Pick<CheckJob, 'path' | 'parts'>;

const MS = 1000;
const MODELS: Partial<Record<ObjectName, string>> = { set: 'set', queue: 'queue' };
const byStart: Comparison = (a, b) => a.start - b.start;

function save(name: string, text: string): string {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

function saveParts(run: Run, format: typeof toRows, tick: number): Files {
  const clients = [...Map.groupBy(run.toSorted(byStart), ({ client }) => client)];
  const parts = clients.map(([client, own]) => save(`part-${client}`, format(own, tick)));
  return { path: parts[0] as string, parts };
}

/** The ways in which programs write their operations. Each keeps the order of every client. */
const LAYOUTS = {
  'by invocation': (run, tick) => ({ path: save('rows', toRows(run.toSorted(byStart), tick)) }),
  'by completion': (run, tick) => ({
    path: save(
      'rows',
      toRows(
        run.toSorted((a, b) => a.end - b.end),
        tick,
      ),
    ),
  }),
  'by client': (run, tick) => ({
    path: save(
      'rows',
      toRows(
        run.toSorted((a, b) => a.client - b.client || byStart(a, b)),
        tick,
      ),
    ),
  }),
  'as events': (run, tick) => ({ path: save('events', toEvents(run, tick)) }),
  'files of rows': (run, tick) => saveParts(run, toRows, tick),
  'files of events': (run, tick) => saveParts(run, toEvents, tick),
} satisfies Record<string, (run: Run, tick: number) => Files>;

function draw(seed: number, objects = OBJECT_NAMES) {
  const r = random(`${TEST_SEED}/${seed}`);
  const object = objects[seed % objects.length] as ObjectName;
  const shape = { object, clients: r.between(1, 8), keys: r.pick([1, 1, 3]), operations: 160 };
  const run = generateRun(r, { ...shape, timeoutEvery: r.pick([1, 20]) });
  const layout = r.pick(Object.keys(LAYOUTS) as (keyof typeof LAYOUTS)[]);
  const toJob = (tick: number): CheckJob => ({
    ...LAYOUTS[layout](run, tick),
    model: MODELS[object],
    request: {},
  });
  return { r, run, toJob, title: `seed ${seed}: ${JSON.stringify(shape)}, ${layout}` };
}

const verdictOf = async (job: CheckJob) => (await checkJob(job)).verdict.valid;

test('a correct history is never invalid, and at least 95 % stay valid with times in milliseconds', async () => {
  const total = cases(600, 60);
  let valid = 0;
  for (let seed = 0; seed < total; seed++) {
    const { r, toJob, title } = draw(seed);
    const verdict = await verdictOf(toJob(MS));
    expect(verdict, title).not.toBe(false);
    if (verdict === true) valid++;
    if (seed % 5 === 0)
      expect(await verdictOf(toJob(r.pick([50, 10 * MS]))), title).not.toBe(false);
  }
  expect(valid / total).toBeGreaterThanOrEqual(0.95);
}, 600_000);

test('a client that contradicts itself is never valid, whatever the order of the files', async () => {
  const verdicts = [];
  for (let seed = 0; seed < cases(200, 16); seed++) {
    const { r, run, toJob, title } = draw(seed, ['unique register', 'counter', 'list', 'set']);
    if (!injectStaleRead(r, run)) continue;
    const job = toJob(r.pick([MS, MS, 5 * MS]));
    const verdict = await verdictOf(job);
    expect(verdict, title).not.toBe(true);
    verdicts.push(verdict);
    const parts = job.parts?.toReversed();
    if (parts)
      expect(await verdictOf({ ...job, path: parts[0] as string, parts }), title).toBe(verdict);
  }
  expect(verdicts.filter((valid) => valid === false).length).toBeGreaterThan(verdicts.length / 2);
}, 600_000);

test.each([
  ['set-full-linearizable', 'set'],
  ['read-your-writes', 'list'],
  ['elle', 'list'],
] as const)('%s keeps the order of each client', async (checker, object) => {
  for (let seed = 0; seed < cases(20, 3); seed++) {
    const r = random(`${TEST_SEED}/${seed}`);
    const run = generateRun(r, { object, clients: r.between(2, 4), keys: 1, operations: 80 });
    const model = checker === 'elle' ? 'list-append' : undefined;
    const check = () =>
      verdictOf({ ...LAYOUTS['by client'](run, MS), model, request: { checkers: [checker] } });
    expect(await check(), `seed ${seed}`).toBe(true);
    if (injectStaleRead(r, run)) expect(await check(), `seed ${seed}`).toBe(false);
  }
});

const tickOf = (time: number) => Math.floor(time / MS);
const byTimes: Comparison = (a, b) =>
  tickOf(a.start) - tickOf(b.start) || tickOf(a.end) - tickOf(b.end);
const SORTS: Record<string, Comparison> = {
  'start, with shuffled ties': (a, b) => tickOf(a.start) - tickOf(b.start),
  'end, with shuffled ties': (a, b) => tickOf(a.end) - tickOf(b.end),
  'both times': byTimes,
  'client, times and operation': (a, b) =>
    a.client - b.client || byTimes(a, b) || a.f.localeCompare(b.f),
  key: (a, b) => a.key - b.key,
  'start, descending': (a, b) => byStart(b, a),
};

test.each(Object.keys(SORTS))(
  'a correct table that was sorted by %s is not invalid',
  async (by) => {
    for (let seed = 0; seed < cases(60, 4); seed++) {
      const r = random(`${TEST_SEED}/${seed}`);
      const shape = { clients: r.between(2, 4), keys: 2, operations: r.pick([12, 100]) };
      const run = r.shuffle(generateRun(r, { ...shape, object: 'unique register' }));
      const path = save('rows', toRows(run.sort(SORTS[by]), MS));
      const verdict = await verdictOf({ path, request: {} });
      expect(verdict, `seed ${seed}`).not.toBe(false);
      const assumptions = { 'tick-order': 'any' };
      if (verdict !== true) expect(await verdictOf({ path, request: {}, assumptions })).toBe(true);
    }
  },
);

test('correct logs that were merged by time are not invalid, on either path', async () => {
  for (let seed = 0; seed < cases(100, 10); seed++) {
    const { r, run } = draw(seed, ['unique register', 'counter']);
    const logs = [...Map.groupBy(run, ({ client }) => client).values()].map((own) =>
      toEvents(own, MS),
    );
    const lines = logs.join('').trim().split('\n');
    lines.sort((a, b) => JSON.parse(a).time - JSON.parse(b).time);
    const job = { path: save(r.pick(['log', 'log.jsonl']), lines.join('\n')), request: {} };
    const verdict = await verdictOf(job);
    expect(verdict, `seed ${seed}`).not.toBe(false);
    expect((await checkEvents(job, () => {})).verdict.valid).toBe(verdict);
    if (verdict !== true)
      expect(await verdictOf({ ...job, assumptions: { ties: 'overlap' } })).toBe(true);
  }
});

/** Tries every order in which no operation precedes an earlier one of its client, or one that ended in an earlier tick. */
function isLinearizable(remaining: Run, value: unknown = null): boolean {
  if (remaining.length === 0) return true;
  const precedes = (a: TimedOperation, b: TimedOperation) =>
    tickOf(a.end) < tickOf(b.start) || (a.client === b.client && a.start < b.start);
  return remaining.some(
    (op) =>
      !remaining.some((other) => precedes(other, op)) &&
      (op.f === 'write' || op.value === value) &&
      isLinearizable(
        remaining.filter((other) => other !== op),
        op.value,
      ),
  );
}

test('the verdict is that of the definition, on both paths and in every export', async () => {
  const outcomes = new Set();
  for (let seed = 0; seed < cases(1500, 100); seed++) {
    const r = random(`${TEST_SEED}/${seed}`);
    const shape = { clients: r.between(1, 3), keys: 1, operations: r.between(3, 9) };
    const run = generateRun(r, { ...shape, object: 'unique register' });
    const shift = r.below(MS);
    for (const op of run) {
      Object.assign(op, { start: 2 * op.start + shift, end: 2 * op.end + shift });
      op.value = r.between(1, 2 + (seed % 2));
    }
    if (!run.some(({ f }) => f === 'read')) continue;
    const job = { ...LAYOUTS['by client'](run, MS), request: {} };
    const assumptions = { ties: 'overlap', 'tick-order': 'rows' };
    const strict = await checkEvents({ ...job, assumptions }, () => {}).catch(() =>
      checkEvents({ ...job, assumptions: { ties: 'overlap' } }, () => {}),
    );
    expect(strict.verdict.valid, `seed ${seed}`).toBe(isLinearizable(run));
    const [anomaly] = strict.verdict.valid === false ? strict.verdict.anomalies : [];
    outcomes.add(anomaly?.detail?.['algorithm'] ?? 'valid');
    expect(anomaly?.detail?.['confirmed'], `seed ${seed}`).not.toBe(false);
    const verdict = await verdictOf(job);
    expect((await checkEvents(job, () => {})).verdict.valid, `seed ${seed}`).toBe(verdict);
    if (seed % 10 !== 0 || verdict === 'unknown') continue;
    for (const to of FORMATS) {
      const { out } = await convertHistory(job.path, join(dir, `export.${to}`), { to, store: dir });
      expect(await verdictOf({ path: out, request: {} }), `seed ${seed} as ${to}`).toBe(verdict);
    }
  }
  expect(outcomes).toContain('valid');
  expect(outcomes).toContain('zones');
}, 600_000);

describe('examples', () => {
  const table = (...rows: string[]) => ['client,op,key,value,start,end', ...rows].join('\n');

  test('an anomaly may need the orders of two clients', async () => {
    const rows = ['a,write,x,1,1,1', 'a,read,x,2,1,1', 'b,write,x,2,1,1', 'b,read,x,1,1,1'];
    expect(await checkText(table(...rows))).toMatch(
      /^false\n.* Client a ran write 1 and read in this order\. Client b/,
    );
  });

  test('a property keeps the order of a client that shares its tick', async () => {
    const rows = (read: number) => [
      'a,add,x,1,1,1',
      'a,read,x,2,1,1',
      'b,add,x,1,1,1',
      `b,read,x,${read},1,1`,
    ];
    const options = { request: { checkers: ['counter'] }, assumptions: { 'tick-order': 'rows' } };
    expect(await checkText(table(...rows(1)), options)).toMatch(/^true/);
    expect(await checkText(table(...rows(0)), options)).toMatch(/^false\nout-of-bounds/);
  });

  test('rows that may have been sorted have two readings', async () => {
    const rows = ['a,write,x,1,1,1', 'b,write,y,1,1,1', 'a,write,x,2,1,1', 'a,read,x,1,1,1'];
    expect(await checkText(table(...rows))).toContain(
      'invalid with --assume tick-order=rows; valid with --assume tick-order=any',
    );
  });

  test('rows that are sorted by their text have two readings, also with another key between them', async () => {
    const rows = ['a,read,x,1,1,1', 'a,read,y,,1,1', 'a,write,x,1,1,1'];
    expect(await checkText(table(...rows))).toContain('valid with --assume tick-order=any');
  });

  test.each([
    [1_700_000_000, /^unknown\n.*valid with --assume ties=overlap/],
    [0, /^false/],
  ])('logs that are concatenated and all have the time %d', async (time, verdict) => {
    const events = [
      { process: 0, type: 'invoke', f: 'read', value: null },
      { process: 0, type: 'ok', f: 'read', value: 1 },
      { process: 1, type: 'invoke', f: 'write', value: 1 },
      { process: 1, type: 'ok', f: 'write', value: 1 },
    ];
    const lines = events.map((event) => `${JSON.stringify({ ...event, time })}\n`);
    expect(await checkText(lines.join(''))).toMatch(verdict);
  });

  test('a process with concurrent operations has no order', async () => {
    const rows = ['a,write,x,1,1,1', 'a,write,x,2,1,1', 'a,read,x,1,1,1'];
    expect(await checkText(table(...rows))).toMatch(/^false/);
    expect(await checkText(table(...rows, 'a,read,y,,3,6', 'a,read,y,,4,5'))).toMatch(/^true/);
  });

  test('a counter with many clients is decided, although its additions return nothing', async () => {
    const r = random(1);
    const run = generateRun(r, { object: 'counter', clients: 20, keys: 1, operations: 600 });
    for (const op of run) Object.assign(op, { result: undefined });
    const check = () => verdictOf({ ...LAYOUTS['by client'](run, MS), request: {} });
    expect(await check()).toBe(true);
    expect(injectStaleRead(r, run)).toBe(true);
    expect(await check()).toBe(false);
  });

  test('a long run on one stack stays valid', async () => {
    const r = random(1);
    const stack: number[] = [];
    const rows = Array.from({ length: 1000 }, (_, i) => {
      const isPush = stack.length === 0 || r.chance(1, 2);
      if (isPush) stack.push(i);
      const tick = Math.floor(i / 24);
      return `${r.between(0, 4)},${isPush ? `push,x,${i}` : `pop,x,${stack.pop()}`},${tick},${tick}`;
    });
    rows.sort((a, b) => a.charCodeAt(0) - b.charCodeAt(0));
    expect(await checkText(table(...rows), { model: 'stack' })).toMatch(/^true/);
  });

  test('a search that reaches its limit blames the clock', async () => {
    const run = generateRun(random(1), {
      object: 'cas register',
      clients: 9,
      keys: 1,
      operations: 300,
    });
    const job = { ...LAYOUTS['by client'](run, MS), request: { limits: { steps: 1 } } };
    expect((await checkJob(job)).verdict).toMatchObject({
      why: expect.stringContaining('The clock is too coarse'),
    });
  });
});
