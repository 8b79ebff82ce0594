/**
 * Writes the large values that some faults of the episodes ask for, and reads them back. They go to keys of their own, which
 * the final phases read and compare like any other. Only the history records them, so no fault waits for one.
 */
import { ownsNodes } from '../../../base/deployment-facts.ts';
import type { NodeName, Op, Outcome } from '../../../base/operation.ts';
import { NOT_CONNECTED } from '../../../base/outcomes.ts';
import type { System } from '../../../cluster/system.ts';
import type { Target } from '../../../cluster/target.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { findActivity } from '../../../nemesis/timing-access.ts';
import type { FaultPhase } from '../../clients/pacers.ts';
import {
  FIRST_LARGE_VALUE_ID,
  isLargeValueKey,
  RESERVED_KEYS,
  sleep,
  withSession,
} from '../../clients/send.ts';
import { PayloadCodec } from '../../payloads/payload-codec.ts';
import { withCodecs } from '../../payloads/with-payloads.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunControls, RunExtension } from '../run-extension.ts';
import { readFreeBytes } from '../load/space-guard.ts';

const FIRST_KEY = RESERVED_KEYS.largeValues;
const WRITERS = 2;
/** A writer alternates between this many keys, so that it does not overwrite what the previous fault may have lost. */
const KEYS_PER_WRITER = 2;
/** A server setting may make the system copy all its data after every few updates, so a key then keeps only this much. */
const TUNED_KEPT_BYTES = 64_000;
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

interface Writer {
  isActive: boolean;
  key: number;
  /** The size of the largest value that the current demand may have left in the key. */
  storedBytes: number;
}

type Send = (op: Op) => Promise<Outcome>;

/** The context decides, because a stored plan may be replayed on nodes that outlive the run. */
export function createBulkLoad(
  plan: Plan,
  context: PlanContext,
  target: Target,
): RunExtension | undefined {
  const isWanted =
    plan.faults.some((fault) => findActivity(fault, 'large-values')) && ownsNodes(context);
  return isWanted ? new BulkLoad(plan, target) : undefined;
}

class BulkLoad implements RunExtension {
  readonly totals: { bulkBytes?: number } = {};
  readonly #target: Target;
  /** The size of each payload, by its integer. */
  readonly #sizes = new Map<number, number>();
  readonly #codec: PayloadCodec;
  readonly #keptBytes: number;
  readonly #writers: readonly Writer[];
  #run!: RunControls;
  #leftBytes = MAX_RUN_BYTES;
  #valueBytes = MIN_VALUE_BYTES;
  #demand: Demand | undefined;
  #turn = 0;
  #nextProcess = FIRST_LARGE_VALUE_ID;
  #isStopped = false;

