/**
 * Checks append-only lists in which each element is appended once and every read returns the whole list.
 *
 * The longest read determines the order of its elements, and every other read must be a prefix of it. This assigns a
 * position to each read, to each observed append, and to each append that returned the length. The positions are then
 * checked as a chain (`chain.ts`).
 */
import type { Value } from '../../base/operation.ts';
import { type Call, isIndeterminate } from '../calls.ts';
import type { Inapplicable } from '../columns.ts';
import { asList, isEmptyList } from '../models/append-list.ts';
import {
  TRAILING,
  PLACED,
  type Positions,
  OBSERVED,
  UNPLACED,
  emptyPositions,
  pushPosition,
} from './chain.ts';
import type { Conflict } from './conflict.ts';
import { ValueIndex, isSameValue } from '../value-index.ts';

/** The reason why the algorithm does not apply to a list until it is read again. */
export const UNOBSERVED_APPEND = 'an append returned no position and is not observed by any read';

/**
 * Returns the positions of a list's operations, a conflict between their results, or the reason why this algorithm does
 * not apply.
 */
export function listPositions(
  calls: readonly Call[],
  initial: Value,
): Positions | { readonly conflict: Conflict } | Inapplicable {
  if (!isEmptyList(initial)) return { unsupported: 'the list is not initially empty' };
  const analysis = new ListAnalysis(calls);
  return (
    analysis.parse() ?? analysis.checkReads() ?? analysis.checkResults() ?? analysis.positions()
  );
}

class ListAnalysis {
  readonly #calls: readonly Call[];
  readonly #ids: ValueIndex;
  /** For each operation: the ID of the element that it may have appended, or the list that it observed. */
  readonly #operands: (number | readonly Value[] | undefined)[] = [];
  /** The first operation whose result should be a list but is not, and whether any append returned a result. */
  #malformed = -1;
  #hasResults = false;
  /** The elements of the longest read, and the index of that read in `calls`. */
  #order: readonly Value[] = [];
  #longest = -1;
  /** The position of each element ID in the longest read, or 0 if it is absent. */
  readonly #position: number[] = [];
  /** The largest length that an append returned. */
  #top = 0;

  constructor(calls: readonly Call[]) {
    this.#calls = calls;
    this.#ids = new ValueIndex(calls.length);
  }

  /** Collects the operands, and finds the longest read. */
  parse(): Inapplicable | undefined {
    for (let row = 0; row < this.#calls.length; row++) {
      const { invoke, end } = this.#calls[row] as Call;
      if (end?.type === 'fail') this.#addRead(row, end.observed);
      else if (invoke.f === 'read') this.#addRead(row, end?.type === 'ok' ? end.value : undefined);
      else if (invoke.f === 'append') {
        const id = this.#ids.add(invoke.value);
        if (id < this.#position.length) return { unsupported: 'an element is appended twice' };
        this.#position.push(0);
        this.#operands.push(id);
        this.#hasResults ||= end?.result !== undefined;
      } else return { unsupported: `"${invoke.f}" is used on a key that also receives appends` };
    }
    return undefined;
  }

  #addRead(row: number, observed: Value | undefined): void {
    const list = asList(observed);
    this.#operands.push(list);
    if (list === undefined) {
      if (observed !== undefined && this.#malformed === -1) this.#malformed = row;
    } else if (this.#longest === -1 || list.length > this.#order.length) {
      this.#order = list;
      this.#longest = row;
    }
  }

  /**
   * Checks that every read is a prefix of the longest one, and that the longest one contains only appended elements and
   * no duplicates.
   */
  checkReads(): { conflict: Conflict } | undefined {
    if (this.#malformed !== -1) return { conflict: { kind: 'no-place', op: this.#malformed } };
    for (let j = 0; j < this.#order.length; j++) {
      const id = this.#ids.find(this.#order[j] as Value);
      if (id === -1 || this.#position[id] !== 0)
        return { conflict: { kind: 'phantom', op: this.#longest } };
      this.#position[id] = j + 1;
    }
    return this.#checkPrefixes();
  }

  #checkPrefixes(): { conflict: Conflict } | undefined {
    for (let row = 0; row < this.#calls.length; row++) {
      const list = this.#operands[row];
      if (typeof list !== 'object') continue;
      for (let j = 0; j < list.length; j++) {
        if (isSameValue(list[j] as Value, this.#order[j] as Value)) continue;
        return {
          conflict:
            this.#ids.find(list[j] as Value) === -1
              ? { kind: 'phantom', op: row }
              : { kind: 'forked', first: this.#longest, second: row },
        };
      }
    }
    return undefined;
  }

  /** Checks that each appended element appears in the longest read at the position that its append returned. */
  checkResults(): { conflict: Conflict } | Inapplicable | undefined {
    if (!this.#hasResults) return undefined;
    for (let row = 0; row < this.#calls.length; row++) {
      const result = this.#result(row);
      if (result === undefined) continue;
      if (typeof result !== 'number' || !Number.isSafeInteger(result) || result < 1)
        return { conflict: { kind: 'no-place', op: row } };
      this.#top = Math.max(this.#top, result);
      const position = this.#positionOf(row);
      if (position === undefined ? result > this.#order.length : position === result) continue;
      return { conflict: { kind: 'wrong-answer', op: row, read: this.#longest } };
    }
    if (this.#top <= this.#order.length) return undefined;
    const hasUnplacedAppend = this.#calls.some(
      (call, row) =>
        call.invoke.f === 'append' &&
        call.end?.type === 'ok' &&
        call.end.result === undefined &&
        this.#positionOf(row) === undefined,
    );
    return hasUnplacedAppend ? { unsupported: UNOBSERVED_APPEND } : undefined;
  }

  positions(): Positions {
    const positions = emptyPositions(this.#calls.length);
    for (let row = 0; row < this.#calls.length; row++) {
      const call = this.#calls[row] as Call;
      const operand = this.#operands[row];
      if (typeof operand === 'object') pushPosition(positions, call, row, OBSERVED, operand.length);
      if (typeof operand !== 'number') continue;
      const position = this.#positionOf(row) ?? (this.#result(row) as number | undefined);
      if (position !== undefined) pushPosition(positions, call, row, PLACED, position);
      else pushPosition(positions, call, row, isIndeterminate(call) ? UNPLACED : TRAILING);
    }
    return positions;
  }

  #result(row: number): Value | undefined {
    const { invoke, end } = this.#calls[row] as Call;
    return invoke.f === 'append' && end?.type === 'ok' ? end.result : undefined;
  }

  #positionOf(row: number): number | undefined {
    const position = this.#position[this.#operands[row] as number];
    return position === 0 ? undefined : position;
  }
}
