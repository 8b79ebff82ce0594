/**
 * Multiple threads must give the same verdict as one, and a crashed thread may only affect the key that it was
 * checking.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Shape, writeHistory } from '../../../bench/check-histories.ts';
import { type Random, random } from '../../base/random.ts';
import { callsByKey } from '../pair-calls.ts';
import { checkColumnar, prepareColumnarCheck } from '../check-columnar.ts';
import { isInapplicable, registerColumns } from '../columns.ts';
import { randomEvents, registerFamily } from '../random-history.case.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { textToColumns } from '../../history/columnar-text.case.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import { checkFile } from './check-in-worker.ts';
import { KeyHelpers } from './key-helpers.ts';
import { checkSharedKey } from './check-shared-key.ts';
import {
  type KeyQueue,
  publishPosition,
  readPosition,
  readProgress,
  takeBatch,
} from './key-queue.ts';
import { type Helpers, type HelperMessage, checkKeysInParallel } from './parallel-keys.ts';

/** Generates a history whose keys are used sequentially. Unless `sound` is set, the last ones may be invalid. */
function columnarHistory(seed: string, keys: number, sound = true): ColumnarHistory {
  const r = random(seed);
  const events: HistoryEvent[] = [];
  for (let key = 0; key < keys; key++)
    for (const event of keyEvents(r, sound || key < keys - 1))
      events.push({
        ...event,
        key,
        process: (event.process as number) + 100 * key,
        index: events.length,
        time: events.length,
      });
  const lines = [{ hermes: 1, initial: null }, ...events].map((line) => JSON.stringify(line));
  const history = textToColumns(`${lines.join('\n')}\n`);
  if (history === undefined) throw new Error('the columnar reader declined');
  return history;
}

/** Throws if the columnar check declines, because a test would then compare two missing verdicts. */
function prepareCheck(
  history: ColumnarHistory,
): NonNullable<ReturnType<typeof prepareColumnarCheck>> {
  const check = prepareColumnarCheck(history, {});
  if (check === undefined) throw new Error('the columnar check declined');
  return check;
}

/** Generates operations that the columnar format supports. */
function keyEvents(r: Random, sound: boolean): HistoryEvent[] {
  for (;;) {
    const events = randomEvents(r, registerFamily(3), { operationsMax: 12, sound });
    const [key] = callsByKey(events);
    if (key !== undefined && !isInapplicable(registerColumns(key.calls, null))) return events;
  }
}

/** Simulates helpers in the current thread. They take batches in turn with the requesting thread. */
function inlineHelpers(
  count: number,
  spoil?: (share: KeyQueue, thread: number) => HelperMessage,
): Helpers {
  return {
    count,
    start(share, threads, onNews) {
      for (let thread = 1; thread <= threads; thread++)
        setImmediate(() => {
          const failing = spoil?.(share, thread);
          const tasks = failing === undefined ? takeBatch(share) : [];
          const outcomes = tasks.map((task) => ({
            task,
            outcome: checkSharedKey(share, task, thread),
          }));
          onNews({ type: 'outcomes', outcomes });
          onNews(failing ?? { type: 'idle', thread });
        });
    },
  };
}

test('gives the same verdict and explanation with several threads as with one', async () => {
  const seen = { valid: 0, invalid: 0, shared: 0 };
  for (let i = 0; i < 300; i++) {
    const history = columnarHistory(`team/${i}`, 2 + (i % 7), i % 2 === 0);
    const alone = checkColumnar(history, {});
    const check = prepareCheck(history);
    // The loop is sequential because one history's searches must finish before the next history starts.
    const threads = await checkKeysInParallel(check, inlineHelpers(3), 0);
    expect(check.verdict()).toEqual(alone);
    if (threads > 1) seen.shared++;
    if (alone?.valid === true) seen.valid++;
    if (alone?.valid === false) seen.invalid++;
  }
  expect(seen.shared).toBeGreaterThan(150);
  expect(seen.valid).toBeGreaterThan(20);
  expect(seen.invalid).toBeGreaterThan(20);
});

describe('a crashed helper thread', () => {
  const lost = (thread: number): HelperMessage => ({
    type: 'lost',
    thread,
    reason: 'memory',
    why: 'the search ran out of memory.',
  });

  test('has no effect if it had not started a key', async () => {
    for (let i = 0; i < 40; i++) {
      const history = columnarHistory(`lost/${i}`, 6);
      const check = prepareCheck(history);
      const helpers = inlineHelpers(2, (_, thread) => lost(thread));
      await checkKeysInParallel(check, helpers, 0);
      expect(check.verdict()).toEqual(checkColumnar(history, {}));
    }
  });

  test('leaves its current key unknown and reports its position', async () => {
    let unknown = 0;
    for (let i = 0; i < 200; i++) {
      const history = columnarHistory(`midst/${i}`, 6);
      const check = prepareCheck(history);
      const names: unknown[] = [];
      const helpers = inlineHelpers(1, (share, thread) => {
        const [task] = takeBatch(share);
        if (task === undefined) return { type: 'idle', thread };
        const row = share.row[task === 0 ? 0 : (share.ends[task - 1] as number)] as number;
        publishPosition(share, thread, task, { at: row, width: 7 });
        expect(readPosition(share, thread)).toEqual({ task, reached: { at: row, width: 7 } });
        expect(readProgress(share)).toMatchObject({ key: share.keys[task], width: 7 });
        names.push(share.keys[task], check.event[row]);
        return lost(thread);
      });
      await checkKeysInParallel(check, helpers, 0);
      const verdict = check.verdict();
      if (verdict?.valid !== 'unknown') continue;
      unknown++;
      const [key, event] = names;
      expect(verdict).toMatchObject({
        reason: 'memory',
        why: `Key ${key}: the search ran out of memory.`,
        detail: { key, event, width: 7, decided: verdict.keys - 1 },
      });
    }
    expect(unknown).toBeGreaterThan(0);
  });
});

