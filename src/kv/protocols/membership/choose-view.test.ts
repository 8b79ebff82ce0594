import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, firstView, includesRef } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { trackNonMembers, trackViewChange } from './admission.ts';
import { chooseView } from './choose-view.ts';
import { assessMembers } from './eviction.ts';
import { ref } from './isolated-node.case.ts';
import { NOW_US, buildInput, chosen } from './situation.case.ts';
import { validateView } from './validate-view.ts';

const three = firstView([0, 1, 2]);
const five = firstView([0, 1, 2, 3, 4]);
const refs = (...ids: NodeId[]): NodeRef[] => ids.map((id) => ref(id));
const both = (a: NodeId, b: NodeId) =>
  [
    [a, b],
    [b, a],
  ] as const;

describe('the first view', () => {
  const none: View = { epoch: 0, full: [], shadow: [], gen: {}, maxInc: {} };
  test('requires all initial members to be fully connected', () => {
    expect(chosen({ chosen: none, alive: refs(0, 1, 2) })).toBe('view 1 {n1 n2 n3}');
    expect(chosen({ chosen: none, alive: refs(0, 1) })).toBeUndefined();
    expect(chosen({ chosen: none, alive: refs(0, 1, 2), cut: [[1, 2]] })).toBeUndefined();
    const input = buildInput({ chosen: none, alive: refs(0, 1, 2) });
    expect(chooseView({ ...input, nowUs: NOW_US + 500 })).toBeUndefined();
  });

  test('is not proposed if any node knows of a view', () => {
    expect(
      chosen({ chosen: none, alive: refs(0, 1, 2), says: { 2: { epoch: 4 } } }),
    ).toBeUndefined();
  });

  test('excludes nodes that are not initial members', () => {
    const situation = { chosen: none, alive: refs(0, 1, 2, 3), acceptors: [0, 1, 2] };
    expect(chosen(situation)).toBe('view 1 {n1 n2 n3}');
  });
});

describe('retaining members', () => {
  test('proposes nothing when all members are healthy', () => {
    expect(chosen({ chosen: three, alive: refs(0, 1, 2) })).toBeUndefined();
  });

  test('removes a silent member', () => {
    expect(chosen({ chosen: three, alive: refs(0, 2) })).toBe('view 2 {n1 n3}');
  });

  test('proposes nothing without a majority of acceptors', () => {
    expect(chosen({ chosen: three, alive: refs(0) })).toBeUndefined();
    expect(chosen({ chosen: five, alive: refs(0, 1) })).toBeUndefined();
  });

  test('removes no member because a just restarted acceptor has not reported its peers yet', () => {
    const situation = {
      acceptors: [0, 1, 2, 3, 4],
      chosen: nextView(five, refs(0, 1, 4)),
      alive: [ref(0), ref(1), ref(3, 2)],
      says: { 3: { hears: [0, 3] } },
    };
    expect(chosen({ ...situation, reborn: [3] })).toBeUndefined();
  });

  test('proposes nothing when all full members are down, because that would lose the data', () => {
    const restarted = [ref(0, 2), ref(1, 2), ref(2, 2)];
    expect(chosen({ chosen: three, alive: restarted })).toBeUndefined();
  });

  test('removes the higher id of a pair with a one-way link failure (N15)', () => {
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), cut: [[2, 1]] })).toBe('view 2 {n1 n2}');
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), cut: [[1, 2]] })).toBe('view 2 {n1 n2}');
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), cut: [[1, 0]] })).toBe('view 2 {n1 n3}');
  });

  test('keeps the larger clique in a bridge partition', () => {
    const cut = [...both(0, 3), ...both(0, 4), ...both(1, 3), ...both(1, 4)];
    expect(chosen({ chosen: five, alive: refs(0, 1, 2, 3, 4), cut })).toBe('view 2 {n1 n2 n3}');
  });

  test('evicts no member in a majorities ring, whose cliques have only two copies', () => {
    const cut = [...both(0, 2), ...both(1, 3), ...both(2, 4), ...both(3, 0), ...both(4, 1)];
    expect(chosen({ chosen: five, alive: refs(0, 1, 2, 3, 4), cut })).toBeUndefined();
  });

  test('prefers the clique with more full members when sizes are equal', () => {
    const view = nextView(three, refs(0, 1), [ref(2, 2)]);
    const alive = [ref(0), ref(1), ref(2, 2)];
    expect(chosen({ chosen: view, alive, cut: both(1, 2) })).toBe('view 3 {n1 n2}');
  });

  test('ignores a clique that contains only shadows', () => {
    const view = nextView(three, refs(2), [ref(0, 2), ref(1, 2)]);
    const alive = [ref(0, 2), ref(1, 2), ref(2)];
    expect(chosen({ chosen: view, alive, cut: [...both(1, 2), ...both(0, 2)] })).toBeUndefined();
  });
});

