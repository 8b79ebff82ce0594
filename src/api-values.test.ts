/** The compiler checks most of this file: code for the released `Value` must compile, and so must code for any JSON. */
import { expect, expectTypeOf, test } from 'vitest';
import {
  type Checker,
  checkLinearizable,
  type Client,
  Definite,
  type History,
  type Json,
  type Model,
  type Op,
  type Outcome,
  record,
  type Target,
  type Value,
  type Workload,
} from './api.ts';

/** This narrowing fails to compile if `Value` gains a boolean or another object. */
function toText(value: Value): string {
  if (value === null) return '';
  if (typeof value === 'number') return value.toFixed();
  if (typeof value === 'string') return value;
  return 'b64' in value ? value.b64 : value.map(toText).join();
}

test('code that narrows the released Value still compiles', async () => {
  const model = {
    name: 'text',
    init: '',
    step(s, op, result) {
      if (op.f === 'write') return toText(op.value);
      return result.type !== 'ok' || toText(result.value) === s ? s : undefined;
    },
    key: (s) => s,
  } satisfies Model<string>;
  const checker: Checker = {
    name: 'text',
    check: ({ events }) => ({ valid: 'unknown', why: events.map((e) => toText(e.value)).join() }),
  };
  const workload: Workload<string[]> = {
    name: 'text',
    needs: ['write'],
    checks: ['linearizable'],
    mix: {},
    init: () => [],
    next: (_, { key, seen }): Op => ({ f: 'write', key, value: toText(seen ?? null) }),
    update: (s, { value, result = null }) => void s.push(toText(value), toText(result)),
    hasMore: (value) => toText(value) !== '',
  };
  const wrap = (inner: Client): Client => ({
    invoke: (op, signal): Promise<Outcome | Value | void> =>
      inner.invoke({ ...op, value: toText(op.value) }, signal),
    close: () => inner.close(),
  });
  expectTypeOf<Awaited<ReturnType<Target['connect']>>>().toEqualTypeOf(wrap({} as Client));
  expectTypeOf(workload.next).returns.toEqualTypeOf<Op | 'wait' | 'done'>();
  expect(toText(new Definite('mismatch', 3).observed ?? null)).toBe('3');
  const { run, history } = record();
  expectTypeOf(history).toEqualTypeOf<History>();
  await run(0, { f: 'read', key: 0, value: null }, async () => null);
  expect(checker.check(history).valid).toBe('unknown');
  expect(checkLinearizable(history, model).valid).toBe(true);
});

interface Order {
  readonly paid: boolean;
}

test('a type argument selects other values', async () => {
  const model = {
    name: 'payment',
    init: false,
    step: (paid, { value }) => (paid && value.paid ? undefined : value.paid),
    key: String,
  } satisfies Model<boolean, Order>;
  const workload: Workload<null, Order> = {
    name: 'orders',
    needs: ['pay'],
    checks: ['linearizable', { name: 'x', check: () => ({ valid: true }) }],
    model,
    mix: {},
    init: () => null,
    next: (_, { key, seen }) => ({ f: 'pay', key, value: { paid: seen?.paid !== true } }),
  };
  expectTypeOf(workload).toExtend<Workload<unknown, unknown>>();
  expectTypeOf<Value | { list: [true, null] }>().toExtend<Json>();
  const { run, history } = record<Order>();
  for (const client of [0, 1])
    await run(client, { f: 'pay', key: 0, value: { paid: true } }, async () => {});
  expect(checkLinearizable(history, model).valid).toBe(false);
});
