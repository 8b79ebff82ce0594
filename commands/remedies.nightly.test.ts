/** A weak pass of a library names a remedy. Each test applies one, and expects a plain pass. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { fuzz } from '../src/api.ts';
import type { Verdict } from '../src/checkers/verdict.ts';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import type { Test } from '../src/extensions/test-file/test.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

type Keyed = { readonly key: string };

describe('a test of a library', { timeout: 300_000 }, () => {
  const counts = new Map<string, number>();
  const count = (key: string): number => counts.get(key) ?? 0;
  const increment = (key: string): void => void counts.set(key, count(key) + 1);
  const add = ({ key }: Keyed): Promise<void> => sleep(1, key).then(increment);
  const log = ({ key }: Keyed): Promise<void> => add({ key: `${key} log` });
  const observe = ({ key }: Keyed) => ({ n: count(key) });
  const observeBoth = ({ key }: Keyed) => ({ n: count(key), logged: count(`${key} log`) });
  const toText = (context: Keyed) => ({
    ...observe(context),
    text: `${count(context.key)} at ${Math.random()}`,
  });
  const run = async (members: Partial<Test>): Promise<Verdict> => {
    const whole = { actions: { add }, observe, settle: '1ms', ...members } as Test;
    return (await fuzz(whole, { store: root, seed: 1 })).verdict;
  };

  /** An overlapping call has no effect, and `reject` reports that. */
  const addAlone =
    (reject: () => unknown) =>
    async ({ key }: Keyed) => {
      if ((await sleep(3, count(key))) !== count(key)) return reject();
      increment(key);
      return { tags: ['red'] };
    };
  const lateSecond = (context: Keyed): Promise<void> =>
    sleep(count(`${context.key} log`) > 0 ? 300 : 1, context).then(log);

  /** The members of a test that passes weakly, and those that the remedy replaces. */
  const REMEDIES: [string, Partial<Test>, Partial<Test>][] = [
    [
      "set atomic: { ignore: ['state.text'] }",
      { observe: toText },
      { atomic: { ignore: ['state.text'] } },
    ],
    [
      'return the part that they change as a member of its own',
      { observe: toText },
      { observe: (context) => ({ ...observe(context), at: Math.random() }) },
    ],
    [
      'leave it out of observe',
      { observe: (context) => [observe(context), toText(context).text] },
      { observe: (context) => [observe(context)] },
    ],
    [
      'return the data that each action changes',
      { actions: { add, log } },
      { observe: observeBoth },
    ],
    [
      'exempt one that only reads',
      { actions: { add, peek: () => sleep(1) } },
      { atomic: { except: ['peek'] } },
    ],
    [
      'the calls must be asynchronous',
      { actions: { add, now: ({ key }) => increment(key) } },
      { actions: { add, now: add } },
    ],
    [
      'check the request',
      { actions: { add, wrong: () => sleep(1, { error: 'no such route' }) } },
      { actions: { add, wrong: add } },
    ],
    [
      'leave random values out of observe',
      {
        actions: { add, log },
        observe: (context) => ({
          ...observeBoth(context),
          samples: Array(count(`${context.key} log`) && Number(/\d+$/.exec(context.key))).fill(0),
        }),
      },
      { observe: observeBoth },
    ],
    [
      'observe must return promptly, with null for missing data',
      {
        actions: { add, log },
        observe: (context) =>
          count(`${context.key} log`) === 2 && count(context.key) === 0
            ? Promise.reject(new Error('no such row'))
            : observeBoth(context),
      },
      { observe: observeBoth },
    ],
    [
      'make the action throw if it is rejected',
      { actions: { log, add: addAlone(() => ({ tags: ['blue'] })) }, observe: observeBoth },
      { actions: { log, add: addAlone(() => Promise.reject(new Error('conflict'))) } },
    ],
    [
      'the calls must get a response within "timeout"',
      {
        actions: { add, lateSecond },
        observe: observeBoth,
        timeout: '200ms',
        timeLimit: 40,
        ops: 10,
      },
      { timeout: '5s', timeLimit: 120 },
    ],
    [
      'compare the state with the calls',
      { ops: 40, always: { counted: () => true } },
      { always: { counted: ({ ok, state: seen }) => (seen as { n: number }).n === ok.length } },
    ],
  ];

  test.each(REMEDIES)('%s', async (remedy, members, changes) => {
    expect(await run(members)).toMatchObject({ weakReason: expect.stringContaining(remedy) });
    const verdict = await run({ ...members, ...changes });
    expect(verdict).not.toHaveProperty('weakReason');
    expect(verdict.valid).toBe(true);
  });

  test('raise "settle" for background work', async () => {
    let jobs = 0;
    const later = (context: Keyed): Promise<void> => {
      void sleep(++jobs % 3 === 0 ? 1 : 400, context).then(log);
      return sleep(1);
    };
    const members = {
      actions: { add, later },
      observe: ({ key }: Keyed) => ({ n: count(key), logged: Array(count(`${key} log`)).fill(0) }),
    };
    expect(await run({ ...members, settle: '50ms' })).toMatchObject({
      weakReason: expect.stringContaining('raise "settle" for background work'),
    });
    expect(await run({ ...members, settle: '1s' })).toMatchObject({
      valid: true,
      comparison: { unmet: [] },
    });
  });

  test('run the test again', async () => {
    let overlaps = 0;
    const rarelyLost = async ({ key }: Keyed): Promise<void> => {
      const isOverlapping = (await sleep(3, count(key))) !== count(key);
      if (!isOverlapping || ++overlaps > 1) increment(key);
    };
    expect(await run({ actions: { rarelyLost } })).toMatchObject({
      weakReason: expect.stringContaining('run the test again'),
    });
    expect(await run({ actions: { rarelyLost } })).toMatchObject({
      valid: true,
      comparison: { unmet: [] },
    });
  });

  test('raise --time-limit', async () => {
    const slow = (context: Keyed) => sleep(350, context).then(add);
    const members = { actions: { a: slow, b: slow } };
    expect(await run({ ...members, timeLimit: 10 })).toMatchObject({
      weakReason: expect.stringContaining('raise --time-limit'),
    });
    const verdict = await run({ ...members, timeLimit: 120, ops: 10 });
    expect([verdict.valid, 'weakReason' in verdict]).toEqual([true, false]);
  });
});

