/** Checking a history in parts must give the same verdict as checking it whole. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Random, random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { serializeHistory } from '../../history/formats/write-history.ts';
import { readColumnar } from '../../history/read-columnar.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { checkJob } from './check-job.ts';
import { RegisterCheck } from './check-registers.ts';

type KeyEvent = Pick<HistoryEvent, 'type' | 'f' | 'value'> & { readonly client: number };

/**
 * Generates about 30 pairs of an overlapping write and read. Unless `sound` is set, the last read returns a value that
 * was never written.
 */
function keyEvents(r: Random, sound: boolean): KeyEvent[] {
  let now = 0;
  const entries: KeyEvent[] = [];
  const rounds = 10 + r.below(40);
  for (let round = 1; round <= rounds; round++) {
    const lost = r.below(20) === 0;
    const seen = lost || r.below(2) === 0 ? now : round;
    const read = sound || round < rounds ? seen : 1e6;
    entries.push({ client: lost ? 2 + round : 0, type: 'invoke', f: 'write', value: round });
    entries.push({ client: 1, type: 'invoke', f: 'read', value: null });
    if (!lost) entries.push({ client: 0, type: 'ok', f: 'write', value: round });
    entries.push({ client: 1, type: 'ok', f: 'read', value: read });
    if (!lost) now = round;
  }
  return entries;
}

/** Generates short-lived keys, five at a time, plus one key whose only operation spans the whole history. */
function shortLivedKeys(r: Random, events: number, sound: boolean): HistoryEvent[] {
  const generated: HistoryEvent[] = [];
  const add = ({ client, ...event }: KeyEvent, key: number): void => {
    const process = client + 100 * key;
    generated.push({ ...event, key, process, index: generated.length, time: generated.length });
  };
  const long = { client: 0, f: 'write', value: 5 } as const;
  add({ ...long, type: 'invoke' }, 0);
  const lanes = Array.from({ length: 5 }, () => ({ key: 0, left: [] as KeyEvent[] }));
  for (let key = 1; generated.length < events;) {
    const lane = r.pick(lanes);
    const event = lane.left.shift();
    if (event !== undefined) add(event, lane.key);
    else {
      lane.key = key++;
      lane.left = keyEvents(r, sound || lane.key % 100 !== 0);
    }
  }
  for (const { key, left } of lanes) for (const event of left) add(event, key);
  add({ ...long, type: 'ok' }, 0);
  return generated;
}

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hermes-parts-'));
});
afterAll(() => rm(dir, { recursive: true }));

test.each([
  ['jsonl', true],
  ['jsonl', false],
  ['edn', true],
] as const)('%s, sound: %s', async (format, sound) => {
  const events = shortLivedKeys(random(`parts/${format}/${sound}`), 60_000, sound);
  const path = join(dir, `${sound}.${format}`);
  const header = { hermes: 1, initial: 0, model: 'cas-register' } as const;
  await writeFile(path, [...serializeHistory({ header, events, nemesis: [] }, format)].join(''));
  const job: CheckJob = { path, request: { initial: 0 }, model: 'cas-register' };
  const registers = new RegisterCheck(job, () => {}, undefined);
  const parts: number[] = [];
  const rest = await readColumnar(path, {
    parts: {
      supports: registers.supports,
      capacity: 4000,
      take: async (part) => {
        parts.push(part.n);
        return registers.take(part);
      },
    },
  });
  const inPartsResult = rest && (await registers.finish(rest));
  const whole = await checkJob(job);
  expect(parts.length).toBeGreaterThan(2);
  expect(Math.max(...parts)).toBeLessThan(events.length / 3);
  const { valid, keys, operations } = whole.verdict;
  expect(valid).toBe(sound);
  expect(inPartsResult?.verdict).toMatchObject({ valid, keys, operations });
  const wrong = ({ verdict }: typeof whole): unknown =>
    verdict.valid === false && new Set(verdict.anomalies.map(({ key }) => key));
  expect(inPartsResult && wrong(inPartsResult)).toEqual(wrong(whole));
});

