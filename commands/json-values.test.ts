/** Objects and booleans are values like any others, from the client to the report. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkLinearizable, explain, fuzz, type History, type Json, record } from '../src/api.ts';
import { outcomeFromResponse } from '../src/base/client-outcome.ts';
import { checkJob } from '../src/checkers/analyze/check-job.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { FORMATS, serializeHistory } from '../src/history/formats/write-history.ts';
import { parseHistory } from '../src/history/read.ts';
import { writeReport } from '../src/report/html/read-report.ts';

const store = testDirectory();

function save(name: string, text: string): string {
  writeFileSync(join(store, name), text);
  return join(store, name);
}

/** Builds a sequential history by hand, so that the members keep their order. */
function build(operations: readonly (readonly [string, unknown])[], header = {}): History {
  const events = operations
    .flatMap(([f, value]) => [
      { type: 'invoke', f, value: f === 'read' ? null : value },
      { type: 'ok', f, value },
    ])
    .map((event, index) => ({ index, process: 0, key: 1, time: index * 1e6, ...event }));
  return { header: { hermes: 1, ...header }, events, nemesis: [] } as History;
}

function checkFile(history: History, format: (typeof FORMATS)[number] = 'jsonl') {
  const name = { jsonl: 'h.jsonl', edn: 'h.edn', elle: 'h.json' }[format];
  return checkJob({
    path: save(name, [...serializeHistory(history, format)].join('')),
    request: {},
  });
}

function reverseMembers(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(reverseMembers);
  const members = Object.entries(value).map(([name, member]) => [name, reverseMembers(member)]);
  return Object.fromEntries(members.reverse());
}

const { json } = fc.letrec<{ json: Json }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom<Json>(null, true, false, 'true', 0, 1.5, '', 'aGk='),
    fc.array(tie('json'), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom('a', 'b64', 'type', 'toString', '__proto__', '1'), tie('json'), {
      maxKeys: 3,
      noNullPrototype: true,
    }),
  ),
}));

/** The slow reference for equality by content. */
function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const left = new Map(Object.entries(a));
  const right = new Map(Object.entries(b));
  return (
    Array.isArray(a) === Array.isArray(b) &&
    left.size === right.size &&
    [...left].every(([name, member]) => right.has(name) && isEqual(member, right.get(name)))
  );
}

test('a register compares values by content, in memory and in a file', async () => {
  const property = fc.property(json, json, fc.boolean(), async (written, other, isCopy) => {
    const read = isCopy ? reverseMembers(written) : other;
    const history = build([
      ['write', written],
      ['read', read],
    ]);
    expect(checkLinearizable(history, 'register').valid).toBe(isEqual(written, read));
    expect((await checkFile(history)).verdict.valid).toBe(isEqual(written, read));
  });
  await fc.assert(property, { numRuns: 150 });
});

describe.each([
  ['queue', 'enqueue', 'dequeue', (x: unknown) => x],
  ['stack', 'push', 'pop', (x: unknown) => x],
  ['set', 'add', 'read', (x: unknown) => [x]],
  ['append-list', 'append', 'read', (x: unknown) => [x]],
])('the model %s', (model, put, get, wrap) => {
  test.each([
    [{ n: 1, ok: true }, true],
    [{ n: 1, ok: 'true' }, false],
  ])('compares %j by content', async (read, valid) => {
    const history = build(
      [
        [put, { ok: true, n: 1 }],
        [get, wrap(read)],
      ],
      { model },
    );
    expect((await checkFile(history)).verdict.valid).toBe(valid);
  });
});

test('transactions and initial values may hold objects, which the fast path declines', async () => {
  const txns = (read: unknown): History =>
    build(
      [
        ['txn', [['w', 1, { a: 1, b: true }]]],
        ['txn', [['r', 1, read]]],
      ],
      { model: 'rw-register' },
    );
  expect((await checkFile(txns({ b: true, a: 1 }))).verdict.valid).toBe(true);
  expect((await checkFile(txns({ b: false, a: 1 }))).verdict.valid).toBe(false);
  const initial = build([['read', { a: 1, b: 2 }]], { initial: { b: 2, a: 1 } });
  expect(await checkFile(initial)).toMatchObject({
    verdict: { valid: true },
    declined: expect.any(String),
  });
});

