/**
 * Runs one node's process in its own process group, and pauses, resumes and kills it together with its descendants. Its
 * stdin stays open for the lifetime of this process, so a node that watches stdin exits with hermes.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fchownSync, fstatSync, mkdirSync, openSync, readSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { NodeName } from '../../base/operation.ts';
import type { Command, Exit, ProcessState } from '../driver.ts';
import { runTool } from '../netns/tool.ts';
import { spawnGroup } from '../watchdog.ts';
import { sleep, waitUntil } from '../../base/timers.ts';
import { prepareSpawn } from './drop-root.ts';
import {
  findDescendants,
  findMarked,
  findParents,
  MARKER_VARIABLE,
  readProc,
} from './process-tree.ts';

const POLL_INTERVAL_MS = 2;
const EXIT_POLLING = { intervalMs: POLL_INTERVAL_MS, maxIntervalMs: 50 };
const STATE_TIMEOUT_MS = 1_000;
/** Some init processes reap orphans only every few seconds, and that of a container may never do so. */
const REAP_TIMEOUT_MS = 5_000;
/** A daemon may keep its data outside of the run, so it gets enough time for a clean shutdown. */
const DAEMON_GRACE_MS = 3_000;
const TAIL_LINES = 20;
const TAIL_BYTES = 16_384;

export class NodeProcess {
  readonly node: NodeName;
  /** Resolves when the most recently started process has exited. */
  #gone: Promise<void> = Promise.resolve();
  readonly logFile: string;
  readonly #onExit: (exit: Exit) => void;
  #child: ChildProcess | undefined;
  #marker: string | undefined;
  /** The descendants of a marked program that have been killed. */
  readonly #killed = new Set<number>();
  #daemonsStopped: Promise<void> = Promise.resolve();
  #paused = false;
  #expected = false;
  #stoppingGroup: number | undefined;

  constructor(node: NodeName, logFile: string, onExit: (exit: Exit) => void) {
    this.node = node;
    this.logFile = logFile;
    this.#onExit = onExit;
  }

