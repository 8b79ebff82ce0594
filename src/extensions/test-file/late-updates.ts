/**
 * Notices the faults in whose second half the application only refused updates. A bug that needs a success after a lease or a
 * heartbeat has expired cannot show then. It is pure.
 */
import { joinList } from '../../base/format.ts';
import { isRefusal } from '../../base/outcomes.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { isReadName } from '../../runner/clients/updates.ts';
import { describeDisturbance } from './disturbances.ts';
import { describeErrorStatus, suspectError } from './returned-rejection.ts';

/** A shorter fault has too few calls in its second half for their refusals to mean anything. */
const MIN_FAULT_NS = 2e9;

export class LateUpdates {
  readonly #startsNs = new Map<number, number>();
  /** The faults without a late update, as noun phrases. */
  readonly #untested = new Set<string>();
  /** When the latest update that has succeeded was invoked, and the latest one that was refused. */
  #successNs = -Infinity;
  #refusalNs = -Infinity;

  begin(id: number, nowNs: number): void {
    this.#startsNs.set(id, nowNs);
  }

  take(completion: HistoryEvent, { f, time }: HistoryEvent): void {
    if (isReadName(f)) return;
    const { type, result } = completion;
    const returnsRefusal =
      describeErrorStatus(result) !== undefined || suspectError(result) !== undefined;
    if (returnsRefusal || isRefusal(completion)) this.#refusalNs = Math.max(this.#refusalNs, time);
    else if (type === 'ok') this.#successNs = Math.max(this.#successNs, time);
  }

  end(fault: Fault, nowNs: number): void {
    const startNs = this.#startsNs.get(fault.id) ?? nowNs;
    const middleNs = (startNs + nowNs) / 2;
    const { text } = describeDisturbance(fault);
    if (nowNs - startNs < MIN_FAULT_NS || this.#successNs > middleNs) return;
    if (this.#refusalNs > middleNs) this.#untested.add(text);
  }

  listNotes(): string[] {
    if (this.#untested.size === 0) return [];
    return [
      `no update succeeded in the second half of ${joinList([...this.#untested])}, although the application responded, so a bug that needs a late success could not show`,
    ];
  }
}
