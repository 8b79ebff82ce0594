/**
 * Runs one node's process in its own process group, and pauses, resumes and kills it together with its descendants and
 * daemons. Its stdin stays open for the lifetime of this process, so a node that watches stdin exits with hermes.
 */
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, fchownSync, fstatSync, openSync, readSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import type { NodeName } from '../../base/operation.ts';
import { OutputCapture } from '../../history/log-writer.ts';
import type { Command, ProcessState } from '../driver.ts';
import type { Exit } from '../exits/assess-exit.ts';
import { shortenTraces } from '../exits/failure-reports.ts';
import { runTool } from '../netns/tool.ts';
import { guardMarks, spawnGroup } from '../watchdog.ts';
import { sleep, waitUntil } from '../../base/timers.ts';
import { prepareSpawn } from './drop-root.ts';
import { NodeCensus } from './node-census.ts';
import {
  createMarkPrefix,
  findDescendants,
  findParents,
  listMarks,
  MARKER_VARIABLE,
  readProc,
  readStat,
} from './process-tree.ts';

const POLL_INTERVAL_MS = 2;
const EXIT_POLLING = { intervalMs: POLL_INTERVAL_MS, maxIntervalMs: 50 };
const STATE_TIMEOUT_MS = 1_000;
/** Some init processes reap orphans only every few seconds, and that of a container may never do so. */
const REAP_TIMEOUT_MS = 5_000;
/** A daemon may keep its data outside of the run, so it gets enough time for a clean shutdown. */
const DAEMON_GRACE_MS = 3_000;
/** The limit matters only if a process that hermes may not signal keeps starting others. */
const MAX_SIGNAL_ROUNDS = 10;
const TAIL_LINES = 20;
const OUTPUT_LINES = 200;
const TAIL_BYTES = 16_384;
/** This holds the trace of a stack overflow in the JVM or in Python, which has about 1,000 frames. */
const SCANNED_BYTES = 1_048_576;

export class NodeProcess {
  readonly node: NodeName;
  /** Resolves when the most recently started process has exited. */
  #gone: Promise<void> = Promise.resolve();
  readonly logFile: string;
  /** Whether the latest `stop` had to kill a process. */
  wasForced = false;
  readonly #onExit: (exit: Exit) => void;
  #child: ChildProcess | undefined;
  readonly #census: NodeCensus;
  #marker: string = randomUUID();
  /** The command line of a test file's process, which is a user's shell command and brings its own marker. */
  #userCommand: readonly string[] | undefined;
  #releaseMarks: () => void = () => {};
  /** The killed processes that a restart must wait for. */
  readonly #killed = new Set<number>();
  #daemonsStopped: Promise<void> = Promise.resolve();
  #output: OutputCapture | undefined;
  /** The size of the output when the most recent process started. */
  #logOffset = 0;
  #paused = false;
  #expected = false;
  #stoppingGroup: number | undefined;