  get state(): ProcessState {
    if (this.#child === undefined) return 'down';
    return this.#paused ? 'paused' : 'running';
  }

  /** The pid, which is also the process group id, or undefined if the process is not running. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** `argv` is the program's command line, after any prefix that enters the node's namespace. */
  async start(argv: readonly string[], program: Command): Promise<void> {
    if (this.#child !== undefined) throw new Error(`${this.node} is already running`);
    const { argv: line, options, account } = prepareSpawn(argv, program);
    mkdirSync(dirname(this.logFile), { recursive: true });
    const log = openSync(this.logFile, 'a');
    // A program that logs to /dev/stderr reopens the file, which only its owner may do.
    if (account !== undefined) fchownSync(log, account.uid >>> 0, account.gid >>> 0);
    const child = spawnGroup(line, { ...options, stdio: ['pipe', log, log] });
    closeSync(log);
    this.#expected = false;
    this.#paused = false;
    this.#child = child;
    this.#marker = program.env?.[MARKER_VARIABLE];
    if (program.stdin !== undefined) child.stdin?.write(program.stdin);
    this.#gone = new Promise((resolve) => {
      child.once('exit', (code, signal) => this.#onChildExit(code, signal, resolve));
      child.once('error', () => resolve());
    });
    await once(child, 'spawn').catch((error: Error) => {
      this.#child = undefined;
      throw new Error(`${this.node} cannot be started: ${error.message}`);
    });
  }

  async hold(paused: boolean): Promise<boolean> {
    if (this.#child === undefined || !this.#signal(paused ? 'SIGSTOP' : 'SIGCONT')) return false;
    this.#paused = paused;
    return this.#waitForState((state) => (state === 'T') === paused);
  }

  /** Sends SIGKILL. Returns false if the process was already down. */
  async kill(): Promise<boolean> {
    if (this.#child === undefined) return false;
    this.#expected = true;
    this.#signal('SIGKILL');
    await this.#gone;
    return true;
  }

  /**
   * Closes stdin and sends SIGTERM. After `graceMs`, it sends SIGINT, without which PostgreSQL waits for its clients to
   * disconnect. It kills whatever remains after half as long again. Daemons are stopped last, because the program may
   * need them while it shuts down.
   */
  async stop(graceMs: number): Promise<boolean> {
    const wasRunning = await this.#stopGroup(graceMs);
    await this.#daemonsStopped;
    return wasRunning;
  }

  async #stopGroup(graceMs: number): Promise<boolean> {
    const child = this.#child;
    // The cleanup must not leave the rest of a node whose graceful stop is still in progress.
    if (child === undefined && this.#stoppingGroup !== undefined)
      this.#killRest(this.#stoppingGroup);
    if (child?.pid === undefined) return false;
    this.#expected = true;
    child.stdin?.end();
    if (this.#paused) this.#signal('SIGCONT');
    const { pid } = child;
    const descendants = findDescendants(pid);
    // A script or a package manager may exit while the server that it started is still shutting down.
    const hasExited = async (): Promise<boolean> =>
      this.#child !== child && !(sendSignal(-pid, 0) && (await isAnyAlive(descendants)));
    const awaitExit = (timeoutMs: number): Promise<boolean> =>
      waitUntil(hasExited, { ...EXIT_POLLING, timeoutMs });
    this.#stoppingGroup = pid;
    if (this.#marker === undefined) sendSignal(-pid, 'SIGTERM');
    else void terminateTree(pid, child.spawnargs, () => this.#stoppingGroup !== pid);
    if (!(await awaitExit(graceMs))) {
      sendSignal(-pid, 'SIGINT');
      await awaitExit(graceMs / 2);
    }
    this.#stoppingGroup = undefined;
    if (this.#child === child) {
      this.#signal('SIGKILL', []);
      await this.#gone;
    } else if (this.#child === undefined) this.#killRest(pid);
    return true;
  }

  /**
   * Waits until the killed descendants no longer exist. A server that finds the pid of its predecessor in a lock file
   * refuses to start, even if that process is a zombie.
   */
  async waitUntilReaped(): Promise<void> {
    await this.#daemonsStopped;
    const pids = [...this.#killed];
    this.#killed.clear();
    await waitUntil(() => pids.every((pid) => !sendSignal(pid, 0)), {
      intervalMs: POLL_INTERVAL_MS,
      timeoutMs: REAP_TIMEOUT_MS,
    });
  }

  /** Sends a signal to the process group, to any descendants in other groups, and to `daemons`. */
  #signal(signal: NodeJS.Signals, daemons: readonly number[] = this.#findMarked()): boolean {
    const { pid } = this;
    if (pid === undefined) return false;
    const descendants = [...findDescendants(pid), ...daemons];
    const sent = sendSignal(-pid, signal);
    for (const each of descendants) sendSignal(each, signal);
    if (signal === 'SIGKILL' && this.#marker !== undefined)
      for (const each of descendants) this.#killed.add(each);
    return sent;
  }

  #findMarked(): number[] {
    return this.#marker === undefined ? [] : findMarked(this.#marker);
  }

  #onChildExit(code: number | null, signal: string | null, resolve: () => void): void {
    const pid = this.pid;
    this.#child = undefined;
    this.#paused = false;
    if (pid !== undefined && pid !== this.#stoppingGroup) this.#killRest(pid);
    resolve();
    if (!this.#expected)
      this.#onExit({ node: this.node, code, signal, log: lastLines(this.logFile) });
  }

  /** The children of an exited node must not outlive it. */
  #killRest(pid: number): void {
    sendSignal(-pid, 'SIGKILL');
    this.#daemonsStopped = this.#daemonsStopped.then(() => this.#stopDaemons());
  }

  async #stopDaemons(): Promise<void> {
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGKILL'] as const) {
      const pids = this.#findMarked();
      if (pids.length === 0) return;
      // A server stops its own workers in the right order.
      const workers = signal === 'SIGKILL' ? [] : pids.flatMap(findDescendants);
      for (const pid of pids) if (!workers.includes(pid)) sendSignal(pid, signal);
      const polling = { ...EXIT_POLLING, timeoutMs: DAEMON_GRACE_MS };
      await waitUntil(async () => !(await isAnyAlive(pids)), polling);
    }
  }

  async #waitForState(matches: (state: string) => boolean): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < STATE_TIMEOUT_MS; waitedMs += POLL_INTERVAL_MS) {
      const { pid } = this;
      if (pid === undefined) return false;
      if (matches(await processState(pid))) return true;
      await sleep(POLL_INTERVAL_MS);
    }
    return false;
  }
}

/**
 * Sends SIGTERM to the main process of a user's command, as a container runtime does, and to any other one once its parent
 * has exited. Parents forward the signal or stop their workers themselves, and many servers exit at a second signal.
 */
async function terminateTree(
  root: number,
  argv: readonly string[],
  isCancelled: () => boolean,
): Promise<void> {
  const parents = [...findParents(root)];
  // The shell that runs the command forwards nothing, unless the command has replaced it.
  const isShell = (await readCommandLine(root)).startsWith(argv.slice(0, 2).join(' '));
  const terminate = async (pid: number): Promise<void> => {
    if (isCancelled()) return;
    sendSignal(pid, 'SIGTERM');
    const children = parents.filter(([, parent]) => parent === pid);
    if (children.length > 0 && !(pid === root && isShell))
      await waitUntil(async () => !(await isAnyAlive([pid])), { ...EXIT_POLLING, isCancelled });
    await Promise.all(children.map(([child]) => terminate(child)));
  };
  await terminate(root);
}

async function readCommandLine(pid: number): Promise<string> {
  if (process.platform === 'linux') return readProc(`${pid}/cmdline`).replaceAll('\0', ' ');
  return runTool(['ps', '-o', 'args=', '-p', String(pid)]).catch(() => '');
}

/** Returns the kernel's state code for a process, such as `T` for stopped, or an empty string if it has exited. */
export async function processState(pid: number): Promise<string> {
  if (process.platform === 'linux') {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
    // The state follows the command name, which is in parentheses and may contain any character.
    return stat.slice(stat.lastIndexOf(')') + 2, stat.lastIndexOf(')') + 3);
  }
  return (await runTool(['ps', '-o', 'stat=', '-p', String(pid)]).catch(() => ''))
    .trim()
    .slice(0, 1);
}

async function isAnyAlive(pids: readonly number[]): Promise<boolean> {
  const states = await Promise.all(pids.map(processState));
  return states.some((state) => state !== '' && state !== 'Z');
}

/** Signals a process, or a group if `pid` is negative. Returns false if it does not exist. */
export function sendSignal(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    process.kill(pid, signal);
    return true;
  } catch {
    return false;
  }
}

/** Returns the last lines of a log without reading the whole file. */
export function lastLines(file: string, count = TAIL_LINES): string[] {
  let log: number | undefined;
  try {
    log = openSync(file, 'r');
    const { size } = fstatSync(log);
    const bytes = Buffer.alloc(Math.min(size, TAIL_BYTES));
    readSync(log, bytes, 0, bytes.length, size - bytes.length);
    return bytes.toString('utf8').trimEnd().split('\n').slice(-count);
  } catch {
    return [];
  } finally {
    if (log !== undefined) closeSync(log);
  }
}
