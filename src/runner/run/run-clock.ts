/** The system's clock, offset so that the first operation is at time 0. */
import type { System } from '../../cluster/system.ts';

export class RunClock {
  readonly #system: Pick<System, 'nowNs'>;
  #startNs: number | undefined;

  constructor(system: Pick<System, 'nowNs'>) {
    this.#system = system;
  }

  /** Sets the current time as time 0. */
  begin(): void {
    this.#startNs = this.#system.nowNs();
  }

  /** Returns the nanoseconds since the start of the run, or 0 before it. */
  nowNs(): number {
    return this.#startNs === undefined ? 0 : this.#system.nowNs() - this.#startNs;
  }

  /** Converts a time of this clock to system time. */
  systemNs(ns: number): number {
    return (this.#startNs ?? this.#system.nowNs()) + ns;
  }
}
