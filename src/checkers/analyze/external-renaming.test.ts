/** Checks that a field with an unknown name, at any depth, never causes the opposite verdict on either path. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { isObject } from '../../base/json.ts';
import { type Random, random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';
import type { CheckResult } from './check-types.ts';
import { dir, rows } from './external.case.ts';

type Json = Record<string, unknown>;

/** An operation of a sequential execution. A transaction has micro-operations as its argument. */
interface Step {
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
  readonly old?: unknown;
  result?: unknown;
}

interface Execution {
  readonly steps: readonly Step[];
  readonly initial?: unknown;
}

const KEYS = ['x', 'y'];

/** Each function returns a step that may depend on the state of a key, and updates that state. */
const MODELS: Readonly<Record<string, (state: Json, key: string, n: number) => Step>> = {
  register(state, key, n) {
    const old = state[key];
    state[key] = n;
    return n % 3 === 0 && old !== null
      ? { f: 'cas', key, old, value: n }
      : { f: 'write', key, value: n };
  },
  counter(state, key, n) {
    state[key] = Number(state[key]) + n;
    return { f: 'add', key, value: n };
  },
  list(state, key, n) {
    state[key] = [...((state[key] ?? []) as number[]), n];
    return { f: 'append', key, value: n };
  },
};

/** Every key is read first and after each update. With the fault `reset`, the keys do not start at their initial values. */
function execute(
  rng: Random,
  model: string,
  fault: 'none' | 'stale' | 'stale value' | 'reset',
): Execution {
  const empty = { register: null, counter: 0, list: [] }[model];
  const hasInitial = model !== 'list' && (fault === 'reset' || rng.chance(1, 2));
  const initial = hasInitial ? rng.pick([500, { x: 500, y: 700 }]) : undefined;
  const start = fault === 'reset' ? empty : (initial ?? empty);
  const state: Json = isObject(start) ? { ...start } : { x: start, y: start };
  const read = (key: string): Step => ({ f: 'read', key, result: state[key] });
  const steps = KEYS.map(read);
  const stale: [Step, unknown][] = [];
  for (let n = 10, last = rng.between(12, 15); n <= last; n++) {
    const key = rng.pick(KEYS);
    const before = state[key];
    steps.push((MODELS[model] as (typeof MODELS)[string])(state, key, n), read(key));
    stale.push([steps.at(-1) as Step, before]);
  }
  const [step, result] = rng.pick(
    stale.filter(([, before]) => fault !== 'stale value' || before !== null),
  );
  if (fault.startsWith('stale')) step.result = result;
  return { steps, initial };
}

const times = (i: number): Json => ({ start: 10 * i + 10, end: 10 * i + 15 });
const flat = ({ f, ...rest }: Step, i: number): Json => ({
  client: i % 2,
  op: f,
  ...rest,
  ...times(i),
});
const nested = ({ f, result, ...rest }: Step, i: number): Json => ({
  client: i % 2,
  input: { op: f, ...rest },
  output: { result },
  ...times(i),
});
const deep = ({ f, key, value, old, result }: Step, i: number): Json => ({
  client: i % 2,
  request: { op: f, key, params: { value, old } },
  response: { outer: { result } },
  ...times(i),
});

function events({ f, key, value, old, result }: Step, i: number): Json[] {
  const argument = f === 'cas' ? [old, value] : value;
  return [
    { process: i % 2, type: 'invoke', f, key, value: argument },
    { process: i % 2, type: 'ok', f, key, value: f === 'read' ? result : argument },
  ];
}

function micro({ f, key, value, result }: Step): Json {
  return f === 'read' ? { op: 'r', key, result } : { op: f === 'append' ? f : 'w', key, value };
}

const txn = (step: Step, i: number): Json => ({
  session: 0,
  txn_id: i,
  ops: [micro(step)],
  ...times(i),
});
const txnEvents = (step: Step, i: number): Json[] =>
  ['invoke', 'ok'].map((type) => ({
    process: i % 2,
    type,
    f: 'txn',
    value: [micro(type === 'ok' ? step : { ...step, result: null })],
  }));

function toEdn(x: unknown): string {
  if (Array.isArray(x)) return `[${x.map(toEdn).join(' ')}]`;
  if (typeof x !== 'object' || x === null)
    return typeof x === 'string' ? `:${x}` : JSON.stringify(x ?? null).replace('null', 'nil');
  const entries = Object.entries(x).filter(([, value]) => value !== undefined);
  return `{${entries.map(([name, value]) => `:${name} ${toEdn(value)}`).join(', ')}}`;
}

