import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { checkJob } from './check-job.ts';

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hermes-check-job-'));
});
afterAll(() => rm(dir, { recursive: true }));

/** Returns the verdict for a file with these contents, or the error. */
async function checked(bytes: Buffer | string, request = {}) {
  const path = join(dir, 'history');
  await writeFile(path, bytes);
  return checkJob({ path, request }).catch((error: unknown) => {
    if (error instanceof UserError) return error;
    throw error;
  });
}

describe('input that is not a history', () => {
  const PREFIXES = [
    '',
    '{"hermes":1}\n',
    '{"process":0,"type":"invoke","f":"read"}\n',
    '[{:process 0, :type :invoke, :f :txn, :value [[:r 1 nil]]}\n',
    '[{"process":0,',
    'client,op,event\n',
    'INFO  jepsen.util - 3\t:invoke\t:read\tnil\n',
    '\u001f\u008b\u0008',
  ];
  test('is rejected with its file and line or reported as unknown, but is never valid', async () => {
    let rejected = 0;
    for (let i = 0; i < 400; i++) {
      const r = random(`garbage/${i}`);
      const noise = Buffer.from(Array.from({ length: r.below(200) }, () => r.below(256)));
      const bytes = Buffer.concat([Buffer.from(r.pick(PREFIXES), 'latin1'), noise]);
      const result = await checked(r.chance(1, 8) ? gzipSync(bytes) : bytes);
      if (result instanceof UserError) {
        rejected++;
        expect(result.message).toMatch(
          /^history, line \d+: |is a binary file|cannot be read|transactions|model/,
        );
      } else expect(result.verdict.valid).not.toBe(true);
    }
    expect(rejected).toBeGreaterThan(200);
  });
});

describe('a history that is too large to load as objects', () => {
  const OPERATIONS = 110_000;
  /** Generates alternating writes and reads by one client. If `stale` is set, the last read is stale. */
  const text = (stale: boolean): string => {
    const lines = ['{"hermes":1,"model":"register"}'];
    for (let i = 0; i < OPERATIONS; i++) {
      const last = i === OPERATIONS - 1;
      const write = i % 2 === 0;
      const value = write ? i : stale && last ? i - 41 : i - 1;
      const f = write ? 'write' : 'read';
      const key = 7;
      lines.push(
        JSON.stringify({ process: 0, type: 'invoke', f, key, value: write ? value : null }),
      );
      lines.push(JSON.stringify({ process: 0, type: 'ok', f, key, value }));
    }
    return `${lines.join('\n')}\n`;
  };

  test('is explained by rereading only the relevant operations', async () => {
    const result = await checked(text(true));
    if (result instanceof UserError || result.verdict.valid !== false)
      throw new Error('not invalid');
    const { verdict, shown } = result;
    expect(verdict.operations).toBe(OPERATIONS);
    const [anomaly] = verdict.anomalies;
    expect(anomaly).toMatchObject({ type: 'nonlinearizable', key: 7 });
    expect(anomaly?.detail).toMatchObject({ confirmed: true, of: OPERATIONS });
    expect(shown.events.length).toBeLessThan(10);
    expect(shown.events.at(-1)).toMatchObject({ f: 'read', type: 'ok', value: OPERATIONS - 42 });
  });

  test('passes without being reread', async () => {
    const result = await checked(text(false));
    expect(result).toMatchObject({ verdict: { valid: true, operations: OPERATIONS, keys: 1 } });
  });
});

test('checks transactions in columnar form and reports anomalies with their events', async () => {
  const lines = [
    { process: 0, type: 'invoke', f: 'txn', value: [['append', 1, 1]] },
    { process: 1, type: 'invoke', f: 'txn', value: [['r', 1, null]] },
    { process: 0, type: 'fail', f: 'txn', value: [['append', 1, 1]] },
    { process: 1, type: 'ok', f: 'txn', value: [['r', 1, [1]]] },
  ];
  const result = await checked(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  if (result instanceof UserError || result.verdict.valid !== false) throw new Error('not invalid');
  expect(result.verdict.anomalies.map(({ type }) => type)).toContain('G1a');
  expect(result.shown.events).toHaveLength(4);
  expect(result.notes).toContain('model: list-append (inferred from the operations)');
});

test.each([
  ['write', {}, undefined],
  ['write', { verify: true }, '--verify was given'],
  ['write', { checkers: ['linearizable', 'stats'] }, 'additional checkers were requested'],
  ['add', {}, 'not all operations are register operations'],
])('names the reason for leaving the fast path: %s with %j', async (f, request, reason) => {
  const lines = [
    { hermes: 1, initial: 0 },
    { process: 0, type: 'invoke', f, key: 1, value: 1 },
    { process: 0, type: 'ok', f, key: 1, value: 1 },
    { process: 0, type: 'invoke', f: 'read', key: 1, value: null },
    { process: 0, type: 'ok', f: 'read', key: 1, value: 1 },
  ];
  const result = await checked(lines.map((line) => `${JSON.stringify(line)}\n`).join(''), request);
  if (result instanceof UserError) throw result;
  expect([result.verdict.valid, result.declined]).toEqual([true, reason]);
});
