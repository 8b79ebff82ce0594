import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Link } from '../../nemesis/fault.ts';
import type { System } from '../system.ts';
import { UserError } from '../../base/user-error.ts';
import { stopCluster } from '../../cli/cluster/down.ts';
import { findSupervisor } from '../supervisor/supervisor-client.ts';
import {
  dockerSkipReason,
  listEngineResources,
  usePrivateStateDirectory,
  findClusterProcesses,
} from '../lab.case.ts';
import { isClean } from '../netns/fake-iptables.case.ts';
import { clusterDir } from '../state/state-directory.ts';
import { dockerRuntime } from './docker-runtime.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import { type Engine, resolveEngine } from './engine.ts';
import { ensureImage } from './image/program-image.ts';
import { SOURCE } from './image/program-files.ts';
import { freshName, inject, NODES, once, openContainers, serves, undo } from './lab.case.ts';
import { probeDocker } from './probe.ts';

const state = usePrivateStateDirectory();
const problem = await dockerSkipReason();
const skipNote = problem === undefined ? '' : ` (skipped: ${problem})`;
let engine: Engine;
beforeAll(async () => {
  if (problem === undefined) engine = await resolveEngine(undefined);
});
afterAll(() => state.remove());

describe.skipIf(problem !== undefined)(`the image${skipNote}`, () => {
  let directory: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'hermes-program-'));
    cpSync(SOURCE, join(directory, 'src'), {
      recursive: true,
      filter: (path) => !/\.(test|case)\.tsx?$/.test(path),
    });
    cpSync(join(SOURCE, '../package.json'), join(directory, 'package.json'));
    const main = join(directory, 'src/kv/server/main.ts');
    writeFileSync(main, `${readFileSync(main, 'utf8')}// ${freshName()}\n`);
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  test('gets a new tag when the code changes, and is built once for two concurrent requests', async () => {
    // This image is built first, because it also builds the base image if that is missing.
    const own = await ensureImage(engine, () => {});
    const steps: string[] = [];
    const ensure = (): Promise<string> =>
      ensureImage(engine, (text) => steps.push(text), join(directory, 'src'));
    const [one, two] = await Promise.all([ensure(), ensure()]);
    expect(one).toBe(two);
    expect(steps.filter((text) => text === 'image: adding hermes')).toHaveLength(1);
    expect(
      steps.filter((text) => text === 'image: waiting for another hermes process to build it'),
    ).toHaveLength(1);
    expect(own).not.toBe(one);
    await ensure();
    expect(steps).toHaveLength(2);
    const entry = await engine.call([
      'image',
      'inspect',
      '--format',
      '{{.Config.Entrypoint}}',
      one,
    ]);
    expect(entry).toContain('/opt/hermes/src/cluster/docker/inside/launch.js');
    await engine.call(['image', 'rm', one]);
  });
});

