import { expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import { Multisets } from './multisets.ts';

test.each([3, 64, 150])('multisets of %i kinds agree with plain vectors of counts', (kinds) => {
  const r = random(`multisets/${kinds}`);
  const multisets = new Multisets(kinds, 'exact');
  const empty = Array.from({ length: kinds }, () => 0);
  // Few kinds are used, so that different orders often produce the same multiset.
  const common = [0, 1, kinds >> 1, kinds - 1];
  let known = [{ id: 0, counts: empty }];
  for (let step = 1; step <= 600; step++) {
    const { id, counts } = r.pick(known);
    const kind = r.pick(common);
    const added = {
      id: multisets.plus(id, kind),
      counts: counts.with(kind, (counts[kind] as number) + 1),
    };
    expect(empty.map((_, each) => multisets.count(added.id, each))).toEqual(added.counts);
    const other = r.pick(known);
    const isSubset = other.counts.every((count, each) => count <= (added.counts[each] as number));
    expect(multisets.within(other.id, added.id)).toBe(isSubset);
    expect(other.id === added.id).toBe(other.counts.join() === added.counts.join());
    known.push(added);
    if (step % 100 !== 0) continue;
    const kept = known.slice(-20);
    const newIds = multisets.keep(kept.map((each) => each.id));
    known = kept.map((each) => ({ ...each, id: newIds.get(each.id) as number }));
  }
});
