/** Follows and controls the container of one member. It may also be started, paused or killed by hand. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeName } from '../../base/operation.ts';
import type { Emit, ProcessState, Signal } from '../driver.ts';
import type { Exit } from '../exits/assess-exit.ts';
import { readExitLog } from '../local/node-process.ts';
import { waitAtMost } from '../../base/timers.ts';
import { sendCommand, setFrozen } from './container-commands.ts';
import type { ContainerEvent } from './container-events.ts';
import type { Engine } from './engine.ts';

export interface ContainerContext {
  readonly engine: Engine;
  readonly logDir: string;
  readonly emit: Emit;
}

/** Maps the exit code of a killed process, 128 plus the signal number, to the signal. */
export const SIGNALS: Readonly<Record<number, string>> = {
  134: 'SIGABRT',
  137: 'SIGKILL',
  139: 'SIGSEGV',
  143: 'SIGTERM',
};
const COMMANDS = { kill: ['kill'], stop: ['stop', '-t', '1'], shutdown: ['stop'] } as const;
/** How long to wait for the last output of a container that has exited. */
const LOG_TIMEOUT_MS = 2_000;
/** How long the engine may take to report the exit of a container that it has stopped. */
const EXIT_TIMEOUT_MS = 20_000;

export function describeExit(node: NodeName, code: number, logFile: string, offset = 0): Exit {
  const signal = SIGNALS[code] ?? null;
  return { node, code: signal === null ? code : null, signal, ...readExitLog(logFile, offset) };
}

export abstract class Container {
  readonly node: NodeName;
  readonly name: string;
  protected readonly context: ContainerContext;
  protected readonly logFile: string;
  protected state: ProcessState = 'down';
  /** The pid of the container's first process on the engine's host, if it is known. */
  protected pid: number | undefined;
  /** Resolves at the next start. */
  protected started = Promise.withResolvers<void>();
  /** Resolves when the last incarnation has exited and its output has been logged. */
  #gone: Promise<void> = Promise.resolve();
  #onDie: (code: number) => void = () => {};
  #exitedAt = '0';
  #exitCode = 0;
  #resumedAt = 0;
  /** The size of the log at the end of the previous incarnation. The event of a start may follow the first output. */
  #logOffset: number | undefined;
  #expected = false;
  /** The number of signals and changes of state so far, and of the signals that are being sent. */
  #disturbances = 0;
  #pendingSignals = 0;

  constructor(context: ContainerContext, node: NodeName, name: string) {
    this.context = context;
    this.node = node;
    this.name = name;
    this.logFile = join(context.logDir, `${node}.log`);
  }

  /** Logs the output of the incarnation that has just started, and resolves at its end. `since` is the engine's time. */
  protected abstract follow(since: string): Promise<unknown>;

  signal(signal: Signal): Promise<boolean> {
    this.#disturbances += 1;
    this.#pendingSignals += 1;
    return this.#send(signal).finally(() => (this.#pendingSignals -= 1));
  }

  /**
   * Returns a function that tells whether the container has been running ever since this call. The engine's events arrive
   * too late for that, so every signal counts from the moment at which it is requested.
   */
  watchDisturbances(): () => boolean {
    const wasRunning = this.state === 'running' && this.#pendingSignals === 0;
    const before = this.#disturbances;
    return () => wasRunning && this.#disturbances === before;
  }

  async #send(signal: Signal): Promise<boolean> {
    const { engine } = this.context;
    if (this.state === 'down') return false;
    if (signal === 'pause' || signal === 'resume') {
      const changed = await setFrozen(engine, this.name, signal === 'pause');
      if (changed) this.#setPaused(signal === 'pause');
      return changed;
    }
    this.#expected = true;
    const changed = await sendCommand(engine, this.name, COMMANDS[signal]);
    await waitAtMost(EXIT_TIMEOUT_MS, this.#gone);
    return changed && (signal !== 'shutdown' || SIGNALS[this.#exitCode] !== 'SIGKILL');
  }

  /** Ignores the events and the output from before this time, which the engine repeats for a resumed container. */
  skipUntil(seconds: number): void {
    this.#resumedAt = seconds;
    this.#exitedAt = String(seconds);
  }

  /** Handles the engine's events in order. */
  handleEvent({ action, time, exitCode }: ContainerEvent): void {
    if (Number(time) < this.#resumedAt) return;
    if (action === 'start') {
      this.#expected = false;
      this.setState('running');
      this.#gone = this.#watch(this.follow(this.#exitedAt));
      this.started.resolve();
      this.started = Promise.withResolvers();
    } else if (action === 'die') {
      this.#exitedAt = time;
      this.#exitCode = exitCode;
      this.pid = undefined;
      this.setState('down');
      this.#onDie(exitCode);
    } else this.#setPaused(action === 'pause');
  }

  /** Reports an unexpected exit. */
  protected onExit(exit: Exit): void {
    this.context.emit({ type: 'exit', ...exit });
  }

  protected setState(state: ProcessState): void {
    this.state = state;
    this.#disturbances += 1;
    this.context.emit({ type: 'state', node: this.node, state, pid: this.pid });
  }

  #setPaused(paused: boolean): void {
    if (this.state !== 'down') this.setState(paused ? 'paused' : 'running');
  }

  async #watch(output: Promise<unknown>): Promise<void> {
    const [code, expected] = await new Promise<[number, boolean]>((resolve) => {
      this.#onDie = (exitCode) => resolve([exitCode, this.#expected]);
    });
    await waitAtMost(LOG_TIMEOUT_MS, output);
    if (!expected) this.onExit(describeExit(this.node, code, this.logFile, this.#logOffset));
    this.#logOffset = statSync(this.logFile, { throwIfNoEntry: false })?.size;
  }
}