  constructor({ seed, knobs, args }: Plan, target: Target) {
    this.#target = target;
    this.#codec = new PayloadCodec(seed, (id) => this.#sizes.get(id) ?? 0);
    this.#keptBytes = knobs === undefined && args === undefined ? Infinity : TUNED_KEPT_BYTES;
    this.#writers = Array.from({ length: WRITERS }, (_, i) => ({
      isActive: false,
      key: FIRST_KEY + i,
      storedBytes: 0,
    }));
  }

  wrapTarget(target: Target): Target {
    return withCodecs(target, (key) => (isLargeValueKey(key) ? this.#codec : undefined));
  }

  async prepare(system: System): Promise<void> {
    const free = await readFreeBytes(this.#target, system);
    this.#leftBytes = Math.min(MAX_RUN_BYTES, FREE_SHARE * free);
  }

  start(run: RunControls): void {
    this.#run = run;
    this.#isStopped ||= run.isFollower;
  }

  onFault(fault: Fault, nodes: readonly NodeName[], phase: FaultPhase | 'skip'): void {
    const { id } = fault;
    const bulk = findActivity(fault, 'large-values');
    if (bulk === undefined || phase === 'skip') return;
    if (this.#demand?.id !== id) this.#demand = { ...bulk, id, avoided: [] };
    this.#demand.avoided = phase === 'start' ? nodes : [];
    if (phase === 'stop') this.#demand.bytes = 0;
    for (const writer of this.#writers)
      if (!writer.isActive && this.#chooseSize() > 0) void this.#runWriter(writer);
  }

  stopLoad(): void {
    this.#isStopped = true;
  }

  finish(): void {
    this.#isStopped = true;
  }

  /** Tries the nodes in turn until the demand is met. */
  async #runWriter(writer: Writer): Promise<void> {
    const { system } = this.#run;
    writer.isActive = true;
    while (!this.#isStopped) {
      const nodes = system.nodes.filter((node) => !this.#demand?.avoided.includes(node));
      const node = nodes[this.#turn++ % nodes.length];
      const isDone =
        node !== undefined &&
        (await withSession(system, node, (send) => this.#serve(writer, this.#record(send, node))));
      if (isDone) break;
      await sleep(system, RETRY_NS);
    }
    writer.key = FIRST_KEY + ((writer.key - FIRST_KEY + WRITERS) % (WRITERS * KEYS_PER_WRITER));
    writer.storedBytes = 0;
    writer.isActive = false;
  }

  /**
   * Returns false at the first operation that fails. A session begins with a read, because a crash may have ended the
   * previous one. The last value of a demand is read too, before a smaller one may replace it.
   */
  async #serve(writer: Writer, send: Send): Promise<boolean> {
    for (let isFirst = true; ; isFirst = false) {
      const mustRead = writer.storedBytes > 0 && (isFirst || this.#chooseSize() === 0);
      if (mustRead && !(await read(writer, send))) return false;
      const keptBytes = Math.min(this.#keptBytes, Math.max(1, Math.floor(this.#leftBytes)));
      const mustShrink = writer.storedBytes > this.#keptBytes;
      const bytes = this.#chooseSize() || (mustShrink ? keptBytes : 0);
      if (bytes === 0) return true;
      if (!(await this.#write(writer, bytes, send))) return false;
    }
  }

  /** Returns 0 if no large value is due. */
  #chooseSize(): number {
    const { bytes = 0, valueBytes = 0 } = this.#demand ?? {};
    const size = Math.min(this.#valueBytes, valueBytes);
    return bytes > 0 && size <= this.#leftBytes ? size : 0;
  }

  async #write(writer: Writer, bytes: number, send: Send): Promise<boolean> {
    const { system } = this.#run;
    const demand = this.#demand as Demand;
    const isDemanded = this.#chooseSize() > 0;
    const startNs = system.nowNs();
    const value = FIRST_LARGE_VALUE_ID + this.#sizes.size;
    this.#sizes.set(value, bytes);
    const { type } = await send({ f: 'write', key: writer.key, value });
    if (type === 'fail') return false;
    // An indeterminate write may have taken its space too.
    this.#leftBytes -= bytes;
    writer.storedBytes = type === 'ok' ? bytes : Math.max(writer.storedBytes, bytes);
    if (type !== 'ok' || !isDemanded) return type === 'ok';
    demand.bytes -= bytes;
    this.totals.bulkBytes = (this.totals.bulkBytes ?? 0) + bytes;
    const tookNs = system.nowNs() - startNs;
    this.#valueBytes = Math.max(MIN_VALUE_BYTES, Math.round(bytes * (tookNs < FAST_NS ? 2 : 0.5)));
    const dueNs = startNs + (1e9 * WRITERS * bytes) / MAX_BYTES_PER_SECOND;
    // A read takes about as long as the write, and must not delay the next one.
    if (system.nowNs() + tookNs < dueNs && !(await read(writer, send))) return false;
    await sleep(system, dueNs - system.nowNs());
    return true;
  }

  /** Each session is a process of its own, because session guarantees do not extend to another node. */
  #record(send: Send, node: NodeName): Send {
    const { recorder, keys, isWorking } = this.#run;
    const process = this.#nextProcess++;
    return async (op) => {
      if (this.#isStopped) return NOT_CONNECTED;
      keys.recordInvocation(op.key);
      const invocation = recorder.invoke(process, op, node);
      const outcome = await send(op);
      // Like the workload's, an operation that outlasts the load stays indeterminate.
      if (isWorking()) recorder.complete(invocation, outcome);
      return outcome;
    };
  }
}

async function read({ key }: Writer, send: Send): Promise<boolean> {
  const { type } = await send({ f: 'read', key, value: null });
  return type === 'ok';
}
