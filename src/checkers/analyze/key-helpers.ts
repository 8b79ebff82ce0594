/** Manages the helper threads of a checker worker. They are started and stopped by the worker's parent thread. */
import { extname } from 'node:path';
import type { Worker } from 'node:worker_threads';
import type { CheckProgress } from '../linearizable.ts';
import { type KeyQueue, readProgress } from './key-queue.ts';
import type { HelperMessage } from './parallel-keys.ts';
import type { KeyWork } from './key-worker.ts';
import { startWorker } from './start-worker.ts';

export class KeyHelpers {
  readonly #queue: KeyQueue;
  readonly #workers: readonly Worker[];

  /** Starts `count` threads on the keys in the shared queue and passes their messages to `onMessage`. */
  constructor(
    { share: queue, count }: { readonly share: KeyQueue; readonly count: number },
    memoryMb: number | undefined,
    onMessage: (message: HelperMessage) => void,
  ) {
    const entry = new URL(`./key-worker${extname(import.meta.url)}`, import.meta.url);
    this.#queue = queue;
    this.#workers = Array.from({ length: count }, (_, i) => {
      const worker = startWorker(entry, memoryMb);
      const thread = i + 1;
      worker.on('message', onMessage);
      worker.once('error', (error: NodeJS.ErrnoException) => {
        worker.removeAllListeners();
        onMessage(toFailureMessage(thread, error));
      });
      worker.once('exit', (code) =>
        onMessage(toFailureMessage(thread, new Error(`it exited with code ${code}`))),
      );
      worker.postMessage({ share: queue, thread } satisfies KeyWork);
      return worker;
    });
  }

  get count(): number {
    return this.#workers.length;
  }

  /** Returns the combined progress of all threads, including the worker. */
  progress(): CheckProgress {
    return readProgress(this.#queue);
  }

  async end(): Promise<void> {
    for (const worker of this.#workers) worker.removeAllListeners();
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }
}

function toFailureMessage(thread: number, error: NodeJS.ErrnoException): HelperMessage {
  if (error.code === 'ERR_WORKER_OUT_OF_MEMORY')
    return { type: 'lost', thread, reason: 'memory', why: 'the search ran out of memory.' };
  const why = `the search thread crashed: ${error.message}.`;
  return { type: 'lost', thread, reason: 'crashed-check', why };
}
