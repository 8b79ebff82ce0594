/**
 * Writes the large values that some faults of the episodes ask for. They only make the logs long, so they go to keys of
 * their own and are not part of the history. The workload's updates between them show whether a node has lost any data.
 */
import { ownsNodes } from '../../../base/deployment-facts.ts';
import type { NodeName, Op, Outcome } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';
import type { Target } from '../../../cluster/target.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { findActivity } from '../../../nemesis/timing-access.ts';
import type { FaultPhase } from '../../clients/pacers.ts';
import { RESERVED_KEYS, sleep, withSession } from '../../clients/send.ts';
import { PayloadCodec } from '../../payloads/payload-codec.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunControls, RunExtension } from '../run-extension.ts';
import { readFreeBytes } from '../load/space-guard.ts';

const FIRST_KEY = RESERVED_KEYS.largeValues;
const WRITERS = 2;
const MAX_RUN_BYTES = 256e6;
/** A store may keep several copies of each value, and later runs of a hunt may use the same cluster. */
const FREE_SHARE = 1 / 16;
const MAX_BYTES_PER_SECOND = 10e6;
const MIN_VALUE_BYTES = 32_000;
/** The values grow while they are acknowledged within this time, so that they do not delay heartbeats. */
const FAST_NS = 150e6;
const RETRY_NS = 50e6;

/** The fault for which values are being written, and the bytes that it still needs. */
interface Demand {
  readonly id: number;
  readonly valueBytes: number;
  bytes: number;
  /** The nodes that the fault has stopped or cut off. */
  avoided: readonly NodeName[];
}

/** The context decides, because a stored plan may be replayed on nodes that outlive the run. */
export function createBulkLoad(
  plan: Plan,
  context: PlanContext,
  target: Target,
): RunExtension | undefined {
  const isWanted =
    plan.faults.some((fault) => findActivity(fault, 'large-values')) && ownsNodes(context);
  return isWanted ? new BulkLoad(plan.seed, target) : undefined;
}

class BulkLoad implements RunExtension {
  readonly totals: { bulkBytes?: number } = {};
  readonly #seed: number;
  readonly #target: Target;
  #system: System | undefined;
  #leftBytes = MAX_RUN_BYTES;
  #valueBytes = MIN_VALUE_BYTES;
  #demand: Demand | undefined;
  readonly #writing = new Set<number>();
  #turn = 0;
  #isStopped = false;

  constructor(seed: number, target: Target) {
    this.#seed = seed;
    this.#target = target;
  }

  async prepare(system: System): Promise<void> {
    this.#system = system;
    const free = await readFreeBytes(this.#target, system);
    this.#leftBytes = Math.min(MAX_RUN_BYTES, FREE_SHARE * free);
  }

  start({ isFollower }: RunControls): void {
    this.#isStopped ||= isFollower;
  }

  onFault(fault: Fault, nodes: readonly NodeName[], phase: FaultPhase | 'skip'): void {
    const { id } = fault;
    const bulk = findActivity(fault, 'large-values');
    if (bulk === undefined || phase === 'skip') return;
    if (this.#demand?.id !== id) this.#demand = { ...bulk, id, avoided: [] };
    this.#demand.avoided = phase === 'start' ? nodes : [];
    if (phase === 'stop') this.#demand.bytes = 0;
    for (let key = FIRST_KEY; key < FIRST_KEY + WRITERS; key++)
      if (!this.#writing.has(key)) void this.#write(key, this.#system as System);
  }

  stopLoad(): void {
    this.#isStopped = true;
  }

  finish(): void {
    this.#isStopped = true;
  }

  /** The key finally gets a small value, because a server setting may make the system copy all its data after every few updates. */
  async #write(key: number, system: System): Promise<void> {
    this.#writing.add(key);
    for (let isLarge = false; !this.#isStopped && (isLarge || this.#chooseSize() > 0);) {
      const nodes = system.nodes.filter((node) => !this.#demand?.avoided.includes(node));
      const node = nodes[this.#turn++ % nodes.length];
      if (node !== undefined)
        await withSession(system, node, async (send) => {
          for (let size = this.#chooseSize(); !this.#isStopped; size = this.#chooseSize()) {
            isLarge ||= size > 0;
            if (!(await this.#send(send, key, size, system))) return;
            if (size === 0) return void (isLarge = false);
          }
        });
      await sleep(system, RETRY_NS);
    }
    this.#writing.delete(key);
  }

  /** Returns 0 if no large value is due. */
  #chooseSize(): number {
    const { bytes = 0, valueBytes = 0 } = this.#demand ?? {};
    const size = Math.min(this.#valueBytes, valueBytes);
    return bytes > 0 && size <= this.#leftBytes ? size : 0;
  }

  async #send(
    send: (op: Op) => Promise<Outcome>,
    key: number,
    bytes: number,
    system: System,
  ): Promise<boolean> {
    const demand = this.#demand as Demand;
    const startNs = system.nowNs();
    const value = new PayloadCodec(this.#seed, { bytes }).encode(this.totals.bulkBytes ?? 0);
    const { type } = await send({ f: 'write', key, value });
    // An indeterminate write may have taken its space too.
    if (type !== 'fail') this.#leftBytes -= bytes;
    if (type !== 'ok' || bytes === 0) return type === 'ok';
    demand.bytes -= bytes;
    this.totals.bulkBytes = (this.totals.bulkBytes ?? 0) + bytes;
    const tookNs = system.nowNs() - startNs;
    this.#valueBytes = Math.max(MIN_VALUE_BYTES, Math.round(bytes * (tookNs < FAST_NS ? 2 : 0.5)));
    await sleep(system, (1e9 * WRITERS * bytes) / MAX_BYTES_PER_SECOND - tookNs);
    return true;
  }
}