/** Checks a table of events in parts. */
async function inParts(name: string, rows: readonly string[]): Promise<CheckResult | undefined> {
  const path = join(dir, name);
  await writeFile(path, ['process,event,op,key,value,index', ...rows].join('\n'));
  const registers = new RegisterCheck({ path, request: {} }, () => {}, undefined);
  const take = registers.take.bind(registers);
  const rest = await readColumnar(path, {
    parts: { supports: registers.supports, capacity: 100_000, take },
  });
  return rest && registers.finish(rest);
}

/**
 * Generates 400 keys with 1,000 operations each. The last operation on each key reads a value that was never written.
 */
function allKeysInvalid(): string[] {
  return Array.from({ length: 400_000 }, (_, i) => {
    const call = `${i < 399_600 ? 'write' : 'read'},${i % 400},${i}`;
    return `0,invoke,${call},\n0,ok,${call},`;
  });
}

test('skips and counts the remaining keys once there are too many anomalies to explain', async () => {
  const { verdict, notes } = (await inParts('wrong.csv', allKeysInvalid())) as CheckResult;
  expect(verdict).toMatchObject({ valid: false, keys: 400, operations: 400_000 });
  expect(verdict.remainder).toMatchObject({ why: expect.stringContaining('skipped') });
  const anomalies = verdict.valid === false ? verdict.anomalies : [];
  expect(anomalies[0]?.why).toMatch(/returned 399600/);
  expect(notes).toContain(
    `skipped ${400 - anomalies.length} keys because too many anomalies had already been found`,
  );
}, 120_000);

test('rejects a history that exceeds the event limit', async () => {
  const rows = [...allKeysInvalid(), `0,invoke,read,1,,${2 ** 31}`];
  await expect(inParts('long.csv', rows)).rejects.toThrow(/above 2,147,483,647/);
});

/** Writes the keys in sequence. Some reads of the early keys have no result, whereas reads of the last keys do. */
function lateResults(): readonly (readonly [f: string, key: string, value: number | ''])[] {
  return Array.from({ length: 20_000 }, (_, i) => {
    // Long key names make the file span several blocks.
    const key = `key-${i}`.padEnd(200, '-');
    const read = i % 1000 === 0 || i > 15_000;
    return [
      ['write', key, i + 1] as const,
      ...(read ? [['read', key, i > 15_000 ? i + 1 : ''] as const] : []),
    ];
  }).flat();
}

const TABLES = {
  operations: () => [
    'client,op,key,value,start,end',
    ...lateResults().map(([f, key, value], i) => `0,${f},${key},${value},${2 * i},${2 * i + 1}`),
  ],
  events: () => [
    'process,event,op,key,value',
    ...lateResults().flatMap(([f, key, value]) => [
      `0,invoke,${f},${key},${f === 'read' ? '' : value}`,
      `0,ok,${f},${key},${value}`,
    ]),
  ],
} as const;

test.each(['operations', 'events'] as const)(
  'interprets reads without a result consistently across all parts of a table of %s',
  async (rows) => {
    const path = join(dir, `${rows}.csv`);
    await writeFile(path, TABLES[rows]().join('\n'));
    const job: CheckJob = { path, request: {} };
    const registers = new RegisterCheck(job, () => {}, undefined);
    const output: string[] = [];
    const rest = await readColumnar(path, {
      rows: 500,
      parts: {
        supports: registers.supports,
        capacity: 2000,
        take: async (part) => {
          output.push(part.nilRead);
          return registers.take(part);
        },
      },
    });
    const inPartsResult = rest && (await registers.finish(rest));
    const wrong = (checked: typeof inPartsResult): unknown =>
      checked?.verdict.valid === false && checked.verdict.anomalies.length;
    expect(output.length).toBeGreaterThan(1);
    expect(new Set(output)).toEqual(new Set(['unset']));
    expect(wrong(inPartsResult)).toBe(16);
    expect(wrong(await checkJob(job))).toBe(16);
  },
);
