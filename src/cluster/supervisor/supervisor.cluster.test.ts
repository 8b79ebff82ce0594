import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { Target } from '../target.ts';
import type { Program } from '../target/program.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import echo from '../echo-node.case.ts';
import { injectFault, manualFault } from './faults.ts';
import { stopAllClusters, stopCluster } from '../../cli/cluster/down.ts';
import {
  eventually,
  netnsSkipReason,
  usePrivateStateDirectory,
  findClusterProcesses,
} from '../lab.case.ts';
import { createRuntime } from '../create-runtime.ts';
import type { NotReadyError } from '../start-errors.ts';
import { attachCluster } from '../open-cluster.ts';
import { RUNTIMES, type RuntimeName } from '../runtimes.ts';
import { clusterDir, clusterNames, FILES } from '../state/state-directory.ts';
import { findSupervisor, requireSupervisor, listClusters } from './supervisor-client.ts';

const state = usePrivateStateDirectory();
const tools: ChildProcess[] = [];
afterEach(async () => {
  for (const tool of tools.splice(0)) tool.kill('SIGKILL');
  await stopAllClusters();
  expect(await eventually(() => findClusterProcesses(state.root).length === 0, 20_000)).toBe(true);
});
afterAll(() => state.remove());

const POLL = { timeout: 20_000 };

const nodeStates = async (): Promise<string[]> =>
  (await listClusters()).flatMap(({ nodes }) => nodes.map((node) => node.state));

