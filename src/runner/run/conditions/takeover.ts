/** The end condition of a handover. It is met when the nodes that the handover has left connected have taken over. */
import type { NodeName } from '../../../base/operation.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Handover } from '../../../nemesis/fault.ts';
import type { Access } from '../../clients/updates.ts';
import type { FaultState } from '../fault-state.ts';
import type { Condition, ConditionContext } from './condition.ts';

/** A handover continues for this long after its last update, so that reads of it reach the nodes that are cut off. */
const LAST_READS_NS = 3e6;

export class Takeover implements Condition {
  readonly #handover: Handover;
  readonly #entry: FaultState;
  readonly #run: ConditionContext;
  readonly #onMet: () => void;
  readonly #cutOff: readonly NodeName[];
  /** The connected nodes that must still serve an operation. */
  readonly #silent: Set<NodeName>;
  /** The processes whose current operation was invoked after the injection. */
  readonly #invoked = new Set<HistoryEvent['process']>();
  #startNs = 0;
  #updates = 0;
  #hasRead: boolean;
  #servesCutOff: boolean;
  #isMet = false;

  constructor(handover: Handover, entry: FaultState, run: ConditionContext, onMet: () => void) {
    this.#handover = handover;
    this.#entry = entry;
    this.#run = run;
    this.#onMet = onMet;
    // A handover always lists its nodes, instead of asking for the leader.
    this.#cutOff = entry.nodes;
    const connected = run.system.nodes.filter((node) => !this.#cutOff.includes(node));
    this.#silent = new Set(handover.awaitsCopies ? connected : []);
    this.#hasRead = handover.awaitsRead !== true;
    // Behind a proxy, a response does not show which side has served it.
    this.#servesCutOff = connected.length === run.system.nodes.length;
  }

  arm(startNs: number): void {
    this.#startNs = startNs;
  }

  observe(event: HistoryEvent, access: Access): void {
    const entry = this.#entry;
    if (this.#isMet || !this.#count(event, access)) return;
    const nowNs = this.#run.nowNs();
    const elapsedNs = nowNs - this.#startNs;
    if (this.#updates > 0 && this.#hasRead)
      entry.counters = { takeoverMs: Math.round(elapsedNs / 1e6), ...entry.counters };
    this.#isMet = this.#isComplete && elapsedNs >= this.#minNs;
    if (this.#isMet) this.#run.at(nowNs + LAST_READS_NS, this.#onMet);
  }

  get #isComplete(): boolean {
    return this.#hasRead && this.#updates >= this.#handover.updates && this.#silent.size === 0;
  }

  /**
   * The least duration of the handover. If the clients of the nodes that are cut off are served too, the old leader may
   * have acknowledged every update, so the others get the time to replace it.
   */
  get #minNs(): number {
    const { minNs, holdNs } = this.#handover;
    return this.#servesCutOff ? Math.max(minNs, holdNs) : minNs;
  }

  /** Returns whether a connected node has served an operation that was invoked after the injection. */
  #count({ type, process, node = '' }: HistoryEvent, access: Access): boolean {
    if (type === 'invoke') this.#invoked.add(process);
    if (type === 'invoke' || !this.#invoked.delete(process) || type !== 'ok') return false;
    const isUpdate = access === 'update';
    if (this.#cutOff.includes(node)) {
      this.#servesCutOff ||= isUpdate;
      return false;
    }
    this.#silent.delete(node);
    if (isUpdate) this.#updates += 1;
    else this.#hasRead = true;
    return true;
  }
}
