/**
 * Checks whether this machine can run a cluster of plain processes. It treats a child process like a replica: starts
 * it, talks to it over loopback, pauses and resumes it, and stops it by closing its stdin.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { withTimeout } from '../../base/timers.ts';
import { failed, passed, type Finding } from './finding.ts';

/** A loopback echo server that prints its port and exits when its stdin closes. */
const ECHO = `
  const server = require('node:net').createServer((socket) => socket.setNoDelay(true).pipe(socket));
  server.listen(0, '127.0.0.1', () => console.log(server.address().port));
  process.stdin.on('end', () => process.exit(0)).resume();`;

const ROUND_TRIPS = 200;
/** How long a paused process must stay silent to count as paused. */
const SILENCE_MS = 60;
const STEP_TIMEOUT_MS = 2_000;

export async function examineProcesses(): Promise<Finding[]> {
  const startedAt = performance.now();
  const child = spawn(process.execPath, ['-e', ECHO], { stdio: ['pipe', 'pipe', 'ignore'] });
  let socket: Socket | undefined;
  try {
    const port = Number(await firstLine(child));
    const startMs = performance.now() - startedAt;
    socket = await dial(port);
    const roundTripUs = await measureRoundTrip(socket);
    const pause = await checkPause(child, socket);
    await stopChild(child);
    const description = `a process started in ${startMs.toFixed(0)} ms, loopback round trip ${roundTripUs.toFixed(0)} µs`;
    return [passed('clusters', 'process', description, true), pauseFinding(pause)];
  } catch (error) {
    const fix =
      'Nodes are child processes that listen on 127.0.0.1. Check whether a sandbox or firewall blocks this.';
    return [failed('clusters', 'process', (error as Error).message, fix, true)];
  } finally {
    socket?.destroy();
    child.kill('SIGKILL');
  }
}

function pauseFinding(problem: string | undefined): Finding {
  return problem === undefined
    ? passed('faults', 'pause-kill', 'processes can be paused, resumed and stopped')
    : failed(
        'faults',
        'pause-kill',
        problem,
        'Inject faults on a system that supports POSIX signals.',
      );
}

async function firstLine(child: ChildProcess): Promise<string> {
  const exited = new Promise<never>((_, reject) => {
    child.on('error', reject);
    child.on('exit', (code) =>
      reject(new Error(`a child process exited immediately (exit ${code})`)),
    );
  });
  const lines = createInterface({ input: child.stdout as Readable });
  const line = once(lines, 'line') as Promise<[string]>;
  const [first] = await withStepTimeout(
    'a child process printed nothing',
    Promise.race([line, exited]),
  );
  return first;
}

async function dial(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  // Socket errors reach the caller through `events.once` or as a timeout.
  socket.on('error', () => {});
  await withStepTimeout('could not connect to 127.0.0.1', once(socket, 'connect'));
  return socket;
}

/** Returns the median round-trip time of one byte, in microseconds. */
async function measureRoundTrip(socket: Socket): Promise<number> {
  const times: number[] = [];
  for (let i = 0; i < ROUND_TRIPS; i++) {
    const startedAt = performance.now();
    await echo(socket);
    times.push((performance.now() - startedAt) * 1_000);
  }
  return times.toSorted((a, b) => a - b)[ROUND_TRIPS / 2] as number;
}

async function echo(socket: Socket): Promise<void> {
  socket.write('.');
  await withStepTimeout('the echo server did not respond', once(socket, 'data'));
}

/** Verifies that a paused process is silent and a resumed one responds. Returns the problem, if any. */
async function checkPause(child: ChildProcess, socket: Socket): Promise<string | undefined> {
  if (!child.kill('SIGSTOP')) return 'a process could not be paused';
  let responded = false;
  const response = echo(socket).then(() => (responded = true));
  await new Promise((resolve) => setTimeout(resolve, SILENCE_MS));
  const wasSilent = !responded;
  child.kill('SIGCONT');
  await response;
  return wasSilent ? undefined : 'a paused process kept responding';
}

async function stopChild(child: ChildProcess): Promise<void> {
  child.stdin?.end();
  await withStepTimeout('a process whose stdin was closed did not exit', once(child, 'exit'));
}

function withStepTimeout<T>(failure: string, work: Promise<T>): Promise<T> {
  return withTimeout(
    STEP_TIMEOUT_MS,
    work,
    () => new Error(`${failure} within ${STEP_TIMEOUT_MS} ms`),
  );
}
