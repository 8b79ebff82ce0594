import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { examine } from './examine.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync('/tmp/hermes-examine-');
  process.env['HERMES_STATE'] = `${directory}/not/there`;
});
afterEach(() => {
  delete process.env['HERMES_STATE'];
  rmSync(directory, { recursive: true });
});

test('reports this machine as ready and leaves nothing behind', async () => {
  const { ready, runtimes, findings } = await examine();
  expect(ready).toBe(true);
  expect(runtimes).toContain('process');
  const names = findings.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  expect(names).toEqual(
    expect.arrayContaining(['system', 'node', 'cores', 'memory', 'disk', 'process', 'pause-kill']),
  );
  expect(existsSync(`${directory}/not`)).toBe(false);
});
