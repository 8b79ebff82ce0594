import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { examineContainers } from '../../cli/doctor/containers.ts';
import { redact } from '../../base/secrets.ts';
import { rememberProxySecrets } from './client-config.ts';
import { openDiskContainer } from './disk-container.ts';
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

  test("give a new container no proxy, and ignore the user's default platform", async () => {
    vi.stubEnv('DOCKER_DEFAULT_PLATFORM', 'linux/s390x');
    client('echo "platform=$DOCKER_DEFAULT_PLATFORM $*"');
    for (const command of ['create', 'run'])
      expect(await engine.call([command, '--env', 'HTTP_PROXY=own', 'image'])).toMatch(
        /^platform= --host x \w+ --env=HTTP_PROXY= --env=http_proxy= .* --env HTTP_PROXY=own image$/m,
      );
    expect(await engine.call(['volume', 'create'])).toBe('platform= --host x volume create\n');
  });

  test('time out', async () => {
    client('echo DEPRECATED >&2; exec sleep 20');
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

test("masks the URLs and passwords of the client's proxies", () => {
  const far = { httpProxy: 'http://proxy.example:3128', httpsProxy: 'me:pr0xy-s3cret@far:1' };
  const proxies = { default: { noProxy: 'localhost' }, 'tcp://far:2375': far };
  writeFileSync(join(directory, 'config.json'), JSON.stringify({ proxies }));
  vi.stubEnv('DOCKER_CONFIG', directory);
  rememberProxySecrets();
  expect(redact('http://proxy.example:3128 pr0xy-s3cret localhost')).toBe('*** *** localhost');
});

describe('refusals', () => {
  test.each([
    ['exec /usr/local/bin/node: operation not permitted', /no-new-privileges.*snap/, /docker.io/],
    ['the moon is full', /could not run a container: the moon is full/, /docker info/],
  ])('doctor reports a probe that fails with "%s"', async (stderr, reason, fix) => {
    vi.stubEnv('DOCKER_HOST', 'x');
    vi.stubEnv('XDG_CACHE_HOME', directory);
    client(`[ "$3" != run ] || { echo '${stderr}' >&2; exit 255; }`);
    expect(await examineContainers()).toMatchObject([
      {
        name: 'docker',
        works: false,
        description: expect.stringMatching(reason),
        fix: expect.stringMatching(fix),
      },
    ]);
  });

  test('doctor runs the probe although the cached result is complete', async () => {
    vi.stubEnv('DOCKER_HOST', 'x');
    vi.stubEnv('XDG_CACHE_HOME', directory);
    client(`[ "$3" != run ] || echo '{"drop":true}'`);
    expect((await examineContainers())[0]).toMatchObject({ name: 'docker', works: true });
    client('[ "$3" != run ]');
    expect(await examineContainers()).toMatchObject([{ name: 'docker', works: false }]);
  });

  test('a disk container that cannot propagate its mounts names the fix', async () => {
    const stderr =
      'Error response from daemon: path /v is mounted on / but it is not a shared mount';
    client(`[ "$1" != start ] || { echo '${stderr}' >&2; exit 1; }`);
    const spec = { name: 'd', image: 'i', labels: {}, mode: 'mounted', directories: [] } as const;
    const opened = openDiskContainer(new Engine({ flags: [], url: 'x' }), spec, () => {});
    await expect(opened).rejects.toMatchObject({
      message: expect.stringContaining('not on a shared mount, which disk faults need'),
      hint: expect.stringContaining('mount --make-shared'),
    });
  });
});