describe('running members', () => {
  const two = nextView(three, refs(0, 1));
  const withJoiner = { alive: [ref(0), ref(1), ref(2, 7)], says: { 2: { join: true } } };
  const isDeaf = [
    [0, 1],
    [2, 1],
  ] as const;

  test('are replaced before they are evicted, without a link from them to the replacement (V-3)', () => {
    expect(chosen({ ...withJoiner, chosen: two, cut: isDeaf })).toBe(
      'view 3 {n1 n2 | shadow n3.7}',
    );
    const filling = { ...withJoiner, chosen: nextView(two, refs(0, 1), [ref(2, 7)]), cut: isDeaf };
    expect(chosen(filling)).toBeUndefined();
    expect(chosen({ ...filling, says: { 2: { caughtUp: true } } })).toBe('view 4 {n1 n3.7}');
  });

  test('stay if there is no replacement, unless no acceptor hears them (V-1)', () => {
    const situation = { chosen: two, alive: [ref(0), ref(1), ref(2, 7)] };
    expect(chosen({ ...situation, cut: both(0, 1) })).toBeUndefined();
    const isolated = { ...situation, cut: [...both(0, 1), ...both(1, 2)] };
    expect(chosen(isolated)).toBe('view 3 {n1}');
    expect(chosen({ ...isolated, reborn: [2] })).toBeUndefined();
  });

  test('are evicted for an impaired link too', () => {
    const says = { 0: { impaired: [1] }, 2: { impaired: [1] } };
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), says })).toBe('view 2 {n1 n3}');
    expect(chosen({ chosen: two, alive: [ref(0), ref(1), ref(2, 7)], says })).toBeUndefined();
  });

  test('are evicted in favour of steady members, or after a long wait (V-4)', () => {
    const situation = { chosen: three, alive: refs(0, 1, 2), cut: both(1, 2) };
    expect(chosen({ ...situation, unsteady: [1] })).toBe('view 2 {n1 n3}');
    const input = buildInput({ ...situation, unsteady: [1, 2] });
    input.detector.evictSinceUs = NOW_US - 2999;
    expect(chooseView(input)).toBeUndefined();
    input.detector.evictSinceUs--;
    expect(chooseView(input)?.full).toEqual(refs(0, 1));
  });
});

test('doubles the probation of a node that is removed soon after its admission (V-5)', () => {
  const input = buildInput({ chosen: three, alive: refs(0, 1, 2) });
  const without = nextView(three, refs(0, 1));
  let nowUs = 0;
  const removeAfter = (tenureUs: number): number | undefined => {
    trackViewChange({ ...input, chosen: without, nowUs }, three);
    trackViewChange({ ...input, nowUs: (nowUs += tenureUs) }, without);
    return input.detector.probationUs.get(2);
  };
  const tenures = [1, 2999, 1, 1, 1, 3000];
  expect(tenures.map(removeAfter)).toEqual([1000, 2000, 4000, 8000, 8000, 1000]);
});

describe('indirect reachability', () => {
  test('treats a member that only this node cannot reach as a broken link, not a failure', () => {
    const cut = [[2, 0]] as const;
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), cut })).toBe('view 2 {n1 n2}');
  });

  test('a non-member that cannot reach a member does not remove it (N15)', () => {
    const view = nextView(three, refs(1, 2));
    const alive = [ref(0, 5), ref(1), ref(2)];
    const heartbeats = { 0: { join: true } };
    const situation = {
      chosen: view,
      alive,
      cut: [[1, 0]] as const,
      says: heartbeats,
      steady: [0],
    };
    expect(chosen(situation)).toBeUndefined();
  });
});

describe('members that are trusted to hold the data (N18)', () => {
  test('evicts none in favour of members that only others can reach, which may have restarted', () => {
    const alive = [ref(0, 2), ref(1, 2), ref(2, 2), ref(3, 2), ref(4)];
    const cut = [...both(0, 2), ...both(0, 3), ...both(2, 4), ...both(3, 4)];
    expect(chosen({ chosen: five, alive, cut })).toBe('view 2 {n3 n4 n5}');
  });

  test('excludes members that have been silent for a while but are not yet suspected', () => {
    const input = buildInput({ chosen: three, alive: refs(0, 1) });
    expect(chooseView({ ...input, nowUs: NOW_US + 99 })).toBeDefined();
    expect(chooseView({ ...input, nowUs: NOW_US + 100 })).toBeUndefined();
  });
});

