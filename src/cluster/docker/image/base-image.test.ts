import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Engine } from '../engine.ts';
import { baseTag, ensureBase, ensureDebianBase, importFiles, localBaseTag } from './base-image.ts';
import { NODE_IMAGE } from './dockerfile.ts';
import { pullImage } from './download.ts';
import { skeleton } from './machine-root.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-base-'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.useRealTimers();
  rmSync(directory, { recursive: true });
});

/**
 * Fakes a client whose selected builder uses the docker-container driver. Images built by it do not appear in the
 * engine, which has the official image.
 */
function engineWithForeignBuilder(flags: readonly string[]): Engine {
  const images = join(directory, 'images');
  writeFileSync(images, `${NODE_IMAGE}\n`);
  const script = `#!/bin/sh
shift ${flags.length}
case "$1" in
  image) for name; do :; done; grep -qxF "$name" ${images} || { echo "No such image: $name" >&2; exit 1; } ;;
  version) echo linux/amd64 ;;
  build) cat > /dev/null
    while [ "$1" != --tag ]; do shift; done
    [ "\${BUILDX_BUILDER:-foreign}" != foreign ] && echo "$2" >> ${images}
    echo "$BUILDX_BUILDER" > ${directory}/builder ;;
  *) echo "not expected: $*" >&2; exit 1 ;;
esac
`;
  writeFileSync(join(directory, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
  return new Engine({ flags, url: 'x' });
}

test.each([
  [['--host', 'x'], 'default'],
  [['--context', 'far'], 'far'],
])("builds the base image with the engine's own builder (%j)", async (flags, builder) => {
  vi.stubEnv('BUILDX_BUILDER', 'foreign');
  const engine = engineWithForeignBuilder(flags);
  expect(await ensureBase(engine, () => {})).toBe(baseTag());
  expect(readFileSync(join(directory, 'builder'), 'utf8').trim()).toBe(builder);
});

test.each([
  [0, ['import', 'run', 'tag', 'image']],
  [127, ['import', 'run', 'image']],
])('tags an imported image only if its program runs (exit code %i)', async (code, commands) => {
  const log = join(directory, 'log');
  const script = `#!/bin/sh
echo "$*" >> ${log}
case "$1" in
  import) cat > /dev/null ;;
  run) echo 'libnode.so is missing' >&2; exit ${code} ;;
esac
`;
  writeFileSync(join(directory, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
  const imageTest = { command: ['node'] as const, isFailure: () => true, fix: '' };
  const outcome = await importFiles(
    new Engine({ flags: [], url: 'x' }),
    'a:1',
    skeleton(),
    [],
    imageTest,
  ).then(
    () => 'imported',
    (error: Error) => error.message,
  );
  expect(outcome).toMatch(code === 0 ? 'imported' : /^node cannot run .*libnode.so is missing/);
  const calls = readFileSync(log, 'utf8').trimEnd().split('\n');
  expect(calls.map((call) => call.split(' ')[0])).toEqual(commands);
  expect(calls.at(-1)).toBe('image rm a:1-untested');
});

/** Fakes an engine of another platform that has these images, and runs `commands` for a pull or a build. */
function engineWith(images: readonly string[], commands: string): Engine {
  const script = `#!/bin/sh
echo "$*" >> ${directory}/log
case "$1" in
  version) echo linux/s390x ;;
  image) case " ${images.join(' ')} " in *" $5 "*) ;; *) echo 'No such image' >&2; exit 1 ;; esac ;;
  ${commands}
esac
`;
  writeFileSync(join(directory, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
  return new Engine({ flags: [], url: 'x' });
}

const POLL = { timeout: 30_000, interval: 10 };

test.each([
  ['Using default tag: latest', 'docker pull a: the registry did not respond within 60 s'],
  ['latest: Pulling from library/a', 'pulled'],
])('reports the progress of a pull that prints only "%s"', async (line, outcome) => {
  const engine = new Engine({ flags: [], url: 'x' });
  const response = Promise.withResolvers<string>();
  vi.spyOn(engine, 'call').mockImplementation((_args, options) => {
    options?.onOutput?.(`${line}\n`);
    options?.signal?.addEventListener('abort', () => response.reject(new Error('killed')));
    return response.promise;
  });
  vi.useFakeTimers();
  const steps: string[] = [];
  const pull = pullImage(engine, 'a', (text) => steps.push(text)).then(
    () => 'pulled',
    (error: Error) => error.message,
  );
  await vi.advanceTimersByTimeAsync(59_000);
  expect(steps).toEqual(['image: pulling a', 'image: pulling a (30 s so far)']);
  await vi.advanceTimersByTimeAsync(60_000);
  response.resolve('');
  expect(await pull).toBe(outcome);
  expect(vi.getTimerCount()).toBe(0);
});

test.each([
  { step: 'pull', signal: 'SIGINT', isHandled: true, last: /^pull / },
  { step: 'create', signal: 'SIGTERM', isHandled: false, last: /^rm --force hermes-image-/ },
] as const)(
  'cleans up and builds no fallback after $signal during docker $step',
  async ({ step, signal, isHandled, last }) => {
    const pidFile = join(directory, 'pid');
    engineWith([], `${step}) echo $$ > ${pidFile}; exec sleep 60 ;;`);
    const script = `
      import { Engine } from '${new URL('../engine.ts', import.meta.url)}';
      import { ensureImage } from '${new URL('program-image.ts', import.meta.url)}';
      if (${isHandled}) process.once('${signal}', () => {});
      await ensureImage(new Engine({ flags: [], url: 'x' }), () => {}).catch((error) => {
        process.exitCode = error.message === 'stopped by ${signal}.' ? 3 : 4;
      });`;
    const env = { ...process.env, XDG_CACHE_HOME: directory };
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], { env });
    await expect
      .poll(() => existsSync(pidFile) && readFileSync(pidFile, 'utf8'), POLL)
      .toBeTruthy();
    child.kill(signal);
    expect(await once(child, 'exit')).toEqual(isHandled ? [3, null] : [null, signal]);
    const calls = readFileSync(join(directory, 'log'), 'utf8').trimEnd().split('\n');
    expect(calls.at(-1)).toMatch(last);
    expect(() => process.kill(Number(readFileSync(pidFile, 'utf8')), 0)).toThrow('ESRCH');
    expect(readdirSync(join(directory, 'hermes'))).toEqual([]);
  },
);

test("builds the Debian base for the engine's platform although the fallback exists", async () => {
  const engine = engineWith([localBaseTag()], '');
  expect(await ensureBase(engine, () => {})).toBe(localBaseTag());
  expect(await ensureDebianBase(engine, () => {})).toBe(baseTag());
  expect(readFileSync(join(directory, 'log'), 'utf8')).toMatch(
    /^pull node.*^build [^\n]*--platform linux\/s390x --force-rm/ms,
  );
});

test.each([
  ["pull) echo 'toomanyrequests' >&2; exit 1 ;;", `docker pull ${NODE_IMAGE}: toomanyrequests`],
  [
    "build) printf 'W: Failed to fetch a\\nE: Unable to locate b\\n'; exit 100 ;;",
    'apt-get: W: Failed to fetch a',
  ],
  [
    "build) printf '\\033[91mW\\033[0m: Failed to fetch a\\nE: Unable to locate b\\n'; exit 100 ;;",
    'apt-get: W: Failed to fetch a',
  ],
  [
    "build) printf '#5 0.3 E: Unable to locate b\\n1\\n2\\n3\\n' >&2; exit 1 ;;",
    'apt-get: E: Unable to locate b',
  ],
])('reports the cause if there is no fallback: %s', async (commands, message) => {
  await expect(ensureBase(engineWith([], commands), () => {})).rejects.toMatchObject({ message });
});
