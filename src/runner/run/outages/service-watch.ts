/** Holds back the faults while the system should be serving and is not, and ends them if that lasts too long. */
import { isResponse } from '../../../base/outcomes.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { WAIT_FAILOVERS } from '../../../nemesis/schedules/episode-options.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Outage } from '../../requirements/required-service.ts';
import type { ServiceState } from '../faults/fault-gate.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { Load } from '../load/load.ts';
import { findOutage } from './long-outage.ts';
import { RESTART_NS, type TimedFault, withholdsMajority } from './withheld-majority.ts';

export interface WatchedRun {
  readonly plan: Plan;
  readonly load: Pick<Load, 'own' | 'clients'>;
  /** The time that a killed node needs to start again. */
  readonly restartMs: number;
  nowNs(): number;
  listActive(): readonly TimedFault[];
  /** Called if an outage has exceeded the limit, so that the run can no longer pass. */
  onLongOutage(): void;
}

/** A pass is weak if one outage has held back the faults for this share of the time limit. */
const MAX_DELAY_SHARE = 0.25;

export class ServiceWatch implements ServiceState {
  readonly #run: WatchedRun;
  /** It is absent if the run does not require the system to serve during its faults. */
  readonly #limitMs: number | undefined;
  /** The time since which the clients have been waiting for a response, although hermes left a majority. */
  #sinceNs = Infinity;
  /** The longest outage for which a fault has waited. */
  #delayMs = 0;

  constructor(run: WatchedRun) {
    const { plan, load, restartMs } = run;
    this.#run = run;
    if (plan.operations === undefined && load.own === undefined)
      this.#limitMs = plan.outageLimitMs && plan.outageLimitMs + restartMs;
  }

  isDown(): boolean {
    return this.#limitMs !== undefined && this.#hasLasted(0);
  }

  probe(): void {
    const run = this.#run;
    // An outage cannot be observed if no client has a request.
    if (!run.load.clients.probe()) this.#sinceNs = Infinity;
    if (this.#limitMs === undefined || !this.#hasLasted(0)) return;
    this.#delayMs = Math.max(this.#delayMs, (run.nowNs() - this.#sinceNs) / 1e6);
    // `findOutage` also excludes the time in which a node may be restarting.
    if (this.#hasLasted(this.#limitMs * 1e6 + RESTART_NS)) run.onLongOutage();
  }

  observe(event: HistoryEvent): void {
    if (event.type === 'invoke') this.#sinceNs = Math.min(this.#sinceNs, event.time);
    else if (isResponse(event.f, event)) this.#sinceNs = Infinity;
  }

  onHealed(fault: TimedFault): void {
    const run = this.#run;
    if (this.#sinceNs < Infinity && withholdsMajority(run.plan, [...run.listActive(), fault]))
      this.#sinceNs = run.nowNs();
  }

  /** Searches the finished run for an outage above the limit, unless `--max-outage` sets a stricter one. */
  findLongOutage(
    events: readonly HistoryEvent[],
    faults: readonly FaultRecord[],
  ): Outage | undefined {
    const { plan } = this.#run;
    const limitMs = plan.maxOutageMs === undefined ? this.#limitMs : undefined;
    return limitMs ? findOutage(plan, events, faults, limitMs) : undefined;
  }

  /** An ordinary restart or election may cost a few faults. A run that ends by coverage has requirements for that instead. */
  measureDelayMs(faults: readonly FaultRecord[]): number | undefined {
    const { plan, restartMs } = this.#run;
    const ordinaryMs = WAIT_FAILOVERS * (plan.failoverMs ?? 0) + restartMs;
    const started = faults.filter(({ startNs }) => startNs !== undefined);
    const isCut = plan.coverage === undefined && started.length < plan.faults.length;
    const allowedMs = Math.max(ordinaryMs, MAX_DELAY_SHARE * plan.timeLimitMs);
    return isCut && this.#delayMs > allowedMs ? Math.round(this.#delayMs) : undefined;
  }

  /** Even a correct system may need one failover before it serves. */
  #hasLasted(ns: number): boolean {
    const run = this.#run;
    const isLong = run.nowNs() - this.#sinceNs >= (run.plan.failoverMs ?? 0) * 1e6 + ns;
    return isLong && !withholdsMajority(run.plan, run.listActive());
  }
}