describe('admitting members', () => {
  const join = { join: true };

  test('replaces a restarted member immediately, in one view', () => {
    const alive = [ref(0), ref(1), ref(2, 7)];
    expect(chosen({ chosen: three, alive, says: { 2: join } })).toBe(
      'view 2 {n1 n2 | shadow n3.7}',
    );
  });

  test('does not replace a member that restarts soon after its admission (V-5)', () => {
    const view = nextView(three, refs(0, 1), [ref(2, 5)]);
    const alive = [ref(0), ref(1), ref(2, 7)];
    const input = buildInput({ chosen: view, alive, says: { 2: join } });
    trackViewChange({ ...input, chosen: three, nowUs: NOW_US - 2999 }, view);
    expect(chooseView(input)?.shadow).toEqual([]);
    expect(chooseView({ ...input, nowUs: NOW_US + 1 })?.shadow).toEqual([ref(2, 7)]);
  });

  test('leaves its own replacement to the others, which know its tenure', () => {
    const alive = [ref(0, 7), ref(1), ref(2)];
    expect(chosen({ chosen: three, alive, says: { 0: join } })).toBe('view 2 {n2 n3}');
  });

  test('admits a node that has just booted although it has not reported its peers yet', () => {
    const alive = [ref(0), ref(1), ref(2, 7)];
    const heartbeats = { 2: { ...join, hears: [2] } };
    expect(chosen({ chosen: three, alive, says: heartbeats })).toBe('view 2 {n1 n2}');
    expect(chosen({ chosen: three, alive, says: heartbeats, newborn: true })).toBe(
      'view 2 {n1 n2 | shadow n3.7}',
    );
  });

  test('readmits a removed node only after it has been stably connected', () => {
    const view = nextView(three, refs(0, 1));
    const situation = { chosen: view, alive: [ref(0), ref(1), ref(2, 7)], says: { 2: join } };
    expect(chosen(situation)).toBeUndefined();
    expect(chosen({ ...situation, steady: [2] })).toBe('view 3 {n1 n2 | shadow n3.7}');
    const input = buildInput({ ...situation, steady: [2] });
    expect(chooseView({ ...input, readmitUs: NOW_US + 1 })).toBeUndefined();
  });

  test('admits a node with a new id immediately', () => {
    const situation = { chosen: three, acceptors: [0, 1, 2], alive: refs(0, 1, 2, 3) };
    expect(chosen({ ...situation, says: { 3: join } })).toBe('view 2 {n1 n2 n3 | shadow n4}');
    expect(chosen(situation)).toBeUndefined();
  });

  test('admits only nodes that are connected in both directions to all remaining members', () => {
    const situation = {
      chosen: three,
      acceptors: [0, 1, 2],
      alive: refs(0, 1, 2, 3),
      says: { 3: join },
    };
    expect(chosen({ ...situation, cut: [[3, 1]] })).toBeUndefined();
    expect(chosen({ ...situation, cut: [[1, 3]] })).toBeUndefined();
    expect(chosen({ ...situation, cut: [[3, 1]], newborn: true })).toBeUndefined();
  });

  test('never readmits an incarnation that has been in a view', () => {
    const view = nextView(three, refs(0, 1));
    const situation = { chosen: view, alive: refs(0, 1, 2), says: { 2: join }, steady: [2] };
    expect(chosen(situation)).toBeUndefined();
  });
});

describe('promotion', () => {
  const view = nextView(three, refs(0, 1), [ref(2, 2)]);
  const alive = [ref(0), ref(1), ref(2, 2)];
  const caughtUp = { 2: { caughtUp: true } };

  test('promotes a shadow only when it reports that it has caught up', () => {
    expect(chosen({ chosen: view, alive })).toBeUndefined();
    expect(chosen({ chosen: view, alive, says: caughtUp })).toBe('view 3 {n1 n2 n3.2}');
    expect(chosen({ chosen: view, alive, bugs: ['promote-early'] })).toBe('view 3 {n1 n2 n3.2}');
  });

  test('replaces a shadow instead of promoting it when another incarnation reports', () => {
    const again = [ref(0), ref(1), ref(2, 3)];
    const heartbeats = { 2: { caughtUp: true, join: true } };
    expect(chosen({ chosen: view, alive: again, says: heartbeats })).toBe(
      'view 3 {n1 n2 | shadow n3.3}',
    );
  });

  test('combines a promotion, a removal and a join in one view', () => {
    const heartbeats = { ...caughtUp, 3: { join: true } };
    const situation = {
      chosen: view,
      alive: [ref(0), ref(2, 2), ref(3)],
      acceptors: [0, 1, 2],
      says: heartbeats,
    };
    expect(chosen(situation)).toBe('view 3 {n1 n3.2 | shadow n4}');
  });
});

