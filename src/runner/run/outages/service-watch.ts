/** Tells during a run whether the system should be serving and is not. `long-outage.ts` measures its outages afterwards. */
import { isResponse } from '../../../base/outcomes.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Plan } from '../../plan/plan.ts';
import { RESTART_NS, type TimedFault, withholdsMajority } from './withheld-majority.ts';

export class ServiceWatch {
  readonly #plan: Plan;
  readonly #failoverNs: number;
  readonly #nowNs: () => number;
  readonly #listActive: () => readonly TimedFault[];
  /** The time since which the clients have been waiting for a response, although hermes left a majority. */
  #sinceNs = Infinity;

  constructor(plan: Plan, nowNs: () => number, listActive: () => readonly TimedFault[]) {
    this.#plan = plan;
    this.#failoverNs = (plan.failoverMs ?? 0) * 1e6;
    this.#nowNs = nowNs;
    this.#listActive = listActive;
  }

  get isDown(): boolean {
    return this.#hasLasted(0);
  }

  /** The length of the current outage, or 0 if there is none. */
  get outageMs(): number {
    return this.isDown ? (this.#nowNs() - this.#sinceNs) / 1e6 : 0;
  }

  /** The measurement afterwards also excludes the time in which a node may be restarting. */
  exceeds(limitMs: number): boolean {
    return this.#hasLasted(limitMs * 1e6 + RESTART_NS);
  }

  observe(event: HistoryEvent): void {
    if (event.type === 'invoke') this.#sinceNs = Math.min(this.#sinceNs, event.time);
    else if (isResponse(event.f, event)) this.reset();
  }

  onHealed(fault: TimedFault): void {
    if (this.#sinceNs < Infinity && withholdsMajority(this.#plan, [...this.#listActive(), fault]))
      this.#sinceNs = this.#nowNs();
  }

  /** Ends the outage, because a client was served or none has a request. */
  reset(): void {
    this.#sinceNs = Infinity;
  }

  /** Even a correct system may need one failover before it serves. */
  #hasLasted(ns: number): boolean {
    const isLong = this.#nowNs() - this.#sinceNs >= this.#failoverNs + ns;
    return isLong && !withholdsMajority(this.#plan, this.#listActive());
  }
}
