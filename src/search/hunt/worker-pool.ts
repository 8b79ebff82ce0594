/**
 * Runs the tasks of a hunt in child processes, so that clusters do not delay each other's clients, and a crash in a
 * target's client costs only one run.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Outcomes, Task, WorkerMessage, WorkerResponse } from './hunt-task.ts';

/** How long a worker may take to remove its cluster. After it is killed, the cluster's supervisor does that. */
const ABORT_GRACE_MS = 60_000;
const STDERR_TAIL_CHARS = 2000;

export class WorkerPool implements AsyncDisposable {
  /** The worker that finished last gets the next task, which can therefore use its cluster. */
  readonly #idle: Worker[] = [];
  readonly #entry: URL;

  /** `entry` is a module that calls `serveTasks`. */
  constructor(entry: URL) {
    this.#entry = entry;
  }

  /** Resolves with null if `stop` aborted the task, and rejects if it failed or its process exited. */
  async perform<T extends Task>(task: T, stop: AbortSignal): Promise<Outcomes[T['kind']] | null> {
    const worker = this.#idle.pop() ?? new Worker(this.#entry);
    const response = await worker.perform(task, stop);
    this.#idle.push(worker);
    if ('error' in response) throw new Error(response.error);
    return response.outcome as Outcomes[T['kind']] | null;
  }

  /** Ends the idle workers and their clusters. Returns the resources that could not be removed. */
  async closeIdle(): Promise<string[]> {
    return (await Promise.all(this.#idle.splice(0).map((worker) => worker.close()))).flat();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.closeIdle();
  }
}

class Worker {
  readonly #child: ChildProcess;

  readonly #exited: Promise<unknown>;
  #onExit: (error: Error) => void = () => {};
  #exitError: Error | undefined;
  #stderr = '';

  constructor(entry: URL) {
    // The process has its own group, so that Ctrl-C reaches only the parent, which then aborts the tasks.
    this.#child = fork(entry, {
      detached: process.platform !== 'win32',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#stderr = (this.#stderr + chunk.toString()).slice(-STDERR_TAIL_CHARS);
    });
    this.#exited = once(this.#child, 'exit')
      .then(([code, signal]) => signal ?? `code ${code}`, String)
      .then((status) => {
        this.#exitError = new Error(`the worker process exited (${status})\n${this.#stderr}`);
        this.#onExit(this.#exitError);
      });
  }

  async perform(task: Task, stop: AbortSignal): Promise<WorkerResponse> {
    if (this.#exitError !== undefined) throw this.#exitError;
    const { promise, resolve, reject } = Promise.withResolvers<WorkerResponse>();
    let timer: NodeJS.Timeout | undefined;
    const abort = (): void => {
      this.#send({ kind: 'abort' });
      timer = setTimeout(() => this.#child.kill('SIGKILL'), ABORT_GRACE_MS);
    };
    this.#onExit = reject;
    this.#child.once('message', resolve);
    this.#send(task);
    stop.addEventListener('abort', abort);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      stop.removeEventListener('abort', abort);
    }
  }

  async close(): Promise<Outcomes['close']> {
    const response = await this.perform({ kind: 'close' }, AbortSignal.timeout(0)).catch(
      () => null,
    );
    const left = response !== null && 'outcome' in response ? response.outcome : null;
    if (this.#child.connected) this.#child.disconnect();
    await this.#exited;
    this.#child.stderr?.destroy();
    return (left ?? []) as Outcomes['close'];
  }

  #send(message: WorkerMessage): void {
    // If the channel has closed, the exit of the process reports the problem.
    this.#child.send(message, () => {});
  }
}
