/** Injects one violation, for the self-check, into a copy of the operations on a counter or list. */
import { NEVER } from '../calls.ts';
import {
  PLACED,
  type Positions,
  OBSERVED,
  UNPLACED,
  emptyPositions,
  pushPosition,
} from './chain.ts';
import { sampleFromMiddle, middle, type Mutation, rowsWhere } from './mutation.ts';

/** Returns a copy of the positions with the violation injected, or undefined if no operation is suitable for it. */
export function mutatePositions(p: Positions, mutation: Mutation): Positions | undefined {
  const reads = rowsWhere(p.n, (i) => p.kind[i] === OBSERVED);
  const adds = rowsWhere(p.n, (i) => p.kind[i] === PLACED && p.ret[i] !== NEVER);
  switch (mutation) {
    case 'phantom': {
      const i = middle(reads);
      return i === undefined ? undefined : withPositions(p, [[i, p.n + 1]]);
    }
    case 'lost update': {
      const i = middle(adds);
      const j = adds.at(-1);
      return i === undefined || j === undefined || i === j
        ? undefined
        : withPositions(p, [[j, p.position[i] as number]]);
    }
    case 'stale read': {
      const positioned = [...reads, ...adds];
      for (const i of sampleFromMiddle(reads, p.n)) {
        let minPosition = 0;
        for (const k of positioned)
          if ((p.ret[k] as number) < (p.call[i] as number))
            minPosition = Math.max(minPosition, p.position[k] as number);
        if (minPosition > 0) return withPositions(p, [[i, minPosition - 1]]);
      }
      return undefined;
    }
    case 'reordered pair': {
      for (const x of sampleFromMiddle(reads, p.n)) {
        const y = reads.find(
          (later) =>
            (p.call[later] as number) > (p.ret[x] as number) &&
            (p.position[x] as number) < (p.position[later] as number),
        );
        if (y === undefined) continue;
        return withPositions(p, [
          [x, p.position[y] as number],
          [y, p.position[x] as number],
        ]);
      }
      return undefined;
    }
  }
}

/**
 * Returns the first `n` operations without the reads that are still open at their end. Adds that are still open lose
 * their positions and become indeterminate. The prefix is linearizable if the whole history is.
 */
export function prefixPositions(p: Positions, n: number): Positions {
  const prefix = emptyPositions(n);
  for (let i = 0; i < n; i++) {
    const call = p.call[i] as number;
    const ret = p.ret[i] as number;
    const row = p.row[i] as number;
    if (ret < (p.call[n] as number))
      pushPosition(prefix, { call, ret }, row, p.kind[i] as number, p.position[i]);
    else if (p.kind[i] !== OBSERVED) pushPosition(prefix, { call, ret: NEVER }, row, UNPLACED);
  }
  return prefix;
}

function withPositions(p: Positions, changes: readonly (readonly [number, number])[]): Positions {
  const position = p.position.slice();
  for (const [i, newPosition] of changes) position[i] = newPosition;
  // A spread would give the copy another shape, for which V8 would compile the checker again.
  return { n: p.n, kind: p.kind, position, call: p.call, ret: p.ret, row: p.row };
}
