import { expect, test } from 'vitest';
import { TEST_SEED, cases } from '../../../base/cases.case.ts';
import type { NodeId } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import { firstView, listMemberIds, printView } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { chooseView } from './choose-view.ts';
import { ref } from './isolated-node.case.ts';
import { buildInput, chosen } from './situation.case.ts';

const refs = (...ids: NodeId[]) => ids.map((id) => ref(id));
const between = (as: readonly NodeId[], bs: readonly NodeId[]) =>
  as.flatMap((a) => bs.flatMap((b) => [[a, b] as const, [b, a] as const]));

const five = firstView([0, 1, 2, 3, 4]);
const grown = { chosen: five, acceptors: [0, 1, 2], alive: five.full };
const leaving = { leaving: true };

test('two acceptors do not remove the three other replicas of a cluster that has grown', () => {
  const situation = { ...grown, cut: between([0, 1], [2, 3, 4]) };
  expect(chosen(situation)).toBeUndefined();
  expect(chosen({ ...situation, bugs: ['majority-of-acceptors'] })).toBe('view 2 {n1 n2}');
});

test('a view records the replicas that it evicts, so that they count when they are no longer heard', () => {
  const view = chooseView(buildInput({ ...grown, cut: between([0, 1], [3, 4]) }))!;
  expect([printView(view), view.evicted]).toEqual(['view 2 {n1 n2 n3}', [3, 4]]);
  expect(chosen({ ...grown, chosen: view, cut: between([0, 1], [2, 3, 4]) })).toBeUndefined();
});

test('a replica that half of the others do not hear stops counting, so nodes can be replaced forever', () => {
  const view = chooseView(buildInput({ ...grown, alive: refs(0, 1, 2) }))!;
  expect([printView(view), view.evicted]).toEqual(['view 2 {n1 n2 n3}', undefined]);
  expect(chosen({ ...grown, chosen: view, alive: refs(0, 1) })).toBe('view 3 {n1 n2}');
});

test('acceptors that have left do not count', () => {
  const shrunk = { chosen: nextView(five, refs(0, 1, 2)), acceptors: [0, 1, 2, 3, 4] };
  const situation = { ...shrunk, alive: five.full, cut: between([1], [2]) };
  expect(chosen({ ...situation, says: { 3: leaving, 4: leaving } })).toBe('view 3 {n1 n2}');
  expect(chosen(situation)).toBeUndefined();
});

test('a node that may have left does not make an admission urgent', () => {
  const situation = {
    acceptors: [0, 1, 2, 3, 4],
    alive: [ref(0, 2), ...refs(1, 2, 3, 4)],
    cut: between([0], [2, 4]),
    says: { 0: { join: true }, 3: leaving, 4: leaving },
  };
  // n1 knows n5 only through the others, unless the view records it.
  expect(chosen({ ...situation, chosen: nextView(five, refs(1, 2), [], [0]) })).toBeUndefined();
  expect(chosen({ ...situation, chosen: nextView(five, refs(1, 2), [], [0, 4]) })).toMatch(
    /shadow n1/,
  );
});

test('a member leaves only if a majority of the other replicas holds the data', () => {
  const view = nextView(five, refs(0, 1, 2), [], [3, 4]);
  const situation = { ...grown, chosen: view };
  expect(chosen({ ...situation, says: { 2: leaving } })).toBeUndefined();
  expect(chosen({ ...situation, says: { 2: leaving, 4: leaving } })).toBe('view 3 {n1 n2}');
});

/** Lets n1 choose views during joins, leaves and the faults of a fixed minority. Reports whether a healthy copy always remains. */
function keepsHealthyCopy(seed: number, bugs: readonly string[]): boolean {
  const rng = random(seed);
  const acceptors = [0, 1, 2, 3, 4].slice(0, rng.pick([1, 3, 3, 5]));
  const nodes = acceptors.map((id) => ({ id, inc: 1, isFaulty: false, hasLeft: false }));
  let view = firstView(acceptors);
  const isMinority = (): boolean => {
    const replicas = nodes.filter(({ id, hasLeft }) => !hasLeft && id in view.maxInc);
    const faulty = nodes.filter(({ isFaulty, hasLeft }) => isFaulty && !hasLeft);
    return 2 * faulty.length < replicas.length;
  };
  for (let step = 0; step < 40; step++) {
    if (nodes.length < 8 && rng.chance(1, 5))
      nodes.push({ id: nodes.length, inc: 1, isFaulty: false, hasLeft: false });
    // Nodes turn faulty only while every replica holds the data, because the promise says nothing about a recovery.
    const isComplete = nodes.every(
      ({ id, hasLeft }) => hasLeft !== view.full.some((m) => m.id === id),
    );
    const node = rng.pick(nodes);
    const change = isComplete && rng.chance(3, 4) ? 'isFaulty' : 'hasLeft';
    if (!node[change] && (change === 'isFaulty' || rng.chance(1, 6))) {
      node[change] = true;
      node[change] = isMinority();
    }
    const members = listMemberIds(view);
    for (const each of nodes)
      if (!members.includes(each.id) && each.inc <= (view.maxInc[each.id] ?? 0)) each.inc++;
    const faulty = nodes.filter(({ isFaulty }) => isFaulty).map(({ id }) => id);
    const unreachable = nodes.filter(({ isFaulty }) => !isFaulty && rng.chance(step % 4, 3));
    const says = nodes.map(({ id, hasLeft }) => ({
      leaving: hasLeft,
      join: !hasLeft && !members.includes(id),
      caughtUp: view.shadow.some((m) => m.id === id),
    }));
    const input = buildInput({
      chosen: view,
      acceptors,
      alive: nodes.map(({ id, inc }) => ref(id, inc)),
      cut: between(
        faulty,
        unreachable.map(({ id }) => id),
      ),
      says,
      steady: rng.chance(1, 3) ? nodes.map(({ id }) => id) : [],
      bugs,
    });
    view = chooseView(input) ?? view;
    if (view.full.every(({ id }) => faulty.includes(id))) return false;
  }
  return true;
}

test('a healthy node keeps the data for any sequence of joins and leaves', () => {
  const seeds = Array.from({ length: cases(1000, 300) }, (_, i) => TEST_SEED + i);
  expect(seeds.filter((seed) => !keepsHealthyCopy(seed, []))).toEqual([]);
  expect(seeds.some((seed) => !keepsHealthyCopy(seed, ['majority-of-acceptors']))).toBe(true);
});
