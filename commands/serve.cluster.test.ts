/** Runs `hermes serve` as a process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const store = testDirectory();

test('serves at the printed URL and exits on Ctrl-C while a browser is connected', async () => {
  const argv = ['bin/dev.js', 'serve', '--port', '0', '--json', '--store', store];
  const child = spawn(process.execPath, argv, { cwd: root });
  let output = '';
  for await (const chunk of child.stdout) {
    output += String(chunk);
    if (output.includes('}')) break;
  }
  const { url } = JSON.parse(output) as { url: string };
  // The connection stays open.
  expect(await (await fetch(url)).text()).toContain(`There are no runs in ${store} yet`);
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([null, 'SIGINT']);
});
