/**
 * The trace of a replica: the inputs and effects of its machine, as lines of a file. They are collected for one turn
 * of the event loop and then written, so that a kill loses no step that other nodes have heard of. At the size limit,
 * or if the disk refuses, the trace ends but the replica goes on.
 */
import { closeSync, fstatSync, openSync, writeSync } from 'node:fs';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { MachineTrace } from '../trace/machine-trace.ts';

/** Largest size of a trace, in bytes. */
const MOST_BYTES = 512 * 1024 * 1024;

export class ReplicaTrace {
  /** Gets all inputs and effects of the machine. */
  readonly machine: MachineTrace;
  readonly #fd: number;
  readonly #onEnd: (why: string) => void;
  #lines = '';
  #bytes: number;
  #open = true;

  /**
   * Appends to the file of an earlier life. Throws a `UserError` if it cannot be written. `onEnd`: told that the file
   * cannot grow any more, and why.
   */
  constructor(protocol: Protocol, node: NodeId, path: string, onEnd: (why: string) => void) {
    this.#onEnd = onEnd;
    this.#fd = openForTrace(path);
    this.#bytes = fstatSync(this.#fd).size;
    // An earlier life may have been killed in the middle of its last line.
    if (this.#bytes > 0) this.#lines = '\n';
    this.machine = new MachineTrace({
      protocol,
      node,
      trueUs: () => Number(process.hrtime.bigint() / 1000n),
      emit: (event) => (this.#lines += `${JSON.stringify(event)}\n`),
    });
  }

  /** Called at the end of each turn. */
  flush(): void {
    if (this.#lines === '' || !this.#open) return;
    const lines = Buffer.from(this.#lines, 'utf8');
    this.#lines = '';
    try {
      for (let done = 0; done < lines.length;) done += writeSync(this.#fd, lines, done);
    } catch (error) {
      this.#end((error as Error).message);
      return;
    }
    this.#bytes += lines.length;
    if (this.#bytes > MOST_BYTES) this.#end(`${MOST_BYTES} bytes are enough`);
  }

  close(): void {
    if (!this.#open) return;
    this.flush();
    if (!this.#open) return;
    this.#open = false;
    closeSync(this.#fd);
  }

  #end(why: string): void {
    this.#open = false;
    closeSync(this.#fd);
    this.#onEnd(why);
  }
}

export function openForTrace(path: string): number {
  try {
    return openSync(path, 'a', 0o600);
  } catch (error) {
    throw new UserError(
      `no trace can be written: ${(error as Error).message}`,
      'Give another file with --trace.',
    );
  }
}
