/** Tests that a verdict survives failures in reporting. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { fuzzRun } from './fuzz-run.ts';
import type { FuzzRunOptions } from './fuzz-types.ts';
import { prepareTest } from '../extensions/extensions.ts';

const store = testDirectory();

const setup = await prepareTest({
  runtime: 'sim',
  bugs: ['read-while-invalid'],
  ops: 200,
  nodes: 3,
});

async function run(more: Partial<FuzzRunOptions>, onChecking?: (dir: string) => void) {
  let dir = '';
  const options: FuzzRunOptions = {
    store,
    keep: 'never',
    allowMissingFaults: true,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: new AbortController().signal,
    abort: new AbortController().signal,
    ...more,
  };
  return fuzzRun(setup, 1, options, {
    onPlan: (_, directory) => void (dir = directory.dir),
    onChecking: () => onChecking?.(dir),
  });
}

describe('the verdict is kept', () => {
  test('when the chart throws and the report cannot be written', async () => {
    const { verdict, results } = await run({
      draw: () => {
        throw new Error('no ink');
      },
      page: ({ results: { files } }) => {
        rmSync(files['dir'] ?? '', { recursive: true });
        return 'a page';
      },
    });
    expect(verdict.valid).toBe(false);
    expect(results.notes.join('\n')).toMatch(/throughput\.svg: no ink\n.*report\.html cannot be/);
    expect(results.files).not.toHaveProperty('throughput');
    expect(results.files).not.toHaveProperty('report');
    expect(results.files).not.toHaveProperty('results');
  });

  test('when the run directory is removed before the check', async () => {
    const whole = await run({});
    expect(existsSync(whole.directory.results)).toBe(true);
    const gone = await run({}, (dir) => rmSync(dir, { recursive: true }));
    expect(gone.verdict).toMatchObject({ valid: false, operations: whole.verdict.operations });
    expect(gone.results.anomalies).toEqual(whole.results.anomalies);
    expect(gone.results.notes.join()).toMatch(/history\.jsonl/);
  });

  test('and the files that were written are listed', async () => {
    const { results } = await run({ draw: () => '<svg/>', page: () => 'a page' });
    expect(readFileSync(results.files['report'] ?? '', 'utf8')).toBe('a page');
    expect(readFileSync(results.files['throughput'] ?? '', 'utf8')).toBe('<svg/>');
    expect(results.notes.join()).not.toMatch(/written|cannot/);
  });
});
