/**
 * Creates the lists of a history, which live until its check ends. V8 learns that the arrays of a literal are
 * long-lived and allocates them in the old generation, whereas its garbage collector must copy any other array twice.
 */
import type { Value } from '../../base/operation.ts';

export function copyRange(items: readonly Value[], from: number, to: number): readonly Value[] {
  const length = to - from;
  if (length === 0 || length > LITERAL_LENGTH_MAX) return items.slice(from, to);
  const first = items[from] as Value;
  const copy = length <= 8 ? shortLiteral(length, first) : longLiteral(length, first);
  while (copy.length > length) copy.pop();
  for (let i = 1; i < length; i++) copy[i] = items[from + i] as Value;
  return copy;
}

const LITERAL_LENGTH_MAX = 32;

function shortLiteral(length: number, x: Value): Value[] {
  if (length === 1) return [x];
  if (length === 2) return [x, x];
  if (length === 3) return [x, x, x];
  if (length === 4) return [x, x, x, x];
  if (length === 5) return [x, x, x, x, x];
  if (length === 6) return [x, x, x, x, x, x];
  if (length === 7) return [x, x, x, x, x, x, x];
  return [x, x, x, x, x, x, x, x];
}

/** Returns a list of at least the given length. */
// prettier-ignore
function longLiteral(length: number, x: Value): Value[] {
  if (length <= 12) return [x, x, x, x, x, x, x, x, x, x, x, x];
  if (length <= 16) return [x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x];
  if (length <= 24) return [x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x];
  return [
    x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x,
    x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x,
  ];
}
