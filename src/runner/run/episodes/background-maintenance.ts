/** Performs a target's maintenance operations during the faults, as a deployed system does by itself. */
import { describeError } from '../../../base/client-error.ts';
import { type Random, random } from '../../../base/random.ts';
import { redact } from '../../../base/secrets.ts';
import { sleep } from '../../clients/send.ts';
import type { MaintenanceRecord } from '../faults/maintenance.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunControls, RunExtension } from '../run-extension.ts';

/** The pause after a call lasts this many times as long as the call, which therefore takes a fifth of the time. */
const PAUSE_FACTOR = 4;
/** A call counts as lasting at least this long, because some operations continue after their response. */
const MIN_CALL_NS = 100e6;

export function createBackgroundMaintenance(plan: Plan): RunExtension | undefined {
  return plan.maintenance && new BackgroundMaintenance(plan.maintenance, plan.seed);
}

class BackgroundMaintenance implements RunExtension {
  readonly totals: { maintenance: readonly MaintenanceRecord[] };
  readonly #random: Random;
  #call: Promise<void> | undefined;
  #isStopped = false;

  constructor(names: readonly string[], seed: number) {
    this.totals = { maintenance: names.map((name) => ({ name, succeeded: 0 })) };
    this.#random = random(seed).split('background maintenance');
  }

  start(run: RunControls): void {
    if (run.isFollower) this.totals.maintenance = [];
    else void run.faultsStarted.then(() => this.#repeat(run));
  }

  stopLoad(): Promise<void> | undefined {
    this.#isStopped = true;
    return this.#call;
  }

  finish(): void {
    this.#isStopped = true;
  }

  async #repeat(run: RunControls): Promise<void> {
    const { system } = run;
    const records = this.#random.shuffle(this.totals.maintenance);
    let callNs = 0;
    for (let turn = 0; ; turn++) {
      await sleep(system, PAUSE_FACTOR * Math.max(MIN_CALL_NS, callNs));
      if (this.#isStopped) return;
      const startNs = system.nowNs();
      this.#call = this.#perform(run, records[turn % records.length] as MaintenanceRecord);
      await this.#call;
      callNs = system.nowNs() - startNs;
    }
  }

  /** A node that a fault affects may not respond, and the pause after its timeout would last for much of the run. */
  async #perform(run: RunControls, record: MaintenanceRecord): Promise<void> {
    const { system } = run;
    const affected = run.listActiveFaults().flatMap(({ nodes }) => nodes);
    const nodes = system.nodes.filter((node) => !affected.includes(node));
    if (nodes.length === 0) return;
    const node = this.#random.pick(nodes);
    let error: string | undefined;
    try {
      await system.maintain?.(node, record.name);
      record.succeeded += 1;
    } catch (cause) {
      error = redact(describeError(cause));
      record.error ??= error;
    }
    run.sample({ type: 'maintenance', name: record.name, node, error });
  }
}
