import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Engine, resolveEngine, engineVersion, isLocalEngine, getStderr } from './engine.ts';
import { removeAll } from './resources.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-engine-'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

/** Installs a fake program that runs the script and shadows any real one in PATH. */
function program(name: string, script: string): void {
  writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
}

function client(script: string): void {
  program('docker', script);
}

test.each([
  ['unix:///var/run/docker.sock', true],
  ['npipe:////./pipe/docker_engine', true],
  ['tcp://127.0.0.1:2375', true],
  ['tcp://localhost:2375', true],
  ['tcp://[::1]:2375', true],
  ['tcp://10.1.2.3:2375', false],
  ['tcp://[fd00::5]:2376', false],
  ['ssh://me@build.example:22', false],
])('detects whether the engine at %s is local: %s', (url, here) => {
  expect(isLocalEngine({ flags: [], url })).toBe(here);
});

test.each([
  ['20.10.24+dfsg1', ['d', 'a n', 's', 't']],
  ['23.0.0', ['d', 's a n t']],
])('the containers of Docker %s are removed in the batches %j', async (version, batches) => {
  const log = join(directory, 'log');
  client(`case "$1 $2" in
    "info --format") echo 'id|kernel|x86_64|host|[]|${version}';;
    "container ls") printf '%s\\n' 's||front,back' 'a||' 'd|n1|none' 'n||none' 't||front';;
    "container rm") shift 4; echo "$*" >>${log};;
  esac`);
  expect(await removeAll(new Engine({ flags: [], url: '' }), 'label')).toEqual([]);
  expect(readFileSync(log, 'utf8').trim().split('\n')).toEqual(batches);
});

describe('engine selection', () => {
  beforeEach(() => {
    vi.stubEnv('DOCKER_HOST', '');
    vi.stubEnv('DOCKER_CONTEXT', '');
    vi.stubEnv('DOCKER_CONFIG', directory);
    client('case "$*" in *"context inspect"*) echo ssh://me@far.example;; esac');
  });
  const flags = async (host?: string): Promise<string> =>
    (await resolveEngine(host)).address.flags.join(' ');

  test('uses the default socket', async () => {
    expect(await flags()).toBe('--host unix:///var/run/docker.sock');
  });

  test('uses the current context, so that its certificates apply', async () => {
    writeFileSync(join(directory, 'config.json'), '{"currentContext":"far"}');
    const { address } = await resolveEngine(undefined);
    expect(address).toMatchObject({ flags: ['--context', 'far'], url: 'ssh://me@far.example' });
  });

  test('prefers the flag, then DOCKER_HOST, then DOCKER_CONTEXT, then the current context', async () => {
    writeFileSync(join(directory, 'config.json'), '{"currentContext":"far"}');
    vi.stubEnv('DOCKER_CONTEXT', 'near');
    expect(await flags()).toBe('--context near');
    vi.stubEnv('DOCKER_HOST', 'tcp://127.0.0.1:1');
    expect(await flags()).toBe('--host tcp://127.0.0.1:1');
    expect(await flags('tcp://127.0.0.1:2')).toBe('--host tcp://127.0.0.1:2');
  });

  test('rejects Podman before anything else', async () => {
    client('echo podman version 4.3.1');
    await expect(resolveEngine(undefined)).rejects.toMatchObject({
      message: expect.stringContaining('is Podman'),
      hint: expect.stringContaining('--runtime netns'),
    });
    client('echo "4.3.1, linux/amd64"; echo \'[{"Name":"Podman Engine"}]\'');
    const engine = new Engine({ flags: [], url: 'unix:///run/podman.sock' });
    await expect(engineVersion(engine)).rejects.toThrow('unix:///run/podman.sock is Podman');
  });

  test('ignores an unreadable config file', async () => {
    writeFileSync(join(directory, 'config.json'), '{');
    expect(await flags()).toBe('--host unix:///var/run/docker.sock');
  });
});

describe('calls', () => {
  const engine = new Engine({ flags: ['--host', 'x'], url: 'x' });

  test('return stdout and accept stdin of any length', async () => {
    client('echo "$*"; wc -c');
    const input = (async function* () {
      for (let i = 0; i < 40; i++) yield new Uint8Array(65_536);
    })();
    const output = await engine.call(['import', '-'], { input });
    expect(output.split(/\s+/).filter(Boolean)).toEqual(['--host', 'x', 'import', '-', '2621440']);
  });

  test("fail with Docker's message and a usable hint", async () => {
    client('echo "Error response from daemon: no space left on device" >&2; exit 1');
    const error = await engine.call(['import']).catch((thrown: unknown) => thrown);
    expect(getStderr(error)).toMatch(/no space/);
    await expect(engine.step('import an image', ['import'])).rejects.toMatchObject({
      message: "docker could not import an image: the Docker host's disk is full.",
      hint: expect.stringContaining('docker system prune'),
    });
  });

  test('time out', async () => {
    client('exec sleep 20');
    const call = engine.call(['info'], { timeoutMs: 100 });
    await expect(call).rejects.toThrow('no response within 0.1 s');
  });

  test("report the client's own error if it exits without reading stdin", async () => {
    client('echo broken >&2; exit 3');
    const input = (async function* () {
      for (let i = 0; i < 100; i++) yield new Uint8Array(65_536);
    })();
    await expect(engine.call(['import', '-'], { input })).rejects.toThrow('broken');
  });
});
