/** The compiler checks this file: the types of a test are inferred, and each marked mistake must not compile. */
import { expectTypeOf, test } from 'vitest';
import { type CustomFault, defineTest, type fuzz, mix, pause, type Verdict } from './api.ts';

interface Database {
  count(key: string): Promise<number>;
}

const connect = async (): Promise<Database> => ({ count: async () => 0 });
const actions = { send: (): void => {} };

test('the client, the inputs and the state are inferred', () => {
  defineTest({
    connect,
    setup: ({ client }) => expectTypeOf(client).toEqualTypeOf<Database>(),
    prepare: ({ client }) => expectTypeOf(client).toEqualTypeOf<Database>(),
    teardown: ({ keys }) => expectTypeOf(keys).toEqualTypeOf<readonly string[]>(),
    inputs: {
      add: (random) => ({ amount: random.below(5) }),
      rename: (random) => random.pick(['a', 'b']).toUpperCase(),
    },
    actions: {
      add({ client, input }) {
        expectTypeOf(client).toEqualTypeOf<Database>();
        expectTypeOf(input).toEqualTypeOf<{ amount: number }>();
      },
      rename: ({ input }) => expectTypeOf(input).toEqualTypeOf<string>(),
      read: ({ input }) => expectTypeOf(input).toEqualTypeOf<null>(),
    },
    observe: async ({ client, key }) => [await client.count(key)],
    always: { a: ({ state }) => expectTypeOf(state).toEqualTypeOf<number[]>() },
    eventually: { b: ({ state }) => expectTypeOf(state).toEqualTypeOf<number[]>() },
    sometimes: { c: ({ state }) => expectTypeOf(state).toEqualTypeOf<number[]>() },
    faults: [
      { name: 'd', start: async ({ client }) => expectTypeOf(client).toEqualTypeOf<Database>() },
    ],
  });
});

test('the results of setup and prepare are inferred', () => {
  defineTest({
    setup: async ({ http }) => ({ token: await http.post<string>('/login') }),
    prepare: async ({ setup, key }) => [setup.token, key],
    actions: {
      send({ setup, prepared }) {
        expectTypeOf(setup).toEqualTypeOf<{ token: string }>();
        expectTypeOf(prepared).toEqualTypeOf<string[]>();
      },
    },
    observe: ({ prepared }) => prepared,
    always: { a: ({ state }) => expectTypeOf(state).toEqualTypeOf<string[]>() },
    teardown: ({ setup }) => expectTypeOf(setup).toEqualTypeOf<{ token: string }>(),
  });
});

test('the state is the type argument of a request, or null without an observation', () => {
  defineTest({
    actions,
    observe: ({ http, key }) => http.get<string[]>(`/${key}`),
    always: { a: ({ state }) => expectTypeOf(state).toEqualTypeOf<string[]>() },
  });
  defineTest({ actions, always: { a: ({ state }) => expectTypeOf(state).toEqualTypeOf<null>() } });
});

test('a fault that is declared separately does not widen the client', () => {
  const fault: CustomFault<unknown> = { name: 'restart', start: async () => true };
  defineTest({
    connect,
    actions: { read: ({ client }) => expectTypeOf(client).toEqualTypeOf<Database>() },
    faults: [fault, pause('worker*', '3s'), 'clock'],
  });
});

test('a misspelled member does not compile', () => {
  // @ts-expect-error The member is `always`.
  defineTest({ actions, allways: { a: () => true } });
  // @ts-expect-error The option is `opsPerKey`.
  defineTest({ actions, opsPerkey: 2 });
  // @ts-expect-error The member is `duration`.
  defineTest({ actions, faults: [{ name: 'a', start: async () => true, duraton: '1s' }] });
  // @ts-expect-error The list is `indeterminate`.
  defineTest({ actions, always: { a: ({ unknown }) => unknown.length === 0 } });
  // @ts-expect-error The client has no such method.
  defineTest({ connect, actions: { read: ({ client, key }) => client.cuont(key) } });
});

test('a wrong use of the state, an input or an option does not compile', () => {
  const observe = async (): Promise<number> => 0;
  // @ts-expect-error The state is a number.
  defineTest({ actions, observe, always: { a: ({ state }) => state.length === 1 } });
  // @ts-expect-error An annotation cannot change the type of the state.
  defineTest({ actions, observe, always: { a: ({ state }: { state: string }) => state === '' } });
  // @ts-expect-error Without `observe`, the state is null.
  defineTest({ actions, always: { a: ({ state }) => state.length === 1 } });
  // @ts-expect-error An assertion must return a boolean.
  defineTest({ actions, observe, always: { a: ({ state }) => state } });
  // @ts-expect-error An assertion cannot be asynchronous.
  defineTest({ actions, always: { a: async () => true } });
  // @ts-expect-error The input is a number.
  defineTest({ inputs: { send: () => 1 }, actions: { send: ({ input }) => input.length } });
  // @ts-expect-error A duration needs a unit.
  defineTest({ actions, settle: '10' });
  // @ts-expect-error A test needs actions.
  defineTest({ address: 'http://localhost:3000' });
});

test('fuzz accepts a test, a copy with other options, and overrides', () => {
  const orders = defineTest({
    compose: 'compose.yaml',
    address: 'http://api:8080',
    connect,
    inputs: { add: (random) => random.below(5) },
    actions: { add: ({ input }) => input + 1, read: ({ client, key }) => client.count(key) },
    generator: mix({ add: 1, read: 2 }),
    observe: ({ client, key }) => client.count(key),
    always: { a: ({ state }) => state >= 0 },
  });
  const minimal = defineTest({ address: 'http://localhost:3000', actions });
  // Nothing calls this function, so no run starts.
  const run = async (start: typeof fuzz): Promise<Verdict> => {
    await start({ ...orders, seed: 1 });
    await start(minimal);
    await start({ ...minimal, seed: 1 });
    await start(orders, { seed: 1, timeLimit: 10 });
    // @ts-expect-error The option is `seed`.
    await start({ ...orders, sede: 1 });
    return (await start(orders)).verdict;
  };
  expectTypeOf(run).returns.resolves.toEqualTypeOf<Verdict>();
});