describe('real worker threads', () => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-team-'));
  const file = (name: string): string => join(dir, `${name}.jsonl`);
  const shape: Shape = { operations: 18_000, clients: 160, values: 5, lostPermille: 0, keys: 8 };

  beforeAll(() => {
    writeHistory(file('valid'), shape);
    const text = readFileSync(file('valid'), 'utf8');
    // Replace the result of the last read with a value that was never written.
    const at = text.lastIndexOf('"type":"ok","f":"read"');
    const end = text.indexOf('\n', at);
    const line = text.slice(at, end).replace(/"value":\d+/, '"value":77');
    writeFileSync(file('invalid'), text.slice(0, at) + line + text.slice(end));
    writeHistory(file('wide'), { ...shape, operations: 8000, clients: 400, values: 40, keys: 4 });
  }, 90_000);
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  const checked = (name: string, workers: number, more = {}) =>
    checkFile(
      { path: file(name), request: { limits: { steps: 3_000_000 }, ...more } },
      { timeLimitS: 25, memoryMb: 1024, workers },
    );

  test.each(['valid', 'invalid'])(
    'check a history that is %s with the same result as one thread',
    async (name) => {
      const one = await checked(name, 1);
      const three = await checked(name, 3);
      expect(one.verdict).toMatchObject({ valid: name === 'valid', keys: 8, workers: 1 });
      expect(three.verdict.workers).toBe(3);
      const plain = { workers: 0, checkMs: 0 };
      expect({ ...three, verdict: { ...three.verdict, ...plain } }).toEqual({
        ...one,
        verdict: { ...one.verdict, ...plain },
      });
    },
    90_000,
  );

  test('are terminated with the check, which reports their progress', async () => {
    const limits = { steps: Number.MAX_SAFE_INTEGER, bytes: Number.MAX_SAFE_INTEGER };
    const { verdict } = await checkFile(
      { path: file('wide'), request: { limits } },
      { timeLimitS: 4, memoryMb: undefined, workers: 2 },
    );
    expect(verdict).toMatchObject({
      valid: 'unknown',
      reason: 'time',
      workers: 2,
      detail: { key: expect.any(Number), event: expect.any(Number), width: expect.any(Number) },
    });
  });

  test('preserve an invalid verdict and their progress when terminated', async () => {
    // Add one clearly invalid key to the keys whose search never finishes.
    const wrong = ['invoke', 'ok'].map((type, i) =>
      JSON.stringify({ process: 9999, type, f: 'read', key: 'x', value: i === 0 ? null : 77 }),
    );
    const text = readFileSync(file('wide'), 'utf8').replaceAll(/"(index|time)":\d+,?/g, '');
    const [header, ...events] = text.replaceAll(/,}/g, '}').split('\n');
    writeFileSync(file('both'), [header, ...wrong, ...events].join('\n'));
    const limits = { steps: Number.MAX_SAFE_INTEGER, bytes: Number.MAX_SAFE_INTEGER };
    const { verdict, notes } = await checkFile(
      { path: file('both'), request: { limits } },
      { timeLimitS: 4, memoryMb: undefined, workers: 2 },
    );
    expect(verdict).toMatchObject({ valid: false, anomalies: [{ key: 'x', operations: [0] }] });
    expect(notes.join('\n')).toMatch(/limit of 4 s\. On key \d/);
  });

  test('lose only their current key when they crash, and the others finish the rest', async () => {
    const history = columnarHistory('breaks', 6);
    const check = prepareColumnarCheck(history, { algorithm: 'frontier' });
    if (check === undefined) throw new Error('not for columns');
    const messages: HelperMessage[] = [];
    let helpers: KeyHelpers | undefined;
    const start: Helpers['start'] = (share, count, onNews) => {
      // Give the helper malformed data so that it crashes.
      const broken = { ...share, f: null } as unknown as KeyQueue;
      const onMessage = (each: HelperMessage): void => {
        messages.push(each);
        onNews(each);
      };
      helpers = new KeyHelpers({ share: broken, count }, undefined, onMessage);
      // Delay the requesting thread so that work remains for the helper.
      for (let i = 0; i < 1000 && share.positions[3] === 0; i++)
        Atomics.wait(share.positions, 3, 0, 10);
    };
    await checkKeysInParallel(check, { count: 1, start }, 0);
    await helpers?.end();
    expect(messages).toEqual([
      { type: 'lost', thread: 1, reason: 'crashed-check', why: expect.any(String) },
    ]);
    expect(check.verdict()).toMatchObject({
      valid: 'unknown',
      reason: 'crashed-check',
      why: expect.stringMatching(/^Key \d: the search thread crashed: /),
      detail: { decided: 5 },
    });
  });
});
