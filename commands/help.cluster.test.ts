/** Tests the help of the build, which reads the commands from the manifest and the workloads from `dist`. */
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';

async function hermes(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await start(args, {}, 'bin/run.js').ended;
  expect(code, stderr).toBe(0);
  return stdout;
}

test('-h shows the main flags, and --help-all the others too', async () => {
  const short = await hermes('fuzz', '-h');
  expect(short).toContain('--nemesis');
  expect(short).not.toContain('--selector');
  expect(await hermes('fuzz', '--help-all')).toContain('--selector');
});

test('a topic lists its registry and its flags', async () => {
  const text = await hermes('help', 'workloads');
  expect(text).toMatch(/^ {2}bank +transfers between accounts/m);
  expect(text).toContain('--ops-per-key');
});
