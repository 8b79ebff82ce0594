/**
 * Checks online those properties that a single observation can irrevocably violate, namely duplicate IDs and incorrect
 * bank totals. Other properties are checked at the end.
 */
import { within } from '../../base/within.ts';
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';
import type { Call } from '../calls.ts';
import { bank } from '../properties/bank.ts';
import type { FoundViolation, Follows, Left } from './follows.ts';
import { type Plain, plainValue } from './online.ts';

/**
 * Inspects a completed operation. Returns true for a violation, or a string that explains why online checking cannot
 * continue.
 */
type Watch = (call: Call) => boolean | string;

/** The properties that can be checked online, by checker name. */
const WATCHES: Readonly<Record<string, (header: HistoryHeader) => Watch>> = {
  bank: watchBank,
  'unique-ids': watchIds,
};

export function isWatched(check: string): boolean {
  return Object.hasOwn(WATCHES, check);
}

export class FollowProperty implements Follows {
  readonly #name: string;
  readonly #watch: Watch;
  readonly #open = new Map<number | string, HistoryEvent>();
  readonly left: Left[] = [];
  readonly waiting = 0;
  violation: FoundViolation | undefined;

  /** `name` must be a property for which `isWatched` is true. */
  constructor(name: string, header: HistoryHeader) {
    this.#name = name;
    this.#watch = (WATCHES[name] as (typeof WATCHES)[string])(header);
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
    const wrong = this.#watch(call);
    if (typeof wrong === 'string') this.left.push({ what: this.#name, why: wrong });
    else if (wrong) this.violation ??= { key: invoke.key, invoke };
  }

  finish(): void {}
}

function watchBank(header: HistoryHeader): Watch {
  let first: Call | undefined;
  return (call) => {
    if (call.invoke.f !== 'read' || call.end?.type !== 'ok') return false;
    const { anomalies, unfit } = bank.judge({ header, all: [(first ??= call), call] });
    return unfit ?? anomalies.length > 0;
  };
}

/** The maximum number of unissued IDs below the largest one that are tracked per key. */
const HOLES_MAX = 4096;

function watchIds(): Watch {
  const keys = new Map<Plain, { largest: number; readonly holes: Set<number> }>();
  return ({ invoke: { f, key = null, value }, end }) => {
    if (f === 'read') return false;
    const adds = f === 'add' && typeof value === 'number' && value > 0;
    if (!adds && f !== 'generate') return `"${f}" does not generate an ID`;
    if (end?.type !== 'ok') return false;
    const id = f === 'add' ? end.result : (end.result ?? end.value);
    if (!Number.isSafeInteger(id)) return 'the IDs are not integers';
    const of = within(keys, plainValue(key), () => ({ largest: 0, holes: new Set<number>() }));
    const one = id as number;
    if (one <= of.largest) return one > 0 ? !of.holes.delete(one) : 'an ID is less than 1';
    if (one - of.largest + of.holes.size > HOLES_MAX) return 'the IDs are too sparse';
    for (let hole = of.largest + 1; hole < one; hole++) of.holes.add(hole);
    of.largest = one;
    return false;
  };
}
