/** Explaining anomalies from the invalid keys alone must give the same text as checking the whole history. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { randomEvents, registerFamily } from '../random-history.case.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { serializeHistory } from '../../history/formats/write-history.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';

const dir = mkdtempSync(join(tmpdir(), 'hermes-explain-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Generates a history in which the operations on different keys are interleaved. */
function generateEvents(seed: string, keys: number): HistoryEvent[] {
  const r = random(seed);
  const waiting = Array.from({ length: keys }, (_, key) =>
    randomEvents(r, registerFamily(key % 2 === 0 ? 0 : 3)).map((event) => ({
      ...event,
      key,
      process: (event.process as number) + 100 * key,
    })),
  );
  const events: HistoryEvent[] = [];
  for (;;) {
    const some = waiting.filter((each) => each.length > 0);
    if (some.length === 0) return events;
    const event = r.pick(some).shift() as HistoryEvent;
    events.push({ ...event, index: events.length, time: 1000 * events.length });
  }
}

test.each(['jsonl', 'edn'] as const)('%s', async (format) => {
  const seen = { invalid: 0, several: 0, packed: 0 };
  for (let i = 0; i < 150; i++) {
    const header = { hermes: 1 as const, initial: null, model: 'cas-register' };
    const history = { header, events: generateEvents(`explain/${i}`, 1 + (i % 4)), nemesis: [] };
    const path = join(dir, `history.${format}`);
    writeFileSync(path, [...serializeHistory(history, format)].join(''));
    const job = { path, request: {} };
    const fast = await checkJob(job);
    const slow = await checkEvents(job, () => {});
    if (slow.verdict.valid !== false || fast.verdict.valid !== false) {
      expect(fast.verdict.valid).toBe(slow.verdict.valid);
      continue;
    }
    seen.invalid++;
    if (fast.verdict.workers !== undefined) seen.packed++;
    if (slow.verdict.anomalies.length > 1) seen.several++;
    expect(fast.verdict.anomalies).toEqual(slow.verdict.anomalies);
    expect(fast.shown.events).toEqual(slow.shown.events);
    expect(fast.verdict).toMatchObject({
      operations: slow.verdict.operations,
      keys: slow.verdict.keys,
      checker: slow.verdict.checker,
    });
  }
  expect(seen.invalid).toBeGreaterThan(50);
  expect(seen.packed).toBeGreaterThan(20);
  expect(seen.several).toBeGreaterThan(10);
});

test('attributes a value to the failed write that must have produced it', async () => {
  const path = join(dir, 'failed.edn');
  const lines = ['0 :invoke 8', '0 :fail 8', '1 :invoke nil', '1 :ok 8'].map((line, i) => {
    const [process, type, value] = line.split(' ');
    return `{:process ${process}, :type ${type}, :f ${i < 2 ? ':write' : ':read'}, :value ${value}}`;
  });
  writeFileSync(path, lines.join('\n'));
  const { verdict } = await checkJob({ path, request: {} });
  expect(verdict.valid === false && verdict.anomalies[0]?.why).toContain(
    'returned 8, but write 8 by process 0 failed',
  );
});