describe('leaving members', () => {
  const leaving = { leaving: true };

  test('removes a full member or shadow that asks to leave', () => {
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), says: { 1: leaving } })).toBe(
      'view 2 {n1 n3}',
    );
    const view = nextView(three, refs(0, 1), [ref(2, 2)]);
    const heartbeats = { 2: { leaving: true, caughtUp: true } };
    expect(chosen({ chosen: view, alive: [ref(0), ref(1), ref(2, 2)], says: heartbeats })).toBe(
      'view 3 {n1 n2}',
    );
  });

  test('keeps one member to preserve the data when all ask to leave', () => {
    const heartbeats = { 0: leaving, 1: leaving, 2: leaving };
    expect(chosen({ chosen: three, alive: refs(0, 1, 2), says: heartbeats })).toBe('view 2 {n1}');
    const alone = nextView(three, refs(0));
    expect(chosen({ chosen: alone, alive: refs(0, 1, 2), says: heartbeats })).toBeUndefined();
  });

  test('removes the last member once another node has caught up', () => {
    const view = nextView(nextView(three, refs(0)), refs(0), [ref(1, 2)]);
    const alive = [ref(0), ref(1, 2), ref(2)];
    const heartbeats = { 0: leaving, 1: { caughtUp: true }, 2: leaving };
    expect(chosen({ chosen: view, alive, says: heartbeats })).toBe('view 4 {n1 n2.2}');
    const next = nextView(view, [ref(0), ref(1, 2)]);
    expect(chosen({ chosen: next, alive, says: heartbeats })).toBe('view 5 {n2.2}');
  });
});

test('considers a non-member stable from the moment it is connected to all live members', () => {
  const view = nextView(three, refs(0, 1));
  const situation = { chosen: view, alive: [ref(0), ref(1), ref(2, 7)] };
  const good = buildInput(situation);
  trackNonMembers(good);
  trackNonMembers({ ...good, nowUs: NOW_US + 100 });
  expect([...good.detector.connectedSinceUs]).toEqual([[2, NOW_US]]);
  const broken = buildInput({ ...situation, cut: [[1, 2]], steady: [2] });
  trackNonMembers(broken);
  expect(broken.detector.connectedSinceUs.size).toBe(0);
  const dead = buildInput({ ...situation, alive: [ref(0), ref(2, 7)] });
  trackNonMembers(dead);
  expect([...dead.detector.connectedSinceUs.keys()]).toEqual([2]);
});

test('proposes only valid views for any connectivity, which keep enough copies and converge', async () => {
  const bit = fc.boolean();
  const knownNodes = fc.record({
    inc: fc.constantFrom(1, 2),
    join: bit,
    caughtUp: bit,
    leaving: bit,
  });
  const situation = fc.record({
    nodes: fc.array(fc.option(knownNodes), { minLength: 5, maxLength: 5 }),
    cut: fc.array(fc.tuple(fc.nat(4), fc.nat(4)), { maxLength: 6 }),
    fulls: fc.uniqueArray(fc.nat(4), { minLength: 1 }),
    steady: fc.uniqueArray(fc.nat(4)),
  });
  await fc.assert(
    fc.property(situation, ({ nodes, cut, fulls, steady }) => {
      const shadows = [0, 1, 2, 3, 4].filter((id) => !fulls.includes(id)).map((id) => ref(id, 2));
      const view = nextView(five, refs(...fulls.toSorted((a, b) => a - b)), shadows.slice(0, 1));
      const alive = nodes.flatMap((node, id) => (node ? [ref(id, node.inc)] : []));
      const heartbeats = Object.fromEntries(
        nodes.flatMap((node, id) => (node ? [[id, node]] : [])),
      );
      const input = buildInput({ chosen: view, alive, cut, says: heartbeats, steady });
      const mustStay = (one: NodeRef): boolean =>
        input.detector.peers.get(one.id)?.ref.inc === one.inc && !nodes[one.id]!.leaving;
      const hasLeaver = nodes.some((node) => node?.leaving === true);
      let current = view;
      for (let changes = 0, next; (next = chooseView({ ...input, chosen: current })); changes++) {
        expect(validateView(current, next)).toBeUndefined();
        const { full } = next;
        const evicted = current.full.filter((one) => mustStay(one) && !includesRef(full, one));
        if (evicted.length > 0 && !hasLeaver)
          expect(full.length).toBeGreaterThanOrEqual(input.quorum);
        expect(changes).toBeLessThan(6);
        current = next;
      }
    }),
    { numRuns: 2000 },
  );
});

test('terminates with a clique when there are many members and broken links', () => {
  const ids = Array.from({ length: 64 }, (_, id) => id);
  const cut = ids.flatMap((a) => ids.filter((b) => (a + b) % 3 === 1).map((b) => [a, b] as const));
  const input = buildInput({ chosen: firstView(ids), alive: refs(...ids), cut, acceptors: [0] });
  const { clique } = assessMembers(input);
  expect(clique.length).toBeGreaterThan(1);
  expect(clique.length).toBeLessThan(64);
});