  /** `namespace` is the file of the node's own network namespace, if it has one. */
  constructor(node: NodeName, logFile: string, onExit: (exit: Exit) => void, namespace?: string) {
    this.#census = new NodeCensus(namespace);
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
    const ownMarker = this.#findOwnMarker(program);
    this.#marker = ownMarker ?? this.#marker;
    this.#userCommand = ownMarker === undefined ? undefined : argv;
    const env = { ...program.env, [MARKER_VARIABLE]: this.#marker };
    // A test file's process changes to the test's directory, against which its relative search paths must resolve.
    const directory = ownMarker === undefined ? program.directory : undefined;
    const { argv: line, options, account } = prepareSpawn(argv, { ...program, env, directory });
    const log = (this.#output ??= new OutputCapture(this.logFile)).descriptor;
    this.#logOffset = fstatSync(log).size;
    // A program that logs to /dev/stderr reopens the file, which only its owner may do.
    if (account !== undefined) fchownSync(log, account.uid >>> 0, account.gid >>> 0);
    this.#releaseMarks = guardMarks(listMarks(this.#marker));
    const child = spawnGroup([...createMarkPrefix(this.#marker), ...line], {
      ...options,
      stdio: ['pipe', log, log],
    });
    this.#expected = false;
    this.#paused = false;
    this.#child = child;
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

  /**
   * A test file names the run and the node in its markers. Any other value, such as one that a target has copied from an
   * inherited environment, would also select the processes of other nodes and runs.
   */
  #findOwnMarker({ env }: Command): string | undefined {
    const marker = env?.[MARKER_VARIABLE];
    const isOwn = marker?.endsWith(`/${this.node}`) && marker !== process.env[MARKER_VARIABLE];
    return isOwn ? marker : undefined;
  }

  async hold(paused: boolean): Promise<boolean> {
    const pids = this.#signal(paused ? 'SIGSTOP' : 'SIGCONT');
    if (pids.length === 0) return false;
    this.#paused = paused;
    const polling = { intervalMs: POLL_INTERVAL_MS, timeoutMs: STATE_TIMEOUT_MS };
    // The other threads of a process keep running until one of them has received the signal.
    await waitUntil(async () => !this.#paused || !(await isAnyInState(pids, /[RSI]/)), polling);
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
    this.#output?.flush();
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
    if (this.#userCommand === undefined) sendSignal(-pid, 'SIGTERM');
    else void terminateTree(pid, this.#userCommand, () => this.#stoppingGroup !== pid);
    this.wasForced = false;
    if (!(await awaitExit(graceMs))) {
      sendSignal(-pid, 'SIGINT');
      this.wasForced = !(await awaitExit(graceMs / 2));
    }
    this.#stoppingGroup = undefined;
    if (this.#child === child) {
      this.#signal('SIGKILL', () => []);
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

  /** Sends a signal to the process group, the descendants and the daemons. Returns the pids that received it. */
  #signal(signal: NodeJS.Signals, listOthers = () => this.#census.list(this.#marker)): number[] {
    const { pid } = this;
    if (pid === undefined) return [];
    const tree = [pid, ...findDescendants(pid)];
    const pids = new Set([...tree, ...listOthers()]);
    sendSignal(-pid, signal);
    const signalled = [...pids].filter((each) => sendSignal(each, signal));
    // A process may have started another one between the search and its own signal.
    for (let round = 1; signal !== 'SIGCONT' && round < MAX_SIGNAL_ROUNDS; round++) {
      const added = listOthers().filter((each) => !pids.has(each));
      if (added.length === 0) break;
      for (const each of added) pids.add(each);
      signalled.push(...added.filter((each) => sendSignal(each, signal)));
    }
    // The workers of a target's server hold no lock file, so they need not delay its restart.
    for (const each of signal === 'SIGKILL' ? signalled : [])
      if (this.#userCommand !== undefined || !tree.includes(each)) this.#killed.add(each);
    return signalled;
  }

  #onChildExit(code: number | null, signal: string | null, resolve: () => void): void {
    const pid = this.pid;
    this.#child = undefined;
    this.#paused = false;
    if (pid !== undefined && pid !== this.#stoppingGroup) this.#killRest(pid);
    const output = this.#output as OutputCapture;
    output.flush();
    resolve();
    // A mask must not change how an exit is assessed, so the exit has the original text until it is reported.
    if (!this.#expected)
      this.#onExit({
        node: this.node,
        code,
        signal,
        ...readExitLog(output.descriptor, this.#logOffset),
      });
  }

  /** The children of an exited node must not outlive it. */
  #killRest(pid: number): void {
    sendSignal(-pid, 'SIGKILL');
    this.#daemonsStopped = this.#daemonsStopped
      .then(() => this.#stopDaemons())
      .then(this.#releaseMarks);
  }

  async #stopDaemons(): Promise<void> {
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGKILL'] as const) {
      const pids = this.#census.list(this.#marker);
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
  const startTimes = new Map(
    [root, ...parents.map(([pid]) => pid)].map((pid) => [pid, readStat(pid).startTime]),
  );
  // The shell that runs the command forwards nothing, unless the command has replaced it.
  const isShell = (await readCommandLine(root)).startsWith(argv.slice(0, 2).join(' '));
  const terminate = async (pid: number): Promise<void> => {
    if (isCancelled()) return;
    // A process may have exited long before its parent, and its pid may have been reused.
    if (readStat(pid).startTime === startTimes.get(pid)) sendSignal(pid, 'SIGTERM');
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
  if (process.platform === 'linux') return readStat(pid).state;
  return (await runTool(['ps', '-o', 'stat=', '-p', String(pid)]).catch(() => ''))
    .trim()
    .slice(0, 1);
}

function isAnyAlive(pids: readonly number[]): Promise<boolean> {
  return isAnyInState(pids, /[^Z]/);
}

async function isAnyInState(pids: readonly number[], pattern: RegExp): Promise<boolean> {
  const states = await Promise.all(pids.map(processState));
  return states.some((state) => pattern.test(state));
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

/** `offset` is the size that the log had when the process started. */
export function readExitLog(file: string | number, offset = 0): Pick<Exit, 'log' | 'output'> {
  return { log: lastLines(file), output: lastLines(file, OUTPUT_LINES, offset) };
}

/** Removes the colors of a terminal, and the carriage returns before its newlines. */
export function toPlainText(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/\r+$/gm, '');
}

/** Returns the last lines of a log without reading the whole file. Stack traces are shortened, so that their errors remain. */
export function lastLines(file: string | number, count = TAIL_LINES, offset = 0): string[] {
  let log: number | undefined;
  try {
    log = typeof file === 'string' ? openSync(file, 'r') : file;
    const { size } = fstatSync(log);
    const bytes = Buffer.alloc(Math.min(size - offset, SCANNED_BYTES));
    readSync(log, bytes, 0, bytes.length, size - bytes.length);
    const text = shortenTraces(toPlainText(bytes.toString('utf8')));
    // The rest of a secret would not be recognized.
    const tail =
      text.length > TAIL_BYTES ? text.slice(-TAIL_BYTES).replace(/^\S{1,512}/, '') : text;
    return tail.trimEnd().split('\n').slice(-count);
  } catch {
    return [];
  } finally {
    if (log !== undefined && log !== file) closeSync(log);
  }
}
