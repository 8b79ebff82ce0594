/** The clocks of the simulated nodes. Each shows true time until it is changed. */
import { Clock } from '../../base/clock.ts';
import type { NodeId } from '../../base/operation.ts';
import type { ClockChange } from './step.ts';
import type { WorldConfig } from './world-config.ts';

export class NodeClocks {
  /** Returns the true time in µs. */
  readonly #atUs: () => number;
  readonly #wallMs: number;
  /** The clocks by node id. A node without an entry has true time. */
  readonly #clocks: (Clock | undefined)[] = [];

  constructor({ clocks = [], wallMs = 0 }: WorldConfig, atUs: () => number) {
    this.#atUs = atUs;
    this.#wallMs = wallMs;
    for (const [node, { offsetUs, ppm }] of clocks.entries())
      this.#getOrCreate(node, offsetUs).setRate(1 + ppm / 1e6);
  }

  /** Returns a node's local time in µs. */
  nowUs(node: NodeId): number {
    const clock = this.#clocks[node];
    return clock === undefined ? this.#atUs() : clock.nowUs();
  }

  /** Returns the first true time at which a node's clock reads `us`, assuming that its rate stays the same. */
  trueUs(node: NodeId, us: number): number {
    const clock = this.#clocks[node];
    return clock === undefined || us === Infinity ? us : clock.trueUsAt(us);
  }

  /** Returns how far a clock has drifted ahead since the start, in µs. */
  errorUs(node: NodeId): number {
    return this.#clocks[node]?.errorUs() ?? 0;
  }

  /** Returns a node's wall clock time in Unix milliseconds. */
  wallMs(node: NodeId): number {
    return this.#clocks[node]?.wallMs() ?? this.#trueWallMs();
  }

  /** Applies a `ClockChange` to a node's clock. */
  change(node: NodeId, change: ClockChange, by: number): void {
    const clock = this.#getOrCreate(node, 0);
    if (change === 'bump') clock.bump(by);
    else if (change === 'rate') clock.setRate(1 + by / 1e6);
    else clock.setSkew(by);
  }

  #getOrCreate(node: NodeId, offsetUs: number): Clock {
    return (this.#clocks[node] ??= new Clock(this.#atUs, offsetUs, () => this.#trueWallMs()));
  }

  #trueWallMs(): number {
    return this.#wallMs + this.#atUs() / 1000;
  }
}
