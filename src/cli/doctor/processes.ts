/**
 * Checks whether this machine can run a cluster of plain processes. It treats a child process like a replica: starts
 * it, talks to it over loopback, pauses and resumes it, and stops it by closing its stdin.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { inTime } from '../../harness/cluster/in-time.ts';
import { fails, works, type Finding } from './finding.ts';

/** A loopback echo server that prints its port and exits when its stdin closes. */
const ECHO = `
  const server = require('node:net').createServer((socket) => socket.setNoDelay(true).pipe(socket));
  server.listen(0, '127.0.0.1', () => console.log(server.address().port));
  process.stdin.on('end', () => process.exit(0)).resume();`;

const ROUND_TRIPS = 200;
/** How long a paused process must stay silent to count as paused. */
const SILENCE_MS = 60;
const PATIENCE_MS = 2_000;

export async function examineProcesses(): Promise<Finding[]> {
  const began = performance.now();
  const child = spawn(process.execPath, ['-e', ECHO], { stdio: ['pipe', 'pipe', 'ignore'] });
  let socket: Socket | undefined;
  try {
    const port = Number(await firstLine(child));
    const startMs = performance.now() - began;
    socket = await dial(port);
    const roundTripUs = await roundTrips(socket);
    const pause = await pauseTrouble(child, socket);
    await end(child);
    const says = `a process started in ${startMs.toFixed(0)} ms, loopback round trip ${roundTripUs.toFixed(0)} µs`;
    return [works('clusters', 'process', says, true), pausing(pause)];
  } catch (error) {
    const mend =
      'Nodes are child processes that listen on 127.0.0.1. Check whether a sandbox or firewall blocks this.';
    return [fails('clusters', 'process', (error as Error).message, mend, true)];
  } finally {
    socket?.destroy();
    child.kill('SIGKILL');
  }
}

function pausing(trouble: string | undefined): Finding {
  return trouble === undefined
    ? works('faults', 'pause-kill', 'processes can be paused, resumed and stopped')
    : fails(
        'faults',
        'pause-kill',
        trouble,
        'Inject faults on a system that supports POSIX signals.',
      );
}

async function firstLine(child: ChildProcess): Promise<string> {
  const ended = new Promise<never>((_, reject) => {
    child.on('error', reject);
    child.on('exit', (code) =>
      reject(new Error(`a child process exited immediately (exit ${code})`)),
    );
  });
  const lines = createInterface({ input: child.stdout as Readable });
  const line = once(lines, 'line') as Promise<[string]>;
  const [first] = await within('a child process printed nothing', Promise.race([line, ended]));
  return first;
}

async function dial(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  // Errors reach the caller through `once` or as a timeout.
  socket.on('error', () => {});
  await within('could not connect to 127.0.0.1', once(socket, 'connect'));
  return socket;
}

/** Returns the median round-trip time of one byte, in microseconds. */
async function roundTrips(socket: Socket): Promise<number> {
  const times: number[] = [];
  for (let i = 0; i < ROUND_TRIPS; i++) {
    const began = performance.now();
    await echo(socket);
    times.push((performance.now() - began) * 1_000);
  }
  return times.toSorted((a, b) => a - b)[ROUND_TRIPS / 2] as number;
}

async function echo(socket: Socket): Promise<void> {
  socket.write('.');
  await within('the echo server did not respond', once(socket, 'data'));
}

/** Verifies that a paused process is silent and a resumed one responds. Returns the problem, if any. */
async function pauseTrouble(child: ChildProcess, socket: Socket): Promise<string | undefined> {
  if (!child.kill('SIGSTOP')) return 'a process could not be paused';
  let answered = false;
  const answer = echo(socket).then(() => (answered = true));
  await new Promise((resolve) => setTimeout(resolve, SILENCE_MS));
  const wasSilent = !answered;
  child.kill('SIGCONT');
  await answer;
  return wasSilent ? undefined : 'a paused process kept responding';
}

async function end(child: ChildProcess): Promise<void> {
  child.stdin?.end();
  await within('a process whose stdin was closed did not exit', once(child, 'exit'));
}

function within<T>(otherwise: string, work: Promise<T>): Promise<T> {
  return inTime(PATIENCE_MS, work, () => new Error(`${otherwise} within ${PATIENCE_MS} ms`));
}
