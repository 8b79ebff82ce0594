/** Tracks the open operation of each process. Processes are identified by numbers, or by names in some histories. */
import { growColumn } from './grow-column.ts';

type Process = number | string;

/** Processes numbered below this limit are looked up in an array. */
const DIRECT = 1 << 20;

export class OpenOperations {
  /** The open operation of each process, plus one. */
  #direct = new Int32Array(64);
  readonly #others = new Map<Process, number>();

  /** Returns the open operation of a process, or -1 if it has none. */
  of(process: Process): number {
    if (!isDirect(process)) return this.#others.get(process) ?? -1;
    return process < this.#direct.length ? (this.#direct[process] as number) - 1 : -1;
  }

  open(process: Process, operation: number): void {
    if (!isDirect(process)) return void this.#others.set(process, operation);
    if (process >= this.#direct.length) this.#direct = growColumn(this.#direct, process);
    this.#direct[process] = operation + 1;
  }

  close(process: Process): void {
    if (isDirect(process)) this.#direct[process] = 0;
    else this.#others.delete(process);
  }

  /** Returns the processes that have an open operation, in the order of those operations. */
  busy(): Process[] {
    const busy = [...this.#others.keys()];
    for (let p = 0; p < this.#direct.length; p++) if (this.#direct[p] !== 0) busy.push(p);
    return busy.sort((a, b) => this.of(a) - this.of(b));
  }
}

function isDirect(process: Process): process is number {
  return typeof process === 'number' && process < DIRECT;
}