describe.skipIf(problem !== undefined)(`a cluster in containers${skipNote}`, () => {
  const name = freshName();
  let system: System;
  beforeAll(async () => {
    system = await openContainers(name, { cpus: '1.5', memory: '256m' });
  });
  afterAll(() => system?.stop());
  const container = (node: string): string => `hermes-${name}-${node}`;
  const readRules = (node: string): Promise<string> =>
    engine.call(['exec', '--user', '0:0', container(`${node}-sandbox`), 'iptables-save']);

  test('grants a capability only to the sandbox, and enforces the limits', async () => {
    const output = await engine.call(['inspect', container('n1'), container('n1-sandbox')]);
    const [{ HostConfig, Config, Args }, sandbox] = JSON.parse(output);
    expect(HostConfig).toMatchObject({
      Privileged: false,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
      ReadonlyRootfs: true,
      NanoCpus: 1.5e9,
      Memory: 256 * 2 ** 20,
      CapAdd: null,
      Binds: null,
      PidMode: '',
    });
    const added: string[] = sandbox.HostConfig.CapAdd.map((cap: string) => cap.replace('CAP_', ''));
    expect(added).toEqual(['NET_ADMIN']);
    const status = ['/usr/local/bin/node', '-p', "fs.readFileSync('/proc/1/status', 'utf8')"];
    expect(await engine.call(['exec', container('n1'), ...status])).toMatch(
      /^Uid:(\t65534){4}$.*^CapPrm:\t0+$/ms,
    );
    expect(Config.Labels).toMatchObject({
      'hermes.cluster': name,
      'hermes.node': 'n1',
      'hermes.dir': clusterDir(name),
    });
    // The command line and the secret are passed over stdin.
    expect(JSON.stringify([Config.Env, Config.Cmd, Args])).not.toMatch(/secret|--id|listen/);
    const [network] = Object.values(sandbox.NetworkSettings.Networks) as { IPAddress: string }[];
    expect(network?.IPAddress).toMatch(/^10\.219\.\d+\.1$/);
    const touch = [
      'exec',
      container('n1'),
      '/usr/local/bin/node',
      '-e',
      "fs.writeFileSync('/x','')",
    ];
    await expect(engine.call(touch)).rejects.toMatchObject({
      stderr: expect.stringContaining('EROFS'),
    });
  });

  test("writes logs to the run's directory", () => {
    const log = join(clusterDir(name), 'nodes', 'n2.log');
    expect(readFileSync(log, 'utf8')).toMatch(/"event":"started"|started/);
  });

  test('restores a node with docker start after docker kill', async () => {
    expect(await once(system, 'n1', 'write', 7)).toMatchObject({ type: 'ok' });
    await engine.call(['kill', container('n2')]);
    await engine.call(['start', container('n2')]);
    expect(await serves(system, 'n2')).toBe(true);
    await engine.call(['restart', '--time', '0', container('n2')]);
    expect(await serves(system, 'n2')).toBe(true);
  });

  test('keeps network faults across a container restart and removes them exactly', async () => {
    const links: Link[] = [
      ['n1', 'n3'],
      ['n3', 'n1'],
    ];
    const cut = await inject(system, { id: 1, kind: 'partition', shape: 'links', links });
    expect(cut.error).toBeUndefined();
    expect(await readRules('n3')).toMatch(/HERMES-1-INPUT/);
    expect(isClean(await readRules('n2'))).toBe(true);
    const killed = await inject(system, { id: 2, kind: 'kill', nodes: ['n3'] });
    expect(killed).toMatchObject({ bitten: true, nodes: ['n3'] });
    // This fault is injected while the container is down.
    const loss = await inject(system, { id: 3, kind: 'loss', links, params: { percent: 50 } });
    expect(loss.error).toBeUndefined();
    expect((await undo(system, 2)).counters['restarted']).toBe(1);
    const rules = await readRules('n3');
    expect(rules).toMatch(/HERMES-1-INPUT .*DROP/);
    expect(rules).toMatch(/HERMES-3-INPUT .*probability 0.5/);
    expect((await undo(system, 3)).error).toBeUndefined();
    expect(await readRules('n3')).not.toMatch(/HERMES-3/);
    expect((await undo(system, 1)).bitten).toBe(true);
    for (const node of NODES) expect(isClean(await readRules(node)), node).toBe(true);
    expect(await serves(system, 'n3')).toBe(true);
  });

  test('partitions and heals a paused node', async () => {
    const links: Link[] = NODES.flatMap((node): Link[] =>
      node === 'n2'
        ? []
        : [
            ['n2', node],
            [node, 'n2'],
          ],
    );
    const paused = await inject(system, { id: 4, kind: 'pause', nodes: ['n2'] });
    expect(paused.bitten).toBe(true);
    const state = await engine.call(['inspect', '--format', '{{.State.Paused}}', container('n2')]);
    expect(state.trim()).toBe('true');
    expect(
      (await inject(system, { id: 5, kind: 'partition', shape: 'links', links })).error,
    ).toBeUndefined();
    expect((await undo(system, 4)).counters['stoppedMs']).toBeGreaterThan(0);
    expect(await readRules('n2')).toMatch(/HERMES-5-INPUT/);
    expect((await undo(system, 5)).error).toBeUndefined();
    expect(isClean(await readRules('n2'))).toBe(true);
    expect(await serves(system, 'n2')).toBe(true);
  });

  const signalAgents = (signal: string): Promise<string> => {
    const script = `for (const pid of fs.readdirSync('/proc').filter(Number))
      try {
        if (fs.readFileSync('/proc/' + pid + '/cmdline', 'utf8').split('\\0')[1].endsWith('sandbox-agent.js'))
          console.log(process.kill(pid, '${signal}'));
      } catch {}`;
    return engine.call(['exec', '--user', '0:0', container('n1-sandbox'), 'node', '-e', script]);
  };
  const oneLink = {
    kind: 'partition',
    shape: 'links',
    links: [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ],
  } as const;

  test('reopens the channel to a sandbox to heal a fault', async () => {
    expect((await inject(system, { id: 6, ...oneLink })).error).toBeUndefined();
    expect(await readRules('n1')).toMatch(/HERMES-6/);
    expect(await signalAgents('SIGKILL')).toBe('true\n');
    await expect.poll(() => undo(system, 6), { timeout: 60_000 }).not.toHaveProperty('error');
    expect(isClean(await readRules('n1'))).toBe(true);
  });

  test('neither counts nor applies a fault whose channel has timed out (nightly)', async () => {
    expect(await signalAgents('SIGSTOP')).toBe('true\n');
    const report = await inject(system, { id: 7, ...oneLink });
    expect(report).toMatchObject({ bitten: false, error: expect.stringContaining('no response') });
    // Only the new agent is left, so the request that the stopped one still held is gone.
    expect(await signalAgents('SIGCONT')).toBe('true\n');
    for (const node of NODES) expect(isClean(await readRules(node)), node).toBe(true);
  });

  test('reports a write in a directory that only the node may read', async () => {
    const evaluate = (script: string): Promise<string> =>
      engine.call(['exec', container('n1'), 'node', '-e', script]);
    await evaluate("fs.mkdirSync('/data/private', { mode: 0o700 })");
    let writes = 0;
    const cancel = system.onDiskWrite?.('n1', () => (writes += 1));
    const write = () => evaluate("fs.appendFileSync('/data/private/log', 'a')").then(() => writes);
    await expect.poll(write, { timeout: 60_000 }).toBeGreaterThan(0);
    cancel?.();
  });

  test('leaves nothing behind when stopped', async () => {
    expect(await system.stop()).toEqual({ left: [] });
    expect(await listEngineResources(state.root)).toEqual([]);
    expect(findClusterProcesses(state.root)).toEqual([]);
  });
});