test.each(FORMATS)(
  'a conversion to %s keeps the verdict, and {b64} is no string',
  async (format) => {
    const check = async (written: unknown, read: unknown) =>
      (
        await checkFile(
          build([
            ['write', written],
            ['read', read],
          ]),
          format,
        )
      ).verdict.valid;
    expect(await check({ b64: 'aGk=', ok: true }, { ok: true, b64: 'aGk=' })).toBe(true);
    expect(await check({ a: { ok: true } }, { a: { ok: false } })).toBe(false);
    expect(await check({ b64: 'aGk=' }, 'aGk=')).toBe(false);
  },
);

test('a history without a header keeps its meaning', () => {
  const line = '{"process":0,"type":"invoke","f":"write","value":[true,{"b":1,"a":2}]}\n';
  expect(parseHistory(line).history.events[0]?.value).toEqual([
    'true',
    [
      ['a', 2],
      ['b', 1],
    ],
  ]);
});

describe('record()', () => {
  const read = { f: 'read', key: 1, value: null };

  test('copies values, and shows them in the evidence', async () => {
    const { run, history } = record<Json>();
    const live = { type: 'ok', value: 'a rather long description', n: 1 };
    await run(0, { f: 'write', key: 1, value: live }, async () => {});
    live.n = 2;
    await run(0, read, async () => live);
    expect(history.events[0]?.value).toEqual({ ...live, n: 1 });
    expect(explain(checkLinearizable(history, 'register'))).toContain('{"n":2,"type":"ok","value"');
  });

  test('rejects what JSON would lose', async () => {
    const { run } = record();
    const cycle: unknown[] = [];
    cycle.push(cycle, cycle);
    await expect(run(0, read, async () => ({ a: new Map() }))).rejects.toThrow(/read.*type Map/);
    await expect(run(0, { ...read, value: cycle }, async () => {})).rejects.toThrow(/a cycle/);
  });
});

test("a client's document is not taken for an outcome because of its type", () => {
  const document = { type: 'info', text: 'hello' };
  const outcome = outcomeFromResponse({ f: 'read', key: 1, value: null }, document as never);
  expect(outcome).toEqual({ type: 'ok', value: document });
});

function simulate(name: string, initial: Json): ReturnType<typeof fuzz> {
  const text = `export default {
    name: 'objects', needs: ['read', 'write', 'cas'], checks: ['linearizable'], mix: {}, init: () => ({ n: 0 }),
    initial: ${JSON.stringify(initial)},
    next(s, { key, random, seen = null }) {
      const n = ++s.n;
      const value = n % 2 ? { tag: '<b>', n, ok: true } : { b64: btoa(n) };
      const expected = seen && Object.fromEntries(Object.entries(seen).reverse());
      return { key, ...random.pick([{ f: 'read', value: null }, { f: 'write', value }, { f: 'cas', value: [expected, value] }]) };
    },
  };`;
  const workload = save(name, text);
  return fuzz({ runtime: 'sim', nodes: 3, ops: 200, nemesis: ['none'], seed: 1, store, workload });
}

test('the built-in store holds objects, and its cas compares them by content', async () => {
  const { verdict, dir } = await simulate('objects.mjs', null);
  expect(verdict.valid).toBe(true);
  expect(readFileSync(join(dir, 'history.jsonl'), 'utf8')).toMatch(/"ok","f":"cas".*\[\{"n"/);
});

test('a report shows objects as text', async () => {
  const { verdict, dir } = await simulate('wrong.mjs', { never: 'stored' });
  expect(verdict.valid).toBe(false);
  const page = readFileSync((await writeReport(dir, { store, out: undefined })).file, 'utf8');
  expect(page).toContain('&lt;b&gt;');
  expect(page).not.toMatch(/\[object Object\]|"<b>"/);
});
