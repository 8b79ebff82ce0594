/** Sets the clocks of real processes. The offsets are whole days, so that no assertion depends on scheduling. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { RespClient } from '../target/resp-client.ts';
import { findTool } from '../netns/tool.ts';
import { NodeProcess, processState } from '../local/node-process.ts';
import { findDescendants } from '../local/process-tree.ts';
import { freePorts } from '../ports.ts';
import type { ClockErrors } from './clock-errors.ts';
import { CODE } from './clock-stub.ts';
import { clockSupport } from './clock-support.ts';
import { setClocks } from './set-clocks.ts';

const DAY_MS = 86_400_000;
const POLL = { timeout: 30_000, interval: 10 };
const NOTHING = { wallMovedMs: 0, clockMovedUs: 0 };

/**
 * Serves its clocks over HTTP, and exits if its monotonic clock, which it reads continuously, goes backward. It closes
 * each connection, because a clock jump would expire an idle one just as the client reuses it.
 */
const PROBE = `
  let last = 0;
  (function check() {
    for (let i = 0; i < 1000; i++) {
      const now = performance.now();
      if (now < last) process.exit(1);
      last = now;
    }
    setImmediate(check);
  })();
  require('http')
    .createServer((_, response) => response.setHeader('connection', 'close').end(JSON.stringify([Date.now(), performance.now()])))
    .listen(process.argv[1], '127.0.0.1');`;

const days = (ms: number): number => Math.round(ms / DAY_MS) + 0; // Adding zero turns -0 into 0.
const here = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

function temporaryDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-clock-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Starts a node in a temporary directory. `unprivileged` makes it run as `nobody` if the test runs as root. */
async function startNode(argv: readonly string[], unprivileged = false) {
  const dataDir = temporaryDirectory();
  const node = new NodeProcess('n1', join(dataDir, 'log'), () => {});
  const [command = '', ...args] = argv;
  await node.start(argv, {
    command,
    args,
    ...(unprivileged && { unprivileged: { dataDir, argv } }),
  });
  onTestFinished(async () => {
    await node.kill();
  });
  const pid = node.pid as number;
  const list = (): number[] => [pid, ...findDescendants(pid)];
  const set = (errors: Partial<ClockErrors>): ReturnType<typeof setClocks> =>
    setClocks(
      { list, isPaused: () => node.state === 'paused' },
      { wall: {}, monotonic: {}, ...errors },
    );
  return { node, pid, set };
}

async function startProbe(...wrapper: string[]) {
  const [port] = await freePorts('127.0.0.1', 1);
  const started = await startNode([...wrapper, process.execPath, '-e', PROBE, String(port)]);
  const read = async (): Promise<{ wall: number; monotonic: number }> => {
    const response = await fetch(`http://127.0.0.1:${port}`);
    const [wallMs, monotonicMs] = (await response.json()) as [number, number];
    return { wall: days(wallMs - Date.now()), monotonic: days(monotonicMs) };
  };
  await vi.waitFor(read, POLL);
  return { ...started, read };
}

