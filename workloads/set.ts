/**
 * Grow-only sets. Each key is a set, an append adds an element, and a read returns all elements. Every element is added
 * once, so it can be traced through all reads.
 */
import type { Workload } from '../src/runner/clients/workload.ts';
import append from './append.ts';

const set: typeof append = {
  ...append,
  name: 'set',
  about: 'additions of unique elements, and reads of the whole set',
  checks: ['linearizable', 'set', 'set-full', 'stats'],
  mix: { read: 30, append: 70 },
} satisfies Workload<ReturnType<typeof append.init>>;

export default set;
