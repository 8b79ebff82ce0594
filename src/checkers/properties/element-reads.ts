/** Finds the reads of a set that contain or lack each element, in time linear in the total size of the reads. */
import { allocate } from '../../base/array-pool.ts';
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import type { SetHistory } from './elements.ts';
import { NONE } from '../value-index.ts';

/** Each column holds, by element, a position in the list of reads or `NONE`. */
export interface ElementReads {
  /** Of the reads that contain the element, the one that completed first. */
  readonly firstPresent: Int32Array;
  /** The last read in the list that contains the element, and the last one that lacks it. */
  readonly lastPresent: Int32Array;
  readonly lastAbsent: Int32Array;
  /** The reads that contain some values more often than they had been added, with those values. */
  readonly surplus: readonly (readonly [Call, readonly Value[]])[];
}

export function trackElements(set: SetHistory, reads: readonly Call[]): ElementReads {
  const { size } = set.elements;
  const firstPresent = allocate(Int32Array, size).fill(NONE);
  const lastPresent = allocate(Int32Array, size).fill(NONE);
  const lastAbsent = allocate(Int32Array, size).fill(NONE);
  const surplus: [Call, Value[]][] = [];
  reads.forEach((read, position) => {
    const values = set.scan(read, (element) => {
      const first = firstPresent[element] as number;
      if (first === NONE || read.ret < (reads[first] as Call).ret) firstPresent[element] = position;
      if ((lastPresent[element] as number) < position - 1) lastAbsent[element] = position - 1;
      lastPresent[element] = position;
    });
    if (values.length > 0) surplus.push([read, values]);
  });
  lastPresent.forEach((position, element) => {
    if (position !== reads.length - 1) lastAbsent[element] = reads.length - 1;
  });
  return { firstPresent, lastPresent, lastAbsent, surplus };
}
