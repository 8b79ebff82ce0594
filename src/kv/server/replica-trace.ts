/**
 * Writes the inputs and effects of a replica's state machine to a trace file. Lines are written at the end of each
 * event-loop iteration, so a kill loses no step whose messages other nodes have received. If the size limit is reached
 * or a write fails, tracing stops but the replica continues.
 */
import { closeSync, fstatSync, openSync, writeSync } from 'node:fs';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { checkOutput } from '../../history/check-output.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { MachineTrace } from '../trace/machine-trace.ts';

/** The maximum size of a trace, in bytes. */
const MAX_BYTES = 512 * 1024 * 1024;

export class ReplicaTrace {
  /** Receives all inputs and effects of the state machine. */
  readonly machine: MachineTrace;
  readonly #fd: number;
  readonly #onEnd: (reason: string) => void;
  #lines = '';
  #bytes: number;
  #open = true;

  /**
   * Appends to the trace of any earlier incarnation. Throws a `UserError` if the file cannot be opened. `onEnd`
   * receives the reason when tracing has to stop.
   */
  constructor(protocol: Protocol, node: NodeId, path: string, onEnd: (reason: string) => void) {
    this.#onEnd = onEnd;
    this.#fd = openForTrace(path);
    this.#bytes = fstatSync(this.#fd).size;
    // An earlier incarnation may have been killed in the middle of its last line.
    if (this.#bytes > 0) this.#lines = '\n';
    this.machine = new MachineTrace({
      protocol,
      node,
      trueUs: () => Number(process.hrtime.bigint() / 1000n),
      emit: (event) => (this.#lines += `${JSON.stringify(event)}\n`),
    });
  }

  /** Writes the buffered trace lines. The host calls it at the end of each event-loop iteration. */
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
    if (this.#bytes > MAX_BYTES) this.#end(`reached the size limit of ${MAX_BYTES} bytes`);
  }

  close(): void {
    if (!this.#open) return;
    this.flush();
    if (!this.#open) return;
    this.#open = false;
    closeSync(this.#fd);
  }

  #end(reason: string): void {
    this.#open = false;
    closeSync(this.#fd);
    this.#onEnd(reason);
  }
}

export function openForTrace(path: string): number {
  checkOutput(path, 'trace');
  try {
    return openSync(path, 'a', 0o600);
  } catch (error) {
    throw new UserError(
      `cannot write the trace: ${(error as Error).message}`,
      'Choose another file with --trace.',
    );
  }
}
