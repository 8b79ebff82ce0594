/** Decides when the nodes that a handover has left connected have taken over, so that the next one may start. */
import type { NodeName } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { FaultReport, Handover } from '../../nemesis/fault.ts';
import type { Access } from '../clients/updates.ts';

export class HandoverWatch {
  readonly #condition: Handover;
  readonly #cutOff: readonly NodeName[];
  /** The connected nodes that must still serve an operation. */
  readonly #silent: Set<NodeName>;
  /** The processes whose current operation was invoked after the injection. */
  readonly #invoked = new Set<HistoryEvent['process']>();
  #updates = 0;
  #hasRead: boolean;
  #servesCutOff = false;

  constructor(handover: Handover, cutOff: readonly NodeName[], endpoints: readonly NodeName[]) {
    this.#condition = handover;
    this.#cutOff = cutOff;
    const connected = endpoints.filter((node) => !this.#cutOff.includes(node));
    this.#silent = new Set(this.#condition.awaitsCopies ? connected : []);
    this.#hasRead = this.#condition.awaitsRead !== true;
    // Behind a proxy, a response does not show which side has served it.
    this.#servesCutOff = connected.length === endpoints.length;
  }

  /** Whether an update and a read have succeeded on the connected nodes. */
  get hasTakenOver(): boolean {
    return this.#updates > 0 && this.#hasRead;
  }

  /**
   * The least duration of the handover. If the clients of the nodes that are cut off are served too, the old leader may
   * have acknowledged every update, so the others get the time to replace it.
   */
  get minNs(): number {
    const { minNs, holdNs } = this.#condition;
    return this.#servesCutOff ? Math.max(minNs, holdNs) : minNs;
  }

  /** Returns whether the event completes all that the handover waits for. */
  observe(event: HistoryEvent, access: Access): boolean {
    const { type, process, node = '' } = event;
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
    return this.#hasRead && this.#updates >= this.#condition.updates && this.#silent.size === 0;
  }
}

/** Counts the handovers after which an update and a read succeeded. */
export function countHandovers(
  faults: readonly Pick<FaultReport, 'bitten' | 'counters'>[],
): number {
  return faults.filter(({ bitten, counters }) => bitten && 'takeoverMs' in counters).length;
}