describe.runIf(clockSupport() === true)('setClocks', () => {
  test('moves and measures both clocks, and never moves the monotonic clock backward', async () => {
    const { set, read } = await startProbe();
    const errors = { wall: { offsetMs: -DAY_MS }, monotonic: { offsetMs: DAY_MS } };
    expect(await set(errors)).toEqual(NOTHING);
    expect(await read()).toEqual({ wall: -1, monotonic: 1 });
    const { wallMovedMs, clockMovedUs } = await set({});
    expect([wallMovedMs, Math.round(clockMovedUs / 1000)]).toEqual([DAY_MS, DAY_MS]);
    expect(await read()).toEqual({ wall: 0, monotonic: 1 });
    expect(await set({})).toEqual(NOTHING);

    for (let i = 0; i < 50; i++) await set({ monotonic: { ratePpm: i % 2 ? 900_000 : -900_000 } });
    const drift = async (): Promise<number> =>
      (await set({ monotonic: { ratePpm: 900_000 } })).clockMovedUs;
    await expect.poll(drift, POLL).toBeGreaterThan(1000);

    await set({ wall: { strobeMs: DAY_MS, periodMs: 3 } });
    for (const wall of [1, 0, 1]) await expect.poll(read, POLL).toEqual({ wall, monotonic: 1 });
  });

  test('respects a pause or a resume, even one that arrives during the call', async () => {
    const errors = { wall: { offsetMs: DAY_MS } };
    const paused = await startProbe();
    await Promise.all([paused.set(errors), paused.node.hold(true)]);
    await paused.set({ wall: { offsetMs: -DAY_MS } });
    await expect.poll(() => processState(paused.pid), POLL).toBe('T');
    await paused.node.hold(false);
    expect(await paused.read()).toMatchObject({ wall: -1 });
    await paused.node.kill();
    expect(await paused.set({})).toEqual(NOTHING);

    const resumed = await startProbe();
    await resumed.node.hold(true);
    await Promise.all([resumed.set(errors), resumed.node.hold(false)]);
    expect(await resumed.read()).toMatchObject({ wall: 1 });
  });

  test('does not let a shell with job control see its child stop', async () => {
    // The shell would go on to exit if it found the probe stopped.
    const { set, read, node } = await startProbe('bash', '-mc', '"$@"; exit', 'bash');
    await set({ wall: { offsetMs: DAY_MS } });
    expect(await read()).toMatchObject({ wall: 1 });
    expect(node.state).toBe('running');
  });

  test('measures nothing in a process that does not read its clock', async () => {
    const { set } = await startNode(['cat']);
    await set({ wall: { offsetMs: DAY_MS } });
    expect(await set({})).toEqual(NOTHING);
  });

  test('tolerates processes that start and exit during the call', async () => {
    const { set, node } = await startNode(['sh', '-c', 'while env true; do :; done']);
    for (let i = 1; i <= 10; i++) await set({ wall: { offsetMs: i } });
    expect(node.state).toBe('running');
  });

  test.runIf(findTool('redis-server'))('reaches an unprivileged Redis server', async () => {
    const [port = 0] = await freePorts('127.0.0.1', 1);
    const { set } = await startNode(
      ['redis-server', '--bind', '127.0.0.1', '--port', `${port}`],
      true,
    );
    const open = (): Promise<RespClient> =>
      RespClient.open({ host: '127.0.0.1', port }, AbortSignal.timeout(POLL.timeout));
    const client = await vi.waitFor(open, POLL);
    onTestFinished(() => client.close());
    await set({ wall: { offsetMs: DAY_MS } });
    const reply = await client.request(['TIME']);
    const [seconds] = reply.type === 'array' ? reply.items : [];
    expect(
      seconds?.type === 'bulk' && days(Number(String(seconds.value)) * 1000 - Date.now()),
    ).toBe(1);
  });

  test.runIf(findTool('etcd'))('reaches etcd, a Go program that bypasses libc', async () => {
    const [url = '', peer] = (await freePorts('127.0.0.1', 2)).map(
      (port) => `http://127.0.0.1:${port}`,
    );
    const flags = [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peer}`,
    ];
    const { set } = await startNode(
      ['etcd', ...flags, '--heartbeat-interval=10', '--election-timeout=100'],
      true,
    );
    const dateHeader = async (): Promise<number> => {
      const [response] = (await once(get(`${url}/version`), 'response')) as [IncomingMessage];
      return days(Date.parse(response.resume().headers.date ?? '') - Date.now());
    };
    expect(await vi.waitFor(dateHeader, POLL)).toBe(0);
    await set({ wall: { offsetMs: -DAY_MS } });
    expect(await dateHeader()).toBe(-1);
    expect(await set({})).toMatchObject({ wallMovedMs: DAY_MS });
  });

  const UNSHARE = ['--user', '--map-root-user', '--pid', '--fork', '--kill-child'];
  const canUnshare = spawnSync('unshare', [...UNSHARE, '--mount-proc', 'true']).status === 0;

  test.runIf(canUnshare)('main.ts sets the clocks of its own PID namespace only', () => {
    const errors = JSON.stringify({ wall: { offsetMs: DAY_MS } });
    // The shell is the init process of the namespace, so it ignores SIGSTOP, like that of a container.
    const script = [
      'bash',
      '-c',
      '"$@" && printf "%(%s)T" -1',
      'bash',
      process.execPath,
      here('main.ts'),
      errors,
    ];
    const output = execFileSync('unshare', [...UNSHARE, '--mount-proc', ...script], {
      encoding: 'utf8',
    });
    const [counters = '', seconds] = output.split('\n');
    expect(JSON.parse(counters)).toEqual(NOTHING);
    expect(days(Number(seconds) * 1000 - Date.now())).toBe(1);
  });

  test.runIf(findTool('as') && findTool('objcopy'))('the stub matches its assembly source', () => {
    const file = join(temporaryDirectory(), 'stub');
    execFileSync('as', [here('clock-stub.s'), '-o', file]);
    execFileSync('objcopy', ['-O', 'binary', '-j', '.text', file]);
    expect(readFileSync(file).toString('hex')).toBe(CODE.toString('hex'));
  });
});
