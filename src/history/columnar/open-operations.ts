/** The open operation of each process: processes have numbers, in some histories names. */
import { wider } from './wider.ts';

type Process = number | string;

/** Processes numbered below this are found in an array. */
const DIRECT = 1 << 20;

export class OpenOperations {
  /** Per process, its open operation + 1. */
  #direct = new Int32Array(64);
  readonly #others = new Map<Process, number>();

  /** Its open operation; -1: none. */
  of(process: Process): number {
    if (!isDirect(process)) return this.#others.get(process) ?? -1;
    return process < this.#direct.length ? (this.#direct[process] as number) - 1 : -1;
  }

  open(process: Process, operation: number): void {
    if (!isDirect(process)) return void this.#others.set(process, operation);
    if (process >= this.#direct.length) this.#direct = wider(this.#direct, process);
    this.#direct[process] = operation + 1;
  }

  close(process: Process): void {
    if (isDirect(process)) this.#direct[process] = 0;
    else this.#others.delete(process);
  }

  /** Processes with an operation open, in the order of these. */
  busy(): Process[] {
    const busy = [...this.#others.keys()];
    for (let p = 0; p < this.#direct.length; p++) if (this.#direct[p] !== 0) busy.push(p);
    return busy.sort((a, b) => this.of(a) - this.of(b));
  }
}

function isDirect(process: Process): process is number {
  return typeof process === 'number' && process < DIRECT;
}