const LIBRARY = `
  import { setTimeout as sleep } from 'node:timers/promises';
  const counts = {};
  let keys = 0;
  let downUntil = 0;
  const add = async ({ key }) => {
    await sleep(1);
    if (Date.now() < downUntil) throw new Error('connect ECONNREFUSED');
    counts[key] = (counts[key] ?? 0) + 1;
  };
  const observe = ({ key }) => ({ n: counts[key] ?? 0 });
  const always = { counted: ({ ok, state }) => state.n >= ok.length };
  const fault = { name: 'outage', duration: '100ms', start: async () => true };
  const interrupt = () => process.env.INTERRUPT && process.kill(process.pid, 'SIGINT');`;

describe('the command', { timeout: 300_000 }, () => {
  const PLAIN = /^(?!.* weak ).*✔ valid/;

  async function hermes(argv: string[], env = {}): Promise<string> {
    const { stdout, stderr } = await start(argv, env).ended;
    return (stdout || stderr).replaceAll(/\s+/g, ' ');
  }

  function run(members: string, flags: string[] = [], env = {}): Promise<string> {
    const directory = mkdtempSync(join(root, 'library-'));
    const file = join(directory, 'library.hermes.ts');
    const defaults = `actions: { add }, observe, settle: '1ms', failover: 0.1, seed: 1`;
    writeFileSync(file, `${LIBRARY} export default { ...{ ${defaults} }, ${members} };`);
    return hermes(['fuzz', file, '--store', directory, ...flags], env);
  }

  test.each([
    [
      'the comparison',
      `actions: { add, other: (context) => sleep(5, context).then(add) }, prepare: () => { if (++keys === 25) interrupt(); }`,
    ],
    [
      'a recovery',
      `always, faults: [{ ...fault, start: async () => true, stop: async () => { await sleep(1); interrupt(); downUntil = Date.now() + 2000; } }]`,
    ],
  ])('let the run finish %s', async (_, members) => {
    expect(await run(members, [], { INTERRUPT: '1' })).toMatch(/let the run finish/i);
    expect(await run(members)).toMatch(PLAIN);
  });

  test('raise "settle" for a slow recovery', async () => {
    const members = `always, timeLimit: 2,
      faults: [{ ...fault, stop: async () => void (downUntil ||= Date.now() + 50_000) }]`;
    expect(await run(members)).toMatch(/raise "settle"/i);
    expect(await run(`${members}, settle: '70s'`)).toMatch(PLAIN);
  });

  test('a fault that never took effect needs a longer limit, or a waiver', async () => {
    const members = `always, faults: [{ ...fault, duration: '2s' }, { ...fault, name: 'second' }]`;
    expect(await run(members, ['--time-limit', '1'])).toContain(
      'a longer --time-limit, another seed, or --allow-missing-faults',
    );
    expect(await run(members, ['--time-limit', '10'])).toMatch(PLAIN);
    expect(await run(members, ['--time-limit', '1', '--allow-missing-faults'])).toMatch(PLAIN);
  });
});
