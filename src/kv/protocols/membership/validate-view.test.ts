import { describe, expect, test } from 'vitest';
import { type View, firstView } from '../membership.ts';
import { nextView, sweepView } from '../next-view.ts';
import { ref } from './isolated-node.case.ts';
import { validateView } from './validate-view.ts';

const none: View = { epoch: 0, full: [], shadow: [], gen: {}, maxInc: {} };
const one = firstView([0, 1, 2]);
/** In this view, n3 has restarted and is copying. */
const two = nextView(one, [ref(0), ref(1)], [ref(2, 2)]);

describe('valid views', () => {
  test.each([
    ['the first view', none, one],
    ['a removal', one, nextView(one, [ref(0), ref(1)])],
    ['a replacement in one view', one, two],
    ['a sweep', one, sweepView(one)],
    [
      'heirs of all members',
      one,
      { ...nextView(one, [ref(0, 2), ref(1, 2)]), gen: { 0: 1, 1: 1 } },
    ],
    ['a promotion', two, nextView(two, [ref(0), ref(1), ref(2, 2)])],
    ['the removal of a shadow', two, nextView(two, [ref(0), ref(1)])],
    [
      'removal, promotion and join at once',
      two,
      nextView(two, [ref(1), ref(2, 2)], [ref(0, 5), ref(3)]),
    ],
  ])('%s', (_, before, view) => {
    expect(validateView(before, view)).toBeUndefined();
  });
});

describe('invalid views', () => {
  const good = nextView(one, [ref(0), ref(1)]);
  test.each<[string, View, View, RegExp]>([
    ['a skipped epoch', one, { ...good, epoch: 3 }, /next epoch/],
    ['a sweep that removes a member', one, { ...good, gen: { 0: 2, 1: 2 } }, /generation/],
    ['a sweep during a state transfer', two, sweepView(two), /generation/],
    ['an empty view', one, nextView(one, []), /no full member$/],
    ['no member that has the data (N16)', two, nextView(two, [ref(2, 2)]), /lost/],
    ['a full member that never copied (N14)', one, nextView(one, [ref(0), ref(3)]), /shadow/],
    [
      'an heir with a new generation',
      one,
      { ...nextView(one, [ref(0, 2)]), gen: { 0: 2 } },
      /heir of n1 has another generation/,
    ],
    [
      'an heir of a shadow',
      two,
      nextView(two, [ref(0), ref(2, 3)]),
      /without having been a shadow/,
    ],
    ['a full member that becomes a shadow', one, nextView(one, [ref(0)], [ref(1)]), /demoted/],
    [
      'two incarnations of one id',
      two,
      { ...nextView(two, [ref(0)], [ref(2, 2)]), full: [ref(0), ref(0, 2)] },
      /two members have the same id/,
    ],
    [
      'an incarnation that was removed earlier (N9)',
      good,
      nextView(good, [ref(0)], [ref(2)]),
      /has already been in a view/,
    ],
    [
      'a generation that changed',
      one,
      { ...good, gen: { ...good.gen, 0: 2 } },
      /generation of n1 changed/,
    ],
    [
      'a joiner with an old generation',
      one,
      { ...nextView(one, [ref(0)], [ref(1, 2)]), gen: { 0: 1, 1: 1 } },
      /generation of n2/,
    ],
    [
      'a highest incarnation that decreased',
      one,
      { ...good, maxInc: { 0: 1, 1: 1 } },
      /of n3 is wrong/,
    ],
    [
      'a highest incarnation that no member has',
      one,
      { ...good, maxInc: { ...good.maxInc, 1: 9 } },
      /incarnation of n2 is wrong/,
    ],
  ])('%s', (_, before, view, fault) => {
    expect(validateView(before, view)).toMatch(fault);
  });
});
