/**
 * Checks online those properties that a single observation can irrevocably violate, namely duplicate IDs and incorrect
 * bank totals. Other properties are checked at the end.
 */
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';
import { type Call, type Id, valueId } from '../calls.ts';
import { bank } from '../properties/bank.ts';
import type { FoundViolation, OnlineCheck, Deferral } from './online-check.ts';

/**
 * Inspects a completed operation. Returns true for a violation, or a string that explains why online checking cannot
 * continue.
 */
type PropertyMonitor = (call: Call) => boolean | string;

/** The properties that can be checked online, by checker name. */
const MONITORS: Readonly<Record<string, (header: HistoryHeader) => PropertyMonitor>> = {
  bank: monitorBank,
  'unique-ids': monitorIds,
};

export function isWatched(check: string): boolean {
  return Object.hasOwn(MONITORS, check);
}

export class OnlineProperty implements OnlineCheck {
  readonly #name: string;
  readonly #monitor: PropertyMonitor;
  readonly #open = new Map<number | string, HistoryEvent>();
  readonly left: Deferral[] = [];
  readonly waiting = 0;
  violation: FoundViolation | undefined;

  /** `name` must be a property for which `isWatched` is true. */
  constructor(name: string, header: HistoryHeader) {
    this.#name = name;
    this.#monitor = (MONITORS[name] as (typeof MONITORS)[string])(header);
  }

  take(event: HistoryEvent): void {
    if (event.type === 'invoke') {
      this.#open.set(event.process, event);
      return;
    }
    const invoke = this.#open.get(event.process);
    this.#open.delete(event.process);
    if (invoke === undefined || this.left.length > 0) return;
    const call: Call = { invoke, end: event, call: invoke.index, ret: event.index };
    const result = this.#monitor(call);
    if (typeof result === 'string') this.left.push({ what: this.#name, why: result });
    else if (result) this.violation ??= { key: invoke.key, invoke };
  }

  finish(): void {}
}

function monitorBank(header: HistoryHeader): PropertyMonitor {
  let firstRead: Call | undefined;
  return (call) => {
    if (call.invoke.f !== 'read' || call.end?.type !== 'ok') return false;
    if (bank.findUnreadable?.({ header, all: [call] }).length !== 0) return false;
    return bank.check({ header, all: [(firstRead ??= call), call] }).anomalies.length > 0;
  };
}

/** The maximum number of unissued IDs below the largest one that are tracked per key. */
const MAX_UNISSUED_IDS = 4096;

function monitorIds(): PropertyMonitor {
  const keys = new Map<Id, { largest: number; readonly holes: Set<number> }>();
  return ({ invoke: { f, key = null, value }, end }) => {
    if (f === 'read') return false;
    const isIncrement = f === 'add' && typeof value === 'number' && value > 0;
    if (!isIncrement && f !== 'generate') return `"${f}" does not generate an ID`;
    if (end?.type !== 'ok') return false;
    const id = f === 'add' ? end.result : (end.result ?? end.value);
    if (!Number.isSafeInteger(id)) return 'the IDs are not integers';
    const keyState = keys.getOrInsertComputed(valueId(key), () => ({
      largest: 0,
      holes: new Set<number>(),
    }));
    const numericId = id as number;
    if (numericId <= keyState.largest)
      return numericId > 0 ? !keyState.holes.delete(numericId) : 'an ID is less than 1';
    if (numericId - keyState.largest + keyState.holes.size > MAX_UNISSUED_IDS)
      return 'the IDs are too sparse to track during the run';
    for (let hole = keyState.largest + 1; hole < numericId; hole++) keyState.holes.add(hole);
    keyState.largest = numericId;
    return false;
  };
}
