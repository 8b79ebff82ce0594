import { link, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { checkJob } from '../checkers/analyze/check-job.ts';
import { TEST_SEED, cases } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import {
  OBJECT_NAMES,
  generateRun,
  injectStaleRead,
  toEvents,
  toRows,
} from '../checkers/analyze/timed-run.case.ts';
import { FORMATS } from '../history/formats/write-history.ts';
import { convertHistory } from './convert-history.ts';

const dir = testDirectory();
const file = (name: string) => join(dir, name);
const verdictOf = async (path: string, nilRead?: 'unset'): Promise<unknown> =>
  (await checkJob({ path, request: { nilRead } })).verdict.valid;
beforeAll(async () => {
  await writeFile(
    file('h.edn'),
    '{:process 0, :type :invoke, :f :read, :value [1 nil]}\n{:process 0, :type :ok, :f :read, :value [1 2]}\n',
  );
});

test.each([
  ['a.jsonl', undefined, '"value":2', 'jsonl'],
  ['a.edn', undefined, ':value [1 2]', 'edn'],
  ['a.json', undefined, '"value":[1,2]', 'elle'],
  ['a.txt', 'jsonl', '"key":1', 'jsonl'],
] as const)('converts to %s with --to %s', async (name, to, holds, format) => {
  const done = await convertHistory(file('h.edn'), file(name), { to, store: dir });
  expect(done).toMatchObject({ format, events: 2 });
  expect(await readFile(file(name), 'utf8')).toContain(holds);
});

test('compresses .gz output, and keeps an initial value that the format has no field for', async () => {
  await writeFile(
    file('five.jsonl'),
    '{"hermes":1,"initial":5}\n{"process":0,"type":"invoke","f":"read","key":1,"value":null}\n{"process":0,"type":"ok","f":"read","key":1,"value":5}\n',
  );
  const packed = await convertHistory(file('five.jsonl'), file('b.edn.gz'), { store: dir });
  expect(gunzipSync(await readFile(file('b.edn.gz'))).toString()).toContain(':value [1 5]');
  expect(await verdictOf(packed.out)).toBe(true);
  const whole = await convertHistory(file('five.jsonl'), file('b.jsonl'), { store: dir });
  expect(whole.notes).toEqual([]);
});

test('never overwrites the input, even through a link', async () => {
  const text = '{"hermes":1}\n{"process":0,"type":"invoke","f":"read","value":null}\n';
  await writeFile(file('own.jsonl'), text);
  await symlink(file('own.jsonl'), file('soft.jsonl'));
  await link(file('own.jsonl'), file('hard.jsonl'));
  for (const out of ['own.jsonl', 'soft.jsonl', 'hard.jsonl']) {
    const converted = convertHistory(file('own.jsonl'), file(out), { store: dir });
    await expect(converted).rejects.toThrow('is an input of this command');
  }
  expect(await readFile(file('own.jsonl'), 'utf8')).toBe(text);
});

test('reports an unknown extension and an unwritable path', async () => {
  const store = dir;
  await expect(convertHistory(file('h.edn'), file('a.txt'), { store })).rejects.toThrow(
    'cannot infer the format',
  );
  await expect(convertHistory(file('h.edn'), file('no/a.edn'), { store })).rejects.toThrow(
    'cannot be written',
  );
});

test("a round trip keeps the verdict, with numeric strings, other tools' names and final replica values", async () => {
  const event = (type: string, f: string, value: unknown): string =>
    JSON.stringify({ client: 0, type, f, value });
  const texts = [event('invoke', 'put', 7), event('ok', 'put', 7), event('invoke', 'get', null)];
  await writeFile(file('text.json'), [...texts, event('ok', 'get', '7')].join('\n'));
  const ends = [3, 4].map((value, i) =>
    JSON.stringify({ process: 'final', type: 'ok', f: 'peek', key: 1, node: `n${i}`, value }),
  );
  const read = [
    '{"process":0,"type":"invoke","f":"read","key":1,"value":null}',
    '{"process":0,"type":"ok","f":"read","key":1,"value":3}',
  ];
  const header = '{"hermes":1,"initial":3,"checks":["divergent"]}';
  await writeFile(file('apart.jsonl'), [header, ...read, ...ends].join('\n'));
  const endsOf = async (path: string): Promise<unknown> =>
    (await checkJob({ path, request: { checkers: ['divergent'] } })).verdict.valid;
  for (const ending of ['jsonl', 'edn', 'json']) {
    await convertHistory(file('text.json'), file(`there.${ending}`), { store: dir });
    await convertHistory(file(`there.${ending}`), file('back.jsonl'), { store: dir });
    expect(await verdictOf(file(`there.${ending}`))).toBe(true);
    expect(await verdictOf(file('back.jsonl'))).toBe(true);
    await convertHistory(file('apart.jsonl'), file(`ends.${ending}`), { store: dir });
    await convertHistory(file(`ends.${ending}`), file('ends-back.jsonl'), { store: dir });
    expect(await endsOf(file(`ends.${ending}`))).toBe(false);
    expect(await endsOf(file('ends-back.jsonl'))).toBe(false);
  }
});

test('keeps transactions intact, with their header', async () => {
  const header =
    '{"hermes":1,"model":"list-append","checks":["elle"],"consistencyModels":["serializable"]}';
  const txn = (type: string, list: readonly number[] | null): string =>
    JSON.stringify({ process: 0, type, f: 'txn', key: 6, value: [['r', 6, list]], node: 'n1' });
  await writeFile(file('own-txn.jsonl'), [header, txn('invoke', null), txn('ok', [9])].join('\n'));
  for (const ending of ['edn', 'json']) {
    const out = file(`own-txn.${ending}`);
    await convertHistory(file('own-txn.jsonl'), out, { store: dir });
    await convertHistory(file('own-txn.jsonl'), out, { store: dir });
    const { verdict } = await checkJob({ path: out, request: {} });
    expect(verdict).toMatchObject({ valid: false, anomalies: [{ type: 'garbage-read' }] });
    expect(verdict.consistency?.asked).toEqual(['serializable']);
  }
});

test('keeps the meaning of nil reads, and refuses to choose one that decides the verdict', async () => {
  const edn = (type: string, f: string, value: string): string =>
    `{:process 0, :type :${type}, :f :${f}, :value ${value}}`;
  const events = [edn('invoke', 'write', '1'), edn('ok', 'write', '1')];
  for (const read of ['nil', '1'])
    events.push(edn('invoke', 'read', 'nil'), edn('ok', 'read', read));
  await writeFile(file('silent.edn'), events.join('\n'));
  const convert = (assume?: string[]) =>
    convertHistory(file('silent.edn'), file('silent.jsonl'), { store: dir, assume });
  await expect(convert()).rejects.toMatchObject({
    hint: expect.stringContaining('--assume nil-read=unset or --assume nil-read=any'),
  });
  await expect(readFile(file('silent.jsonl'))).rejects.toThrow('ENOENT');
  await convert(['nil-read=any']);
  expect(await verdictOf(file('silent.jsonl'))).toBe(true);
  expect(await verdictOf(file('silent.jsonl'), 'unset')).toBe(false);
  const noted = JSON.stringify({ process: 0, type: 'invoke', f: 'write', value: 1 });
  const read = JSON.stringify({ process: 0, type: 'invoke', f: 'read', value: null });
  const both = (event: string): string[] => [event, event.replace('invoke', 'ok')];
  await writeFile(file('absent.jsonl'), [...both(noted), ...both(read)].join('\n'));
  await convertHistory(file('absent.jsonl'), file('absent.edn'), { store: dir });
  expect(await verdictOf(file('absent.edn'))).toBe(false);
});

test('a conversion between any two formats keeps the verdict, or is refused', async () => {
  const kept = new Set();
  for (let seed = 0; seed < cases(120, 18); seed++) {
    const r = random(`${TEST_SEED}/${seed}`);
    const shape = { clients: r.between(1, 3), keys: r.between(1, 2), operations: 40 };
    const run = generateRun(r, { ...shape, object: r.pick(OBJECT_NAMES) });
    if (r.chance(1, 2)) injectStaleRead(r, run);
    const header = {
      hermes: 1,
      ...r.pick([{}, { initial: 1 }, { checks: ['linearizable-updates'] }]),
    };
    const tick = r.pick([1, 1000]);
    const events = toEvents(run, tick);
    let path = file('source');
    await writeFile(
      path,
      r.pick([toRows(run, tick), events, `${JSON.stringify(header)}\n${events}`]),
    );
    const verdict = await verdictOf(path);
    for (const [i, to] of [r.pick(FORMATS), r.pick(FORMATS)].entries()) {
      const converted = await convertHistory(path, file(`step-${i}.${to}`), {
        to,
        store: dir,
      }).catch((error: unknown) => error as Error);
      if (converted instanceof Error) {
        expect([verdict, converted.message], `seed ${seed}`).toEqual([
          'unknown',
          expect.stringContaining('cannot convert'),
        ]);
        break;
      }
      expect(await verdictOf((path = converted.out)), `seed ${seed} as ${to}`).toBe(verdict);
      kept.add(verdict);
    }
  }
  expect([...kept]).toEqual(expect.arrayContaining([true, false]));
}, 300_000);
