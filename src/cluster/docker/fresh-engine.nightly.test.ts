/** Tests the first runs on an engine without images or a registry, for a client that has a proxy and a default platform. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { runTool, toolPath } from '../netns/tool.ts';
import { type ProgramResult, runProgram } from '../run-program.ts';
import { baseTag, build, hasImage } from './image/base-image.ts';
import { NODE_IMAGE } from './image/dockerfile.ts';
import { systemImage } from './image/system-image.ts';
import {
  secondEngineSkipReason,
  startSecondEngine,
  type SecondEngine,
} from './second-engine.case.ts';

const PASSWORD = 'password-of-the-proxy';
/** Nothing listens on this port. */
const PROXY_ADDRESS = '127.0.0.1:9';
const PROXY = `http://me:${PASSWORD}@${PROXY_ADDRESS}`;
const OTHER_PLATFORM = process.arch === 'arm64' ? 'linux/amd64' : 'linux/arm64';
const ROOT = join(import.meta.dirname, '../../..');
const problem = secondEngineSkipReason();
const skipNote = problem === undefined ? '' : ` (skipped: ${problem})`;

describe.skipIf(problem !== undefined)(`a fresh engine${skipNote}`, { timeout: 600_000 }, () => {
  let second: SecondEngine;
  let home: string;

  beforeAll(async () => {
    second = await startSecondEngine();
    home = mkdtempSync(join(tmpdir(), 'hermes-user-'));
    // The checkout and its Node may be in a directory that only root can enter.
    for (const path of ['bin', 'dist', 'package.json', 'oclif.manifest.json'])
      cpSync(join(ROOT, path), join(home, 'hermes', path), { recursive: true });
    cpSync(process.execPath, join(home, 'node'));
    for (const directory of ['.docker', 'work']) mkdirSync(join(home, directory));
    const proxies = { default: { httpProxy: PROXY, httpsProxy: PROXY, allProxy: PROXY } };
    writeFileSync(join(home, '.docker/config.json'), JSON.stringify({ proxies }));
    await runTool(['chown', '-R', 'nobody', home]);
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    await runAsUser('cluster down --all');
    await second.stop();
    rmSync(home, { recursive: true, force: true });
  });

  /** Runs hermes on the engine's host as a user whose only privilege is the `docker` group. */
  function runAsUser(command: string): Promise<ProgramResult> {
    const user = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--groups=docker'];
    const hermes = [join(home, 'node'), join(home, 'hermes/bin/run.js'), ...command.split(' ')];
    const env = {
      PATH: toolPath(),
      HOME: home,
      HERMES_STATE: join(home, 'state'),
      NO_COLOR: '1',
      DOCKER_HOST: `unix://${second.socket}`,
      DOCKER_DEFAULT_PLATFORM: OTHER_PLATFORM,
    };
    const chdir = ['env', `--chdir=${join(home, 'work')}`];
    return runProgram([...second.enter, ...user, ...chdir, ...hermes], { env });
  }

  async function succeed(command: string): Promise<string> {
    const { succeeded, stdout, stderr } = await runAsUser(command);
    expect(succeeded, stdout + stderr).toBe(true);
    return stdout;
  }

  const listContainers = (): Promise<string> => second.engine.call(['ps', '--all', '--quiet']);

  /** Returns the configuration and the history of every image. */
  async function describeImages(): Promise<string> {
    const { engine } = second;
    const ids = (await engine.call(['images', '--all', '--quiet'])).trim().split('\n');
    const histories = ids.map((id) => engine.call(['history', '--no-trunc', id]));
    return (await Promise.all([engine.call(['image', 'inspect', ...ids]), ...histories])).join();
  }

  test('lets a user without root start a cluster, fuzz it and check the history', async () => {
    await succeed('cluster up --runtime docker');
    const fuzz = 'fuzz --cluster default --concurrency 10 --ops 2000 --seed 1';
    expect(await succeed(fuzz)).toContain('✔ valid');
    expect(await succeed('check')).toContain('✔ valid');
    await succeed('cluster down');
    expect(await listContainers()).toBe('');
  });

  // etcd sends its peer traffic through HTTP_PROXY, and Debian's Java has a file that only root can read.
  test.each(['etcd', 'zookeeper'])('lets that user fuzz %s', async (target) => {
    const fuzz = `fuzz --runtime docker --target ${target} --nemesis none --ops 200 --seed 1`;
    expect(await succeed(fuzz)).toContain('✔ valid');
    expect(await listContainers()).toBe('');
  });

  test('keeps the proxy out of the images and the stored files', async () => {
    const images = await describeImages();
    expect(images).toContain('hermes:latest');
    expect(images).not.toContain(PROXY_ADDRESS);
    expect(images).not.toContain(`"Architecture": "${OTHER_PLATFORM.split('/')[1]}"`);
    const files = await runTool(['grep', '-rlF', PASSWORD, home]);
    expect(files.trim()).toBe(join(home, '.docker/config.json'));
  });

  test('retries the official image for a package, and leaves no container if apt-get fails', async () => {
    const { engine } = second;
    vi.stubEnv('DOCKER_CONFIG', join(home, '.docker'));
    const provide = (name: string): Promise<string> =>
      systemImage(engine, { name, needs: [{ program: name, package: name }] }, undefined, () => {});
    await expect(provide('absent')).rejects.toThrow(`with absent: docker pull ${NODE_IMAGE}: `);

    // This image has the machine's apt-get, but no package lists.
    await engine.call(['tag', await provide('apt'), NODE_IMAGE]);
    await expect(provide('absent')).rejects.toThrow('with absent: apt-get: E: ');
    expect(await listContainers()).toBe('');
    expect(await hasImage(engine, baseTag())).toBe(false);

    // A build needs the proxy to reach Debian's mirrors.
    await build(engine, 'proxied', 'system', `FROM ${NODE_IMAGE}\nRUN test -n "$http_proxy"`);
    expect(await describeImages()).not.toContain(PROXY_ADDRESS);
  });
});