function toTable(all: readonly Json[], initial: unknown): string {
  const names = [...new Set(all.flatMap(Object.keys))];
  const cell = (x: unknown): string => (typeof x === 'string' ? x : JSON.stringify(x ?? null));
  const lines = [names, ...all.map((row) => names.map((name) => cell(row[name])))];
  const preamble = initial === undefined ? '' : `# initial: ${JSON.stringify(initial)}\n`;
  return preamble + lines.map((line) => `${line.join('\t')}\n`).join('');
}

const header = (initial: unknown): Json[] => (initial === undefined ? [] : [{ initial }]);

const SYNTAXES: Readonly<Record<string, (all: readonly Json[], initial: unknown) => string>> = {
  lines: (all, initial) => rows([...header(initial), ...all]),
  document: (all, initial) => JSON.stringify({ initial, servers: [{ name: 'n1' }], history: all }),
  'nested document': (all, initial) => JSON.stringify({ config: { initial }, run: { log: all } }),
  'EDN lines': (all, initial) => [...header(initial), ...all].map(toEdn).join('\n'),
  'EDN document': (all, initial) => toEdn({ history: all, initial }),
  table: toTable,
};

const JSON_SYNTAXES = ['lines', 'document', 'nested document'];
const EDN_SYNTAXES = [...JSON_SYNTAXES, 'EDN lines', 'EDN document'];
const OBJECTS = Object.keys(MODELS);

const LAYOUTS = [
  ['operations', flat, Object.keys(SYNTAXES), OBJECTS],
  ['requests and responses', nested, JSON_SYNTAXES, OBJECTS],
  ['events', events, EDN_SYNTAXES, OBJECTS],
  ['transactions', txn, EDN_SYNTAXES, ['register', 'list']],
  ['events of transactions', txnEvents, EDN_SYNTAXES, ['register', 'list']],
] as const;

const RENAMED = ['key', 'value', 'old', 'result', 'initial', 'ops', 'input', 'output', 'history'];

/** Returns the verdict, on which the columnar and the general path must agree. */
async function check(text: string): Promise<string> {
  const job = { path: join(dir, 'renamed'), request: {} };
  writeFileSync(job.path, text);
  const describe = (result: Promise<CheckResult>): Promise<string> =>
    result.then(
      ({ verdict }) => String(verdict.valid),
      (error: unknown) => (error instanceof UserError ? 'rejected' : Promise.reject(error)),
    );
  const verdict = await describe(checkJob(job));
  expect(await describe(checkEvents(job, () => {})), text).toBe(verdict);
  return verdict;
}

test.each(LAYOUTS)(
  'renaming a field of %s never gives the opposite verdict',
  async (kind, layout, syntaxes, models) => {
    for (let i = 0; i < cases(120); i++) {
      const rng = random(TEST_SEED + i);
      const isCorrupt = i % 2 === 1;
      const model = rng.pick<string>(models);
      // In transactions and in Jepsen's events, a read of nil need not contradict the initial value.
      const isStrict = model === 'counter' || (model === 'register' && !/events|trans/.test(kind));
      const mayReset = isStrict && rng.chance(1, 2);
      // A read of nil in Jepsen's events may also lack its result.
      const fault = mayReset ? 'reset' : kind === 'events' ? 'stale value' : 'stale';
      const { steps, initial } = execute(rng, model, isCorrupt ? fault : 'none');
      const write = SYNTAXES[rng.pick(syntaxes)] as (typeof SYNTAXES)[string];
      const text = write(
        steps.flatMap<Json>((step, at) => layout(step, at)),
        initial,
      );
      expect(await check(text), text).toBe(String(!isCorrupt));
      for (const name of RENAMED.filter((each) => text.includes(each))) {
        const renamed = text.replaceAll(new RegExp(`\\b${name}\\b`, 'g'), 'zork');
        expect.soft(await check(renamed), `${name}\n${renamed}`).not.toBe(String(isCorrupt));
      }
    }
  },
);

test('a field in a nested object of a nested object never gives the opposite verdict', async () => {
  for (let i = 0; i < cases(60); i++) {
    const rng = random(TEST_SEED + i);
    const isCorrupt = i % 2 === 1;
    const { steps, initial } = execute(rng, rng.pick(OBJECTS), isCorrupt ? 'stale' : 'none');
    const text = rows([...header(initial), ...steps.map(deep)]);
    expect.soft(await check(text), text).not.toBe(String(isCorrupt));
  }
});
