import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { shellQuote } from '../../base/shell-quote.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { findingArguments } from './finding-arguments.ts';

const dir = testDirectory();
afterEach(() => void vi.unstubAllEnvs());

test('keeps a quoted path as one argument', async () => {
  const path = "/home/o'neil/my files/nemesis.js";
  expect(await findingArguments(`--nemesis ${shellQuote(path)}`)).toEqual(['--nemesis', path]);
});

test.each([
  ['3.6.14', '--arg=--experimental-compaction-batch-limit=1'],
  ['3.7.1', '--arg=--compaction-batch-limit=1'],
])('passes etcd %s the flag %s', async (version, flag) => {
  writeFileSync(join(dir, 'etcd'), `#!/bin/sh\necho etcd Version: ${version}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', `${dir}${delimiter}${process.env['PATH']}`);
  const line = '--target etcd --arg=--experimental-compaction-batch-limit=1';
  expect(await findingArguments(line)).toEqual(['--target', 'etcd', flag]);
});
