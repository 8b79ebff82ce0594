/** Tests the findings for missing features by mocking machines that lack them. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { DockerProbe } from '../../cluster/docker/probe.ts';
import type { NetnsProbe } from '../../cluster/netns/probe.ts';
import { examineContainers } from './containers.ts';
import { examineMachine } from './machine.ts';
import { examineNamespaces } from './namespaces.ts';
import { examineProcesses } from './processes.ts';
import { examinePrograms } from './programs.ts';
import { examineStateDirectory } from './state-directory.ts';

const machine = vi.hoisted(() => ({
  platform: 'linux',
  release: '6.1',
  cores: 8,
  memory: 2 ** 34,
}));
vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  platform: () => machine.platform,
  release: () => machine.release,
  availableParallelism: () => machine.cores,
  totalmem: () => machine.memory,
}));
const probe = vi.hoisted(() => ({
  answer: {} as unknown,
  others: undefined as unknown,
  docker: {} as unknown,
}));
vi.mock('../../cluster/netns/probe.ts', async (original) => ({
  ...(await original<object>()),
  probeNetns: async () => probe.answer,
  checkUserNamespaces: async () => probe.others,
}));
vi.mock('../../cluster/docker/probe.ts', () => ({ probeDocker: async () => probe.docker }));

const real = { path: process.env['PATH'], node: process.execPath, tools: '' };
beforeEach(() => {
  real.tools = mkdtempSync(join(tmpdir(), 'hermes-findings-'));
  Object.assign(machine, { platform: 'linux', release: '6.1', cores: 8, memory: 2 ** 34 });
});
afterEach(() => {
  process.env['PATH'] = real.path;
  process.execPath = real.node;
  delete process.env['HERMES_STATE'];
  rmSync(real.tools, { recursive: true });
});

function program(name: string, script: string): string {
  const path = join(real.tools, name);
  writeFileSync(path, `#!/bin/sh\n${script}\n`);
  chmodSync(path, 0o755);
  return path;
}

function finding(name: string): ReturnType<typeof examineMachine>[number] | undefined {
  return examineMachine().find((found) => found.name === name);
}

describe('machine', () => {
  test('reports that clusters on Windows need WSL', () => {
    machine.platform = 'win32';
    expect(finding('system')).toMatchObject({
      works: false,
      needed: true,
      fix: expect.stringContaining('WSL'),
    });
  });

  test('accepts macOS and WSL', () => {
    machine.platform = 'darwin';
    expect(finding('system')).toMatchObject({
      works: true,
      description: expect.stringContaining('macOS'),
    });
    Object.assign(machine, { platform: 'linux', release: '6.1-microsoft-standard' });
    expect(finding('system')?.description).toContain('under WSL');
  });

  test('warns about a single core and low memory without failing', () => {
    Object.assign(machine, { cores: 1, memory: 2 ** 28 });
    expect(finding('cores')).toMatchObject({ works: false, needed: false });
    expect(finding('memory')).toMatchObject({
      works: false,
      needed: false,
      fix: expect.stringContaining('--nodes 3'),
    });
  });
});

describe('processes', () => {
  test('reports a process that cannot be spawned', async () => {
    process.execPath = join(real.tools, 'nothing');
    expect(await examineProcesses()).toMatchObject([
      {
        name: 'process',
        works: false,
        needed: true,
        description: expect.stringContaining('ENOENT'),
      },
    ]);
  });

  test('reports a process that exits immediately', async () => {
    process.execPath = program('node', 'exit 3');
    expect(await examineProcesses()).toMatchObject([
      { works: false, description: expect.stringContaining('exit 3') },
    ]);
  });
});

describe('programs', () => {
  test('reports programs that are not installed', async () => {
    process.env['PATH'] = real.tools;
    const [redis, faketime] = await examinePrograms();
    // The sbin directories are searched regardless of PATH, but redis-cli is not installed there.
    expect(redis).toMatchObject({
      works: false,
      description: 'not installed',
      fix: expect.stringContaining('hermes repl'),
    });
    // libfaketime is a library, so it is not looked up in PATH.
    expect(faketime).toMatchObject({ name: 'libfaketime', needed: false });
  });

  test('reports installed programs, and one that fails to start', async () => {
    program('redis-cli', 'echo redis-cli 9.9');
    process.env['PATH'] = `${real.tools}:${real.path}`;
    const [redis] = await examinePrograms();
    expect(redis).toMatchObject({ name: 'redis-cli', works: true, description: 'redis-cli 9.9' });
    program('redis-cli', 'exit 1');
    expect((await examinePrograms())[0]).toMatchObject({ works: false });
  });
});

describe('containers', () => {
  const none: DockerProbe = {
    problem: undefined,
    engine: '',
    imageReady: false,
    oldImages: [],
    packets: undefined,
    dead: [],
  };
  const all = { drop: true, loss: true, disconnect: true, netem: true, rate: true, copies: true };

  test('reports a missing engine in one finding, with a fix', async () => {
    probe.docker = {
      ...none,
      problem: { reason: 'the Docker engine is not responding', fix: 'Start it.' },
    };
    expect(await examineContainers()).toEqual([
      {
        group: 'clusters',
        name: 'docker',
        works: false,
        needed: false,
        description: 'the Docker engine is not responding',
        fix: 'Start it.',
      },
    ]);
    probe.docker = { ...none, problem: { reason: 'it fell over', fix: '' } };
    expect((await examineContainers())[0]?.fix).toMatch(/docker info/);
  });

  test('reports the engine, the image and the supported packet faults', async () => {
    probe.docker = { ...none, engine: '99.1, linux/arm64, at tcp://far' };
    expect(await examineContainers()).toMatchObject([
      {
        name: 'docker',
        works: true,
        description: expect.stringMatching(/99\.1.*the first run will build/),
      },
    ]);
    const packets = { ...all, netem: 'the kernel has no sch_netem' };
    probe.docker = { ...none, engine: '99.1', imageReady: true, packets };
    expect(await examineContainers()).toMatchObject([
      { works: true, description: expect.stringContaining('the hermes image is ready') },
      {
        name: 'docker-packets',
        works: true,
        description: expect.not.stringContaining('reordered'),
      },
      { name: 'docker-netem', works: false, description: expect.stringContaining('sch_netem') },
    ]);
    const no = Object.fromEntries(Object.keys(all).map((features) => [features, 'no rights']));
    probe.docker = { ...none, packets: no };
    expect((await examineContainers()).filter(({ works }) => works)).toHaveLength(1);
  });

  test('reports leftovers from crashed clusters and older versions', async () => {
    const dead = [{ id: 'c1', name: 'mine', dir: '/d', host: 'h', objects: ['a', 'b'] }];
    probe.docker = { ...none, engine: '99.1', dead, oldImages: ['hermes:1', 'hermes:2'] };
    expect((await examineContainers()).slice(1)).toMatchObject([
      { name: 'left-c1', works: false, fix: 'hermes cluster down --name mine' },
      {
        description: '2 images from older versions of hermes',
        fix: expect.stringContaining('hermes:1 hermes:2'),
      },
    ]);
  });
});

describe('namespaces', () => {
  const problem = { reason: 'forbidden', fix: 'Allow it.' };
  const all = {
    network: true,
    drop: true,
    loss: true,
    copies: true,
    disconnect: true,
    rate: true,
    htb: true,
    netem: true,
  } as const;

  test('reports missing namespace support in one finding', async () => {
    const none = Object.fromEntries(Object.keys(all).map((name) => [name, problem]));
    probe.answer = { privilege: null, iptables: null, abilities: none } as unknown as NetnsProbe;
    expect(await examineNamespaces()).toEqual([
      {
        group: 'clusters',
        name: 'netns',
        works: false,
        needed: false,
        description: 'forbidden',
        fix: 'Allow it.',
      },
    ]);
  });

  test('reports each unsupported fault separately', async () => {
    probe.answer = {
      privilege: 'user-namespace',
      iptables: 'iptables',
      abilities: { ...all, netem: problem },
    };
    const found = await examineNamespaces();
    expect(found[0]).toMatchObject({
      name: 'netns',
      works: true,
      description: expect.stringContaining('without root'),
    });
    expect(found.filter(({ works }) => !works)).toMatchObject([
      { name: 'tc-netem', description: 'forbidden', fix: 'Allow it.' },
    ]);
  });

  test('tells root whether unprivileged users can create namespaces too', async () => {
    probe.answer = { privilege: 'root', iptables: 'iptables', abilities: all };
    const output = async (): Promise<object | undefined> =>
      (await examineNamespaces()).find(({ name }) => name === 'user-namespaces');
    expect(await output()).toMatchObject({ works: true });
    probe.others = problem;
    expect(await output()).toMatchObject({ works: false, fix: 'Allow it.' });
    probe.others = undefined;
  });

  test('reports netns as unusable if iptables cannot drop packets', async () => {
    probe.answer = {
      privilege: 'root',
      iptables: null,
      abilities: { ...all, drop: problem, loss: problem },
    };
    const found = await examineNamespaces();
    expect(found.slice(0, 4)).toMatchObject([
      { name: 'netns', works: false },
      { name: 'user-namespaces', works: true },
      { name: 'iptables', works: false },
      { name: 'loss', works: false },
    ]);
  });
});

test('suggests a fix if the state directory cannot be created', async () => {
  process.env['HERMES_STATE'] = join(program('file', ''), 'state');
  expect(await examineStateDirectory()).toMatchObject([
    {
      name: 'state-folder',
      works: false,
      needed: true,
      fix: expect.stringContaining('HERMES_STATE'),
    },
  ]);
});
