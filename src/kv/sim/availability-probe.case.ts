/** Submits writes at a fixed rate, whose successes show how much of the time a simulated cluster is available. */
import type { NodeName } from '../../base/operation.ts';
import type { SimSystem } from './sim-system.ts';

const CLIENTS = 40;
/** The probe uses keys of its own, which the history omits. */
const FIRST_KEY = 2_000_000;

export interface ProbeOptions {
  readonly nodes: readonly NodeName[];
  readonly fromMs: number;
}

export interface TrialClock {
  nowMs(): number;
  at(ms: number, callback: () => void): void;
}

export class AvailabilityProbe {
  readonly #successesMs: number[] = [];

  /** Each client has its own key, and `periodMs` must exceed its timeout, so that no write waits for an earlier one. */
  start(
    system: SimSystem,
    clock: TrialClock,
    { nodes, fromMs, untilMs, periodMs }: ProbeOptions & Record<'untilMs' | 'periodMs', number>,
  ): void {
    for (let i = 0; i < CLIENTS; i++) {
      const session = system.session(nodes[i % nodes.length] as NodeName);
      const write = (): void => {
        if (clock.nowMs() >= untilMs) return;
        session.submit({ f: 'write', key: FIRST_KEY + i, value: 1 }, ({ type }) => {
          if (type === 'ok') this.#successesMs.push(clock.nowMs());
        });
        clock.at(clock.nowMs() + periodMs, write);
      };
      clock.at(fromMs + (i * periodMs) / CLIENTS, write);
    }
  }

  /** Returns the share of the intervals of `stepMs` between two times in which a write succeeded. */
  measure(fromMs: number, untilMs: number, stepMs: number): number {
    const times = this.#successesMs.filter((ms) => ms >= fromMs && ms < untilMs);
    const steps = new Set(times.map((ms) => Math.floor((ms - fromMs) / stepMs)));
    return (steps.size * stepMs) / (untilMs - fromMs);
  }
}
