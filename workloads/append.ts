/**
 * Lists: append an element, read the whole list. Elements are unique: 1, 2, 3, … At the replicas they have
 * one width, so that a reply in bytes gives the element's position, and a read shows the order of all
 * appends before it.
 */
import type { Workload } from '../src/harness/clients/workload.ts';
import { drawWeighted } from './unique-values.ts';

/** Digits: enough for ninety million elements. */
const WIDTH = 8;
/** Before the first element of plans that do not ask for short values. */
const LONG = 10_000_000;

interface State {
  readonly mix: Readonly<Record<string, number>>;
  /** The last element. */
  appended: number;
}

const append: Workload<State> = {
  name: 'append',
  about: 'appends of unique elements, and reads of whole lists',
  needs: ['read', 'append'],
  checks: ['linearizable'],
  model: 'append-list',
  elementBytes: WIDTH,
  numbered: true,
  mix: { read: 40, append: 60 },

  init: ({ mix, shortValues }) => ({ mix, appended: shortValues === true ? 0 : LONG }),

  next(s, { key, random }) {
    const f = drawWeighted(random, s.mix, ['read', 'append']);
    if (f !== 'append') return { f: 'read', key, value: null };
    s.appended += 1;
    return { f, key, value: s.appended };
  },
};

export default append;
