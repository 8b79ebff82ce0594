/** Tests that piped input is copied to a file, which is removed when the process exits. */
import { execFileSync, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { locate } from './store.ts';

const HISTORY = '{"hermes":1}\n{"process":0,"type":"invoke","f":"read"}\n';

test.skipIf(process.platform === 'win32')('piped input is copied to a file', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'hermes-spool-'));
  const pipe = join(dir, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const [found] = await Promise.all([locate(pipe, dir), writeFile(pipe, HISTORY)]);
  expect(found.pipe).toBe(pipe);
  expect(await readFile(found.history, 'utf8')).toBe(HISTORY);
  await rm(dir, { recursive: true });
});

test.skipIf(process.platform === 'win32')(
  'the file is removed when the process exits',
  async () => {
    const module = new URL('store.ts', import.meta.url).href;
    const script = `import { locate } from ${JSON.stringify(module)};
    console.log((await locate('-', '.')).history); setInterval(() => {}, 1000);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
    child.stdin.end(HISTORY);
    const path = await new Promise<string>((resolve) =>
      child.stdout.once('data', (text: Buffer) => resolve(text.toString().trim())),
    );
    expect(await readFile(path, 'utf8')).toBe(HISTORY);
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGTERM');
    expect(await ended).toBe(143);
    expect(existsSync(path)).toBe(false);
  },
);

test.skipIf(process.platform !== 'linux')(
  'a file redirected to standard input is detected and copied',
  async () => {
    const dir = await mkdtemp(join(tmpdir(), 'hermes-spool-'));
    const file = join(dir, 'mine.jsonl');
    await writeFile(file, HISTORY);
    const module = (name: string): string =>
      JSON.stringify(new URL(`${name}.ts`, import.meta.url).href);
    const script = `const { isUnreadFileOnStdin } = await import(${module('spool')});
    const { locate } = await import(${module('store')});
    const fresh = isUnreadFileOnStdin();
    const elsewhere = isUnreadFileOnStdin('/no/such/fdinfo');
    const { history, pipe } = await locate('-', '.');
    console.log(JSON.stringify([fresh, elsewhere, isUnreadFileOnStdin(), pipe, history.startsWith('/dev')]));`;
    const stdin = openSync(file, 'r');
    const output = execFileSync(process.execPath, ['--input-type=module', '-e', script], {
      stdio: [stdin, 'pipe', 'inherit'],
      encoding: 'utf8',
    });
    closeSync(stdin);
    // A partially read file belongs to another reader, such as a shell loop.
    expect(JSON.parse(output)).toEqual([true, true, false, '/dev/stdin', false]);
    await rm(dir, { recursive: true });
  },
);
