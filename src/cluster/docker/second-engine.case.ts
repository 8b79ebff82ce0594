/**
 * Starts a second Docker engine that behaves like a remote one. It runs in its own network namespace with its own data
 * and firewall rules, is reached over TCP, and has no route to a registry. It requires root and dockerd.
 */
import { spawn } from 'node:child_process';
import { chmodSync, closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { findTool, runTool, toolPath } from '../netns/tool.ts';
import { Engine } from './engine.ts';

/** This subnet is outside the ranges that clusters use. */
const HOST = '10.218.7.1';
const ENGINE = '10.218.7.2';
const PORT = 2375;
/** The two ends of the link between the engine's host and its neighbour. */
const ROUTER = '10.218.7.5';
const NEIGHBOUR = '10.218.7.6';
const START_TIMEOUT_MS = 30_000;
const STOP_TIMEOUT_MS = 10_000;

export interface SecondEngine {
  readonly url: string;
  readonly engine: Engine;
  /** The path of the engine's Unix socket, which belongs to the `docker` group. */
  readonly socket: string;
  /** The command that runs its arguments on the engine's host. */
  readonly enter: readonly string[];
  /** The address of the engine's host on its neighbour's network. */
  readonly host: string;
  /** Attempts a TCP connection from the engine's host, or from a neighbour that routes through it. */
  reaches(from: 'engine' | 'neighbour', host: string, port: number): Promise<boolean>;
  /** Stops the engine and removes its data. It is safe to call this more than once. */
  stop(): Promise<void>;
}

/** Returns the reason why a second engine cannot run here, if any. */
export function secondEngineSkipReason(): string | undefined {
  if (process.platform !== 'linux' || userInfo().uid !== 0) return 'needs root on Linux';
  return findTool('dockerd') === undefined ? 'needs dockerd' : undefined;
}

export async function startSecondEngine(): Promise<SecondEngine> {
  const directory = mkdtempSync(join(tmpdir(), 'hermes-engine-'));
  chmodSync(directory, 0o711);
  const socket = join(directory, 'docker.sock');
  const name = `hermes-e${process.pid}`;
  const outer = `heo${process.pid}`;
  const inner = `hei${process.pid}`;
  const inside = ['nsenter', `--net=/run/netns/${name}`, '--'];
  await runTool(['ip', 'netns', 'add', name]);
  await runTool(['ip', 'link', 'add', outer, 'type', 'veth', 'peer', 'name', inner, 'netns', name]);
  await runTool(['ip', 'addr', 'add', `${HOST}/30`, 'dev', outer]);
  await runTool(['ip', 'link', 'set', outer, 'up']);
  await runTool(['ip', '-n', name, 'addr', 'add', `${ENGINE}/30`, 'dev', inner]);
  await runTool(['ip', '-n', name, 'link', 'set', inner, 'up']);
  await runTool(['ip', '-n', name, 'link', 'set', 'lo', 'up']);
  await addNeighbour(name);
  const log = openSync(join(directory, 'log'), 'a');
  const flags = [
    '--data-root',
    join(directory, 'data'),
    '--exec-root',
    join(directory, 'exec'),
    '--pidfile',
    join(directory, 'pid'),
    '--host',
    `tcp://${ENGINE}:${PORT}`,
    '--host',
    `unix://${socket}`,
    '--tls=false',
    '--bridge',
    'none',
  ];
  const daemon = spawn(inside[0] as string, [...inside.slice(1), 'dockerd', ...flags], {
    detached: true,
    stdio: ['ignore', log, log],
    // The daemon must not inherit HERMES_STATE, or the tests would count it as a leftover process.
    env: { PATH: toolPath() },
  });
  closeSync(log);
  const ended = new Promise<void>((resolve) => daemon.once('exit', () => resolve()));
  const url = `tcp://${ENGINE}:${PORT}`;
  const engine = new Engine({ flags: ['--host', url], url });
  let stopped: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    if (daemon.pid !== undefined && daemon.exitCode === null) process.kill(daemon.pid, 'SIGTERM');
    await Promise.race([ended, wait(STOP_TIMEOUT_MS)]);
    if (daemon.exitCode === null && daemon.signalCode === null) daemon.kill('SIGKILL');
    for (const each of [name, `${name}n`])
      await runTool(['ip', 'netns', 'del', each]).catch(() => {});
    await runTool(['ip', 'link', 'del', outer]).catch(() => {});
    rmSync(directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  };
  const second: SecondEngine = {
    url,
    engine,
    socket,
    enter: inside,
    host: ROUTER,
    reaches: (from, host, port) => reaches(from === 'engine' ? name : `${name}n`, host, port),
    stop: () => (stopped ??= stop()),
  };
  const deadline = performance.now() + START_TIMEOUT_MS;
  for (;;) {
    try {
      await engine.call(['version', '--format', '{{.Server.Version}}'], { timeoutMs: 2_000 });
      return second;
    } catch (error) {
      if (performance.now() < deadline && daemon.exitCode === null) {
        await wait(100);
        continue;
      }
      const output = readFileSync(join(directory, 'log'), 'utf8').split('\n').slice(-5).join('\n');
      await second.stop();
      throw new Error(`the second engine is not responding: ${output}`, { cause: error });
    }
  }
}

/**
 * Adds a neighbour to the engine's namespace, and makes the namespace forward packets like a router without a firewall.
 */
async function addNeighbour(name: string): Promise<void> {
  const script = `set -e
ip netns add ${name}n
ip -n ${name} link add lan type veth peer name lan netns ${name}n
ip -n ${name} addr add ${ROUTER}/30 dev lan; ip -n ${name} link set lan up
ip -n ${name}n addr add ${NEIGHBOUR}/30 dev lan; ip -n ${name}n link set lan up
ip -n ${name}n route add default via ${ROUTER}
nsenter --net=/run/netns/${name} sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'`;
  await runTool(['sh', '-c', script]);
}

async function reaches(namespace: string, host: string, port: number): Promise<boolean> {
  const code = `const end = (reached) => { console.log(reached); process.exit(); };
net.connect({ host: '${host}', port: ${port}, timeout: 500 })
  .on('connect', () => end(true)).on('error', () => end(false)).on('timeout', () => end(false));`;
  const output = await runTool([
    'nsenter',
    `--net=/run/netns/${namespace}`,
    process.execPath,
    '-e',
    code,
  ]);
  return output.includes('true');
}

function wait(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
