/** A check that is terminated must still return an unknown verdict that says where the search got stuck. */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { writeHistory } from '../../../bench/check-histories.ts';
import { random } from '../../base/random.ts';
import type { CheckResult } from './check-types.ts';
import { FileChecker, checkFile } from './check-in-worker.ts';

const dir = mkdtempSync(join(tmpdir(), 'hermes-limits-'));
/** A history with 100 busy clients and few distinct values, which no search can finish. */
const wide = join(dir, 'wide.jsonl');
const small = join(dir, 'small.jsonl');

beforeAll(() => {
  const shape = { operations: 4000, clients: 100, values: 40, lostPermille: 20, keys: 1 };
  writeHistory(wide, shape);
  writeHistory(small, { ...shape, operations: 3000, clients: 5, values: 0 });
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Generates a queue history with 30 clients and few distinct elements, so dequeues cannot be matched to enqueues. */
function queueLines(events: number): string {
  const r = random('queue');
  const open = new Map<number, { readonly f: string; readonly value: number | null }>();
  const held: number[] = [];
  const lines = ['{"hermes":1,"model":"queue"}'];
  for (let index = 0; index < events; index++) {
    const process = r.below(30);
    const op = open.get(process);
    const began = r.chance(1, 2)
      ? { f: 'enqueue', value: r.below(3) }
      : { f: 'dequeue', value: null };
    const event = { index, process, time: index };
    if (op === undefined) {
      open.set(process, began);
      lines.push(JSON.stringify({ ...event, type: 'invoke', ...began }));
      continue;
    }
    open.delete(process);
    if (op.value !== null) held.push(op.value);
    const value = op.value ?? held.shift();
    const end = value === undefined ? { type: 'fail', value: null } : { type: 'ok', value };
    lines.push(JSON.stringify({ ...event, f: op.f, ...end }));
  }
  return `${lines.join('\n')}\n`;
}

const endless = { limits: { steps: Number.MAX_SAFE_INTEGER, bytes: Number.MAX_SAFE_INTEGER } };

test(
  'leaves no threads running after checking a history in parts (nightly)',
  { timeout: 180_000 },
  async () => {
    const path = join(dir, 'parts.jsonl');
    writeHistory(path, { operations: 560_000, clients: 5, values: 3, lostPermille: 0, keys: 5e6 });
    const threads: Worker[] = [];
    const note = (thread: Worker): number => threads.push(thread);
    process.on('worker', note);
    const { verdict } = await checkFile(
      { path, request: { algorithm: 'frontier' } },
      { timeLimitS: undefined, memoryMb: undefined, workers: 2 },
    ).finally(() => process.off('worker', note));
    expect(verdict).toMatchObject({ valid: true, operations: 560_000 });
    expect(threads.length).toBeGreaterThan(2);
    await expect.poll(() => threads.filter(({ threadId }) => threadId !== -1).length).toBe(0);
  },
);

test('reports a corrupt line even if memory runs out before reaching it (nightly)', async () => {
  const path = join(dir, 'damaged.jsonl');
  writeHistory(path, { operations: 400_000, clients: 5, values: 0, lostPermille: 0, keys: 1 });
  appendFileSync(path, '{"process":\n');
  const { verdict } = await checkFile({ path, request: {} }, { timeLimitS: 60, memoryMb: 48 });
  expect(verdict).toMatchObject({
    reason: 'memory',
    why: expect.stringContaining('Line 800002 is corrupt'),
  });
});

/** Runs an endless check whose time limit of 8 s expires as soon as the search has reported its position. */
async function checkUntilTimeout(path: string): Promise<CheckResult> {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  return checkFile(
    { path, request: endless },
    {
      timeLimitS: 8,
      memoryMb: undefined,
      onProgress: ({ event }) => {
        if (event !== undefined) vi.advanceTimersByTime(8000);
      },
    },
  ).finally(() => vi.useRealTimers());
}

describe('a history with too much concurrency', () => {
  test('stops at the time limit and reports the operation where the search got stuck', async () => {
    const { verdict } = await checkUntilTimeout(wide);
    expect(verdict).toMatchObject({
      valid: 'unknown',
      reason: 'time',
      why: expect.stringMatching(/limit of 8 s\. On key 0, .* event \d+, with \d+ concurrent/),
      detail: { key: 0, event: expect.any(Number), width: expect.any(Number) },
    });
  });

  test('stops at the time limit for a history without keys', async () => {
    const path = join(dir, 'queue.jsonl');
    writeFileSync(path, queueLines(20_000));
    const { verdict } = await checkUntilTimeout(path);
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'time' });
    if (verdict.valid !== 'unknown') return;
    expect(verdict.why).toMatch(/ The search was stuck at event \d+, with \d+ /);
  });

  test('stops at the step or memory limit and reports the operation', async () => {
    for (const [reason, limits] of [
      ['budget', { steps: 50_000 }],
      ['memory', { ...endless.limits, bytes: 1 << 18 }],
    ] as const) {
      const { verdict } = await checkFile(
        { path: wide, request: { limits, algorithm: 'frontier' } },
        { timeLimitS: 60, memoryMb: undefined },
      );
      expect(verdict).toMatchObject({
        valid: 'unknown',
        reason,
        detail: { key: 0, event: expect.any(Number), width: expect.any(Number) },
      });
    }
  });

  test('survives heap exhaustion and checks the next history', async () => {
    const checker = new FileChecker({ timeLimitS: 60, memoryMb: 24 });
    const request = { ...endless, algorithm: 'wgl' as const };
    const { verdict } = await checker.check({ path: wide, request });
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'memory' });
    expect((await checker.check({ path: small, request: {} })).verdict.valid).toBe(true);
    await checker.close();
  });
});
