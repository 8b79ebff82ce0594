/**
 * Interprets an append-only string as a list (`append-list.ts`), by splitting the longest read into the strings that
 * were appended. A string may have several such splits and only one is tried, so the positions can prove that a history
 * is linearizable, but not that it is not.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, isFailed, isIndeterminate, isOk } from '../calls.ts';
import type { Inapplicable } from '../columns.ts';
import { asString } from '../models/append-kv.ts';
import {
  OBSERVED,
  PLACED,
  type Positions,
  TRAILING,
  emptyPositions,
  pushPosition,
} from './chain.ts';
import { ValueIndex } from '../value-index.ts';

const NOT_A_LIST: Inapplicable = {
  unsupported: 'the string does not behave like a list of distinct elements',
};

export function textPositions(calls: readonly Call[], initial: Value): Positions | Inapplicable {
  if (asString(initial) !== '') return NOT_A_LIST;
  const ids = new ValueIndex(calls.length);
  const lengths: number[] = [];
  let longest = '';
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    const { f, value } = call.invoke;
    if (isFailed(call) && call.end?.observed === undefined) continue;
    if (f === 'put' || f === 'getappend' || isFailed(call)) return NOT_A_LIST;
    const text = asString(f === 'get' ? (call.end?.value ?? null) : value);
    if (f === 'append') {
      if (text === '' || ids.size > ids.add(text)) return NOT_A_LIST;
      if (!lengths.includes(text.length)) lengths.push(text.length);
    } else if (isOk(call) && text.length > longest.length) longest = text;
  }
  const split = splitText(longest, ids, lengths);
  return (split && assignPositions(calls, longest, split)) ?? NOT_A_LIST;
}

interface Split {
  /** The position of each appended string, in the order of the appends. It is 0 if the string was not observed. */
  readonly position: readonly number[];
  /** The length of the text up to and including each position. */
  readonly ends: readonly number[];
}

/** Splits a text greedily into distinct appended strings, or returns undefined if that fails. */
function splitText(text: string, ids: ValueIndex, lengths: readonly number[]): Split | undefined {
  const position: number[] = [];
  while (position.length < ids.size) position.push(0);
  const ends = [0];
  for (let at = 0; at < text.length;) {
    let id = -1;
    for (let i = 0; i < lengths.length && id === -1; i++)
      id = ids.find(text.slice(at, at + (lengths[i] as number)));
    if (id === -1 || position[id] !== 0) return undefined;
    at += (ids.valueAt(id) as string).length;
    position[id] = ends.push(at) - 1;
  }
  return { position, ends };
}

/** Returns undefined if a read is not a prefix of the longest one that ends between two appended strings. */
function assignPositions(
  calls: readonly Call[],
  longest: string,
  { position, ends }: Split,
): Positions | undefined {
  const positions = emptyPositions(calls.length);
  for (let row = 0, id = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    if (isFailed(call)) continue;
    if (call.invoke.f === 'append') {
      const at = position[id++] as number;
      if (at > 0) pushPosition(positions, call, row, PLACED, at);
      else if (!isIndeterminate(call)) pushPosition(positions, call, row, TRAILING);
    } else if (isOk(call)) {
      const text = asString(call.end?.value ?? null);
      const at = firstWhere(ends.length, (i) => (ends[i] as number) >= text.length);
      if (ends[at] !== text.length || longest.slice(0, text.length) !== text) return undefined;
      pushPosition(positions, call, row, OBSERVED, at);
    }
  }
  return positions;
}