describe.skipIf(problem !== undefined)(`cleanup after SIGKILL${skipNote}`, () => {
  const openOneNode = (name: string): Promise<System> =>
    dockerRuntime().open(
      replicaTarget({ protocol: 'hermes' }),
      { name, nodes: ['n1'], links: 'direct' },
      () => {},
      new AbortController().signal,
    );

  test('leaves nothing when only the supervisor is killed', async () => {
    const name = freshName();
    const system = await openOneNode(name);
    await inject(system, { id: 1, kind: 'pause', nodes: ['n1'] });
    const supervisor = await findSupervisor(name);
    const { pid } = (await supervisor?.call('describe', {})) ?? {};
    process.kill(pid as number, 'SIGKILL');
    await system.stop();
    await expect.poll(() => findClusterProcesses(state.root), { timeout: 60_000 }).toEqual([]);
    expect(await listEngineResources(state.root)).toEqual([]);
    rmSync(clusterDir(name), { recursive: true, force: true });
  });

  test('lets doctor find and cluster down remove the leftovers when every process is killed', async () => {
    const name = freshName();
    const system = await openOneNode(name);
    // The processes are stopped first, so that no watchdog can react to the death of another one.
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
      for (const pid of findClusterProcesses(state.root)) signalIfAlive(pid, signal);
    await system.stop();
    const { dead } = await probeDocker();
    const found = dead.find((cluster) => cluster.name === name);
    expect(found?.objects).toContain(`container hermes-${name}-n1`);
    expect(found?.objects).toContain(`network hermes-${name}`);
    expect(found?.objects).toContain(`volume hermes-${name}-n1-${found?.id}`);
    expect(await stopCluster(name)).toEqual({ name, left: [] });
    expect(await listEngineResources(state.root)).toEqual([]);
  });
});

describe.skipIf(problem !== undefined)(`user errors${skipNote}`, () => {
  const trying = async (work: Promise<unknown>): Promise<UserError> => {
    const error = await work.then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    expect(error).toBeInstanceOf(UserError);
    return error as UserError;
  };

  test('reports a missing engine', async () => {
    const runtime = dockerRuntime({ dockerHost: 'unix:///nowhere/docker.sock' });
    const { message, hint } = await trying(runtime.probe(replicaTarget({ protocol: 'hermes' })));
    expect(message).toMatch(/Docker engine is not responding/);
    expect(hint).toMatch(/--docker-host/);
  });

  test('reports limits that the engine cannot enforce', async () => {
    const { message } = await trying(openContainers(freshName(), { cpus: '4096' }));
    expect(message).toMatch(/cannot enforce these limits/);
    expect(await listEngineResources(state.root)).toEqual([]);
  });

  test('reports a port that another container uses', async () => {
    const tag = await ensureImage(engine, () => {});
    const created = await engine.call(['create', '-i', '--publish', '127.0.0.1:9992:1', tag]);
    try {
      await engine.call(['start', created.trim()]);
      const { message } = await trying(openContainers(freshName(), {}, 9_990));
      expect(message).toMatch(/port 9992 is in use/);
    } finally {
      await engine.call(['rm', '--force', created.trim()]);
    }
    expect(await listEngineResources(state.root)).toEqual([]);
  });
});

function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