/** Starts a cluster from a separate process and pauses n2. */
async function tool(kind: string, name: string, keep: 'keep' | 'own'): Promise<ChildProcess> {
  const entry = fileURLToPath(new URL('../tool.case.ts', import.meta.url));
  const child = spawn(process.execPath, [entry, kind, name, keep], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  tools.push(child);
  const line = await new Promise<string>((resolve) =>
    createInterface({ input: child.stdout }).once('line', resolve),
  );
  expect(line).toBe('up');
  return child;
}

async function open(
  name: string,
  target: Target = echo,
  basePort?: number,
  signal = new AbortController().signal,
): ReturnType<(typeof RUNTIMES)['process']['open']> {
  return RUNTIMES.process.open(
    target,
    {
      name,
      nodes: ['n1', 'n2', 'n3'],
      basePort,
      links: 'proxy',
    },
    () => {},
    signal,
  );
}

const problem = await netnsSkipReason();
const kinds: RuntimeName[] = problem === undefined ? ['process', 'netns'] : ['process'];

describe.each(kinds)('%s: cleanup after a kill', (kind) => {
  test('leaves nothing after a SIGKILL of the CLI, even with a paused node', async () => {
    const child = await tool(kind, 'killed', 'own');
    expect(clusterNames()).toEqual(['killed']);
    expect(findClusterProcesses(state.root).length).toBeGreaterThan(4);
    child.kill('SIGKILL');
    expect(await eventually(() => findClusterProcesses(state.root).length === 0, 20_000)).toBe(
      true,
    );
    expect(clusterNames()).toEqual([]);
    await stopAllClusters(({ name }) => expect.unreachable(name));
  });

  test('leaves nothing after a SIGKILL of the supervisor, even with a paused node', async () => {
    const child = await tool(kind, 'orphan', 'keep');
    const supervisor = await requireSupervisor('orphan');
    const { pid } = await supervisor.call('describe', {});
    child.kill('SIGKILL');
    process.kill(pid, 'SIGKILL');
    expect(await eventually(() => findClusterProcesses(state.root).length === 0, 20_000)).toBe(
      true,
    );
    await stopAllClusters(({ name }) => expect.unreachable(name));
    expect(await eventually(() => clusterNames().length === 0, 20_000)).toBe(true);
  });

  test('keeps a detached cluster running after the CLI exits, until it is stopped', async () => {
    const child = await tool(kind, 'kept', 'keep');
    child.kill('SIGKILL');
    // The fault belongs to the CLI's schedule, so it is healed when the CLI exits.
    await expect.poll(listClusters, POLL).toMatchObject([{ faults: [] }]);
    await expect.poll(nodeStates, POLL).toEqual(['running', 'running', 'running']);
    const [cluster] = await listClusters();
    expect(cluster).toMatchObject({ name: 'kept', runtime: kind, kept: true });
    expect(await stopCluster('kept')).toMatchObject({ name: 'kept', left: [] });
    expect(await eventually(() => findClusterProcesses(state.root).length === 0, 20_000)).toBe(
      true,
    );
  });
});

describe('supervisor', () => {
  test('closes a control connection that sends malformed input', async () => {
    const system = await open('garbage');
    const path = FILES.control(clusterDir('garbage'));
    const command = (text: string): Promise<string> =>
      new Promise((resolve) => {
        let response = '';
        const socket = connect(path, () => socket.write(text));
        socket.setEncoding('utf8');
        socket.on('data', (chunk: string) => (response += chunk));
        socket.on('error', () => {});
        socket.on('close', () => resolve(response));
      });
    expect(await command('GET / HTTP/1.1\r\n\r\n')).toMatch(/invalid JSON line/);
    expect(await command('{"op":"down"}\n')).toMatch(/has no id/);
    expect(await command('[]\n')).toMatch(/has no id/);
    expect(await command('x'.repeat(5 * 1024 * 1024))).toBe('');
    const supervisor = await requireSupervisor('garbage');
    const call = supervisor.call as (op: string, args: unknown) => Promise<unknown>;
    const bound = call.bind(supervisor);
    await expect(bound('fly', {})).rejects.toThrow(/does not support the call "fly"/);
    await expect(bound('prepare', {})).rejects.toThrow(/already/);
    for (const fault of [undefined, null, 7, {}, { id: 1, kind: 'meteor', nodes: [], links: [] }])
      await expect(bound('inject', { fault })).rejects.toThrow(/malformed fault/);
    await expect(bound('restart', { node: 'n9' })).resolves.toBe(false);
    supervisor.close();
    const status = await new Promise((done) => system.status('n1', done));
    expect(status).toMatchObject({ state: 'serving' });
    await system.stop();
  });

  test('persists a fault before injecting it and removes the record on heal', async () => {
    const system = await open('faults');
    const file = FILES.faults(clusterDir('faults'));
    const written = (): Injection[] => JSON.parse(readFileSync(file, 'utf8')) as Injection[];
    const fault: Injection = {
      id: 3,
      kind: 'partition',
      shape: 'one-way',
      atNs: 0,
      forNs: 0,
      nodes: [],
      links: [['n1', 'n2']],
      params: {},
    };
    await new Promise((done) => system.inject(fault, done));
    expect(written()).toEqual([fault]);
    await new Promise((done) => system.undo(3, done));
    expect(written()).toEqual([]);
    await system.stop();
  });

  test('keeps a manual fault active after its caller disconnects', async () => {
    const system = await open('by-hand');
    const supervisor = await requireSupervisor('by-hand');
    const report = await injectFault(supervisor, manualFault({ kind: 'pause', nodes: ['n1'] }));
    supervisor.close();
    await new Promise((resolve) => setTimeout(resolve, 100));
    const [cluster] = await listClusters();
    expect(cluster?.faults).toMatchObject([{ id: report.id, kind: 'pause', nodes: ['n1'] }]);
    expect(cluster?.nodes[0]?.state).toBe('paused');
    await system.stop();
  });

  test('serves additional clients and heals their scheduled faults when they disconnect', async () => {
    const system = await open('shared');
    const guest = await attachCluster('shared', echo);
    expect(guest.nodes).toEqual(system.nodes);
    expect(guest.capabilities).toEqual(system.capabilities);
    expect(guest.startupMs).toBeGreaterThan(0);
    expect(guest.startupMs).toBe(system.startupMs);
    const fault: Injection = {
      id: 5,
      kind: 'pause',
      shape: 'one',
      atNs: 0,
      forNs: 0,
      nodes: ['n3'],
      links: [],
      params: {},
    };
    await new Promise((done) => guest.inject(fault, done));
    expect(await nodeStates()).toEqual(['running', 'running', 'paused']);
    expect(await guest.stop()).toEqual({ left: [] });
    await expect.poll(nodeStates, POLL).toEqual(['running', 'running', 'running']);
    await system.stop();
  });

  test('does not start if its name is in use, and replaces a crashed supervisor', async () => {
    const system = await open('twice');
    const second = open('twice');
    await expect(second).rejects.toThrow(UserError);
    await expect(second).rejects.toThrow(/"twice" is already running/);
    expect(await new Promise((done) => system.status('n1', done))).toBeDefined();
    await system.stop();
    const dir = clusterDir('twice');
    mkdirSync(dir);
    writeFileSync(FILES.control(dir), '');
    utimesSync(dir, 1, 1);
    await new Promise((resolve) => setTimeout(resolve, 2_100));
    expect(await findSupervisor('twice')).toBeUndefined();
    expect(existsSync(dir)).toBe(false);
  });

  test('neither removes nor uses an unrelated directory', async () => {
    const work = join(clusterDir('mine'), 'work');
    mkdirSync(work, { recursive: true });
    await new Promise((resolve) => setTimeout(resolve, 2_100));
    expect(await listClusters()).toEqual([]);
    await expect(open('mine')).rejects.toThrow('already exists and does not belong to a cluster');
    await stopAllClusters();
    expect(existsSync(work)).toBe(true);
    rmSync(work, { recursive: true });
    await (await open('mine')).stop();
  });
});

describe('starting a cluster', () => {
  test('reports a port in use and its owner', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    // The first node gets this port. Another test may be using the neighboring ports, which would be reported instead.
    const failed = open('busy', echo, port - 1);
    await expect(failed).rejects.toThrow(UserError);
    await expect(failed).rejects.toThrow(`port ${port} is in use by another process`);
    if (process.platform === 'linux') await expect(failed).rejects.toThrow(`(pid ${process.pid},`);
    server.close();
  });

  test('reports the log of a node that exits before it is ready', async () => {
    const broken: Target = {
      ...echo,
      program: () => ({
        command: process.execPath,
        args: ['-e', 'console.error("no such protocol"); process.exit(3)'],
      }),
    };
    const failed = open('broken', broken);
    await expect(failed).rejects.toThrow(/n\d exited before it was ready \(code 3\)/);
    await expect(failed).rejects.toMatchObject({ hint: 'no such protocol' });
    expect(clusterNames()).toEqual([]);
  });

  test('reports the log of a node whose port is in use on every attempt', async () => {
    const log = 'bind: Address already in use';
    const args = ['-e', `console.error('${log}'); process.exit(1)`];
    const failed = open('busy', { ...echo, program: () => ({ command: process.execPath, args }) });
    await expect(failed).rejects.toMatchObject({ name: 'UserError', hint: log });
    expect(clusterNames()).toEqual([]);
  });

  test('reports a program that cannot be started', async () => {
    const missing: Target = { ...echo, program: () => ({ command: '/no/such', args: [] }) };
    await expect(open('missing', missing)).rejects.toSatisfy(({ message, hint }: UserError) =>
      `${message} ${hint}`.includes('/no/such'),
    );
    expect(clusterNames()).toEqual([]);
  });

  test('--time-scale extends the wait for a node, whose log is read before it is stopped', async () => {
    const timeoutsMs = { network: 30_000, start: 30_000, ready: 500 };
    const settings = { driver: 'local/create-driver', options: {}, location: '', timeoutsMs };
    const script = 'trap "echo stopping; exit" TERM; echo starting; sleep 60 & wait';
    const program = (): Program => ({ command: 'sh', args: ['-c', script] });
    const target: Target = { ...replicaTarget({ protocol: 'hermes' }), program };
    const options = { name: 'slow', nodes: ['n1'], links: 'direct', timeScale: 4 } as const;
    const runtime = createRuntime({ name: 'process' }, async () => settings);
    const opened = runtime.open(target, options, () => {}, new AbortController().signal);
    const { message, hint, log } = (await opened.catch((error: unknown) => error)) as NotReadyError;
    expect([message, log]).toEqual(['n1 was not ready within 2 s.', ['starting']]);
    expect(hint).toMatch(/connection refused.*raise --time-scale/s);
  });

  test('cleans up when the caller aborts', async () => {
    const silent: Target = { ...echo, ready: () => Promise.reject(new Error('still asleep')) };
    const abort = new AbortController();
    const failed = open('given-up', silent, undefined, abort.signal);
    expect(await eventually(() => findClusterProcesses(state.root).length >= 5, 10_000)).toBe(true);
    abort.abort(new Error('enough'));
    await expect(failed).rejects.toThrow('enough');
    expect(clusterNames()).toEqual([]);
    expect(findClusterProcesses(state.root)).toEqual([]);
  });
});
