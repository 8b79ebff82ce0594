/** Keeps the payloads of a run from filling a store that outlives it, and reports what that has cost the run. */
import { outlivesRun } from '../../../base/deployment-facts.ts';
import { formatBytes } from '../../../base/format.ts';
import { withTimeout } from '../../../base/timers.ts';
import type { System } from '../../../cluster/system.ts';
import type { Target } from '../../../cluster/target.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Workload } from '../../clients/workload.ts';
import type { Evidence, Requirement } from '../../requirements/requirement.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunControls, RunExtension } from '../run-extension.ts';
import { OVER_BUDGET, PayloadBudget } from '../../payloads/payload-budget.ts';
import { type PayloadMeter, WRITES } from '../../payloads/with-payloads.ts';

/** The runs of a batch share this, because each could otherwise take half of what the earlier ones have left. */
export interface SpaceReserve {
  /** Half of the space that was free before the first run. */
  bytes?: number;
}

const TIMEOUT_MS = 5000;
/** The initial check of the client must leave most of a small budget to the workload. */
const INITIAL_CHECK_SHARE = 0.25;
/** The budget in a store that reports no limit, whose disk or memory may still be nearly full. */
const FIXED_BUDGET_BYTES = 32_000_000;
const LARGE_VALUES = 'large values';

/** Returns the guard that a run needs, if any. The context decides, because a stored plan may be replayed on other nodes. */
export function guardSpace(
  plan: Plan,
  context: PlanContext,
  target: Target,
  reserve: SpaceReserve,
): SpaceGuard | undefined {
  const { workload, subject } = context;
  const { payloads, valueBytes } = plan.workload;
  // Without payloads, the built-in store and the adapters of workloads may pad the values.
  const mayPad =
    valueBytes > 0 && (subject.protocol !== undefined || workload.adapter !== undefined);
  const hasLargeValues = payloads !== undefined || mayPad;
  return hasLargeValues && outlivesRun(context)
    ? new SpaceGuard(plan, workload, target, reserve)
    : undefined;
}

/** Returns the least free space that a node reports, or infinity. A node may be down or deny the request. */
export async function readFreeBytes(target: Target, { infos = [] }: System): Promise<number> {
  const ask = async (node: NodeInfo): Promise<number> => {
    const read = async (): Promise<number | undefined> =>
      target.freeBytes?.(node, AbortSignal.timeout(TIMEOUT_MS));
    const bytes = await withTimeout(TIMEOUT_MS, read(), () => new Error('timeout')).catch(
      () => undefined,
    );
    return bytes === undefined || Number.isNaN(bytes) ? Infinity : Math.max(0, bytes);
  };
  return Math.min(...(await Promise.all(infos.map(ask))));
}

class SpaceGuard implements RunExtension, PayloadMeter {
  readonly budget: PayloadBudget;
  hasRead = false;
  readonly #plan: Plan;
  readonly #target: Target;
  readonly #reserve: SpaceReserve;
  #limitBytes = FIXED_BUDGET_BYTES;
  #isFixed = true;
  #run: RunControls | undefined;

  constructor(plan: Plan, workload: Workload, target: Target, reserve: SpaceReserve) {
    this.#plan = plan;
    this.#target = target;
    this.#reserve = reserve;
    this.budget = new PayloadBudget({
      valuesInFlight: plan.clients.count * (plan.workload.txnLength ?? 1),
      hasLists: workload.needs.includes('append'),
    });
  }

  async prepare(system: System): Promise<void> {
    const free = await readFreeBytes(this.#target, system);
    this.#isFixed = free === Infinity;
    // The buffers of connections matter only where they count toward a limit.
    if (this.#isFixed) this.budget.valuesInFlight = 0;
    else {
      this.#reserve.bytes ??= free / 2;
      this.#limitBytes = Math.max(0, Math.min(free / 2, free - this.#reserve.bytes));
    }
    this.budget.limitBytes = INITIAL_CHECK_SHARE * this.#limitBytes;
  }

  start(run: RunControls): void {
    this.#run = run;
    // The initial check of the client is not part of the history.
    this.hasRead = false;
    this.budget.hasDeclined = false;
    this.budget.limitBytes = this.#limitBytes;
  }

  onOperation({ type, index, f, key, error }: HistoryEvent): void {
    // A fresh key takes small values, whereas further updates of this one would fail too.
    if (error === OVER_BUDGET && typeof key === 'number') this.#run?.keys.retire(key);
    const { payloads, valueBytes } = this.#plan.workload;
    if (payloads !== undefined || type !== 'invoke' || !WRITES.includes(f)) return;
    // Padding has a fixed size, so the run cannot continue with small values.
    if (!this.budget.admit(index, index, valueBytes, true)) this.#run?.stop();
  }

  conclude(done: () => void): void {
    const isPadded = this.#plan.workload.payloads === undefined;
    const effect = isPadded ? 'ended early' : 'continued with small values';
    const text = `the run ${effect}, because ${this.#describeLimit()}`;
    if (this.budget.hasDeclined && (isPadded || this.hasRead))
      this.#run?.emit({ type: 'note', text });
    done();
  }

  listRequirements(): Requirement[] {
    if (this.#plan.workload.payloads === undefined) return [];
    const { hasDeclined } = this.budget;
    const cause = hasDeclined ? `, because ${this.#describeLimit()}` : '';
    return [
      {
        name: LARGE_VALUES,
        level: 'requested',
        reason: 'nothing-to-check',
        problem: `No large value was written and read${cause}`,
        remedy: hasDeclined
          ? `lower --value-size${this.#isFixed ? '' : ' or --concurrency, or give the store more space'}`
          : 'raise --ops, and check that --mix includes writes and reads',
      },
    ];
  }

  listEvidence(): Evidence[] {
    return [{ name: LARGE_VALUES, isMet: this.hasRead }];
  }

  #describeLimit(): string {
    const { system } = this.#plan;
    const basis = this.#isFixed
      ? `as ${system} reports no limit`
      : `at most half of the free space of ${system}`;
    return `large values may use only ${formatBytes(this.#limitBytes)}, ${basis}`;
  }
}
