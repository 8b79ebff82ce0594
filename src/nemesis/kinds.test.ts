import { describe, expect, test } from 'vitest';
import type { NodeName } from '../base/operation.ts';
import { random } from '../base/random.ts';
import { type FaultKind, KINDS } from './kinds.ts';
import type { Link, Selection } from './selection.ts';

const names = (n: number): NodeName[] => Array.from({ length: n }, (_, i) => `n${i + 1}`);

function draws(kind: FaultKind, shape: string, n: number): Selection[] {
  const draw = KINDS[kind].shapes[shape]?.draw;
  return Array.from({ length: 40 }, (_, seed) => draw?.(random(seed), names(n))).filter(
    (targets) => targets !== undefined,
  );
}

const hears = (to: NodeName, links: readonly Link[], nodes: readonly NodeName[]): NodeName[] =>
  nodes.filter((from) => from === to || !links.some(([a, b]) => a === from && b === to));

/** Returns the groups of nodes that can still communicate in both directions. */
function components(links: readonly Link[], nodes: readonly NodeName[]): NodeName[][] {
  const cut = new Set(links.map((link) => link.join(' ')));
  const open = [...nodes];
  const groups: NodeName[][] = [];
  for (let first = open.shift(); first !== undefined; first = open.shift()) {
    const group = [first];
    for (const a of group) {
      for (const b of open.filter((x) => !cut.has(`${a} ${x}`) && !cut.has(`${x} ${a}`))) {
        open.splice(open.indexOf(b), 1);
        group.push(b);
      }
    }
    groups.push(group);
  }
  return groups;
}

describe('majorities-ring', () => {
  test.each([3, 4, 5, 6, 7, 8, 9])(
    'lets each of %i nodes receive from exactly one distinct majority',
    (n) => {
      const affected = draws('partition', 'majorities-ring', n);
      expect(affected).toHaveLength(40);
      for (const { links } of affected) {
        const received = names(n).map((to) => hears(to, links, names(n)));
        expect(received.map((group) => group.length)).toEqual(
          names(n).map(() => Math.floor(n / 2) + 1),
        );
        expect(new Set(received.map((group) => group.join())).size).toBe(n);
      }
    },
  );

  test('cuts both directions wherever possible', () => {
    for (const n of [4, 5, 6, 8, 9]) {
      for (const { links } of draws('partition', 'majorities-ring', n)) {
        const has = new Set(links.map((link) => link.join(' ')));
        expect(links.every(([a, b]) => has.has(`${b} ${a}`))).toBe(true);
      }
    }
  });
});

describe('partitions', () => {
  test.each([2, 3, 4, 5, 7])('halves splits %i nodes as evenly as possible', (n) => {
    for (const { links } of draws('partition', 'halves', n)) {
      const sizes = components(links, names(n)).map((group) => group.length);
      expect(sizes.sort((a, b) => a - b)).toEqual([Math.floor(n / 2), Math.ceil(n / 2)]);
    }
  });

  test('one isolates a single node, and majority keeps a majority connected', () => {
    for (const { links } of draws('partition', 'one', 5)) {
      expect(
        components(links, names(5))
          .map((group) => group.length)
          .sort((a, b) => a - b),
      ).toEqual([1, 4]);
    }
    const sizes = draws('partition', 'majority', 5).map(({ links }) =>
      Math.max(...components(links, names(5)).map((group) => group.length)),
    );
    expect(new Set(sizes)).toEqual(new Set([3, 4]));
  });

  test('bridge leaves one node connected to two groups that cannot reach each other', () => {
    for (const { links, nodes } of draws('partition', 'bridge', 5)) {
      const [middle] = nodes as readonly NodeName[];
      expect(hears(middle as string, links, names(5))).toHaveLength(5);
      for (const other of names(5).filter((node) => node !== middle)) {
        expect(hears(other, links, names(5))).toHaveLength(3);
      }
    }
  });

  test('one-way never cuts both directions of a pair', () => {
    for (const { links } of draws('partition', 'one-way', 5)) {
      const has = new Set(links.map((link) => link.join(' ')));
      expect(links.length).toBeGreaterThan(0);
      expect(links.some(([a, b]) => has.has(`${b} ${a}`))).toBe(false);
    }
  });

  test('yields no fault if there are too few nodes', () => {
    expect(draws('partition', 'bridge', 2)).toEqual([]);
    expect(draws('partition', 'majorities-ring', 2)).toEqual([]);
    expect(draws('partition', 'halves', 1)).toEqual([]);
    expect(draws('messages', 'lose', 1)).toEqual([]);
  });
});

test('selects groups of the size that their name implies', () => {
  const size = (shape: string): number[] =>
    draws('pause', shape, 5).map(({ nodes }) => nodes.length);
  expect(new Set(size('one'))).toEqual(new Set([1]));
  expect(new Set(size('minority'))).toEqual(new Set([1, 2]));
  expect(new Set(size('majority'))).toEqual(new Set([3, 4]));
  expect(new Set(size('all'))).toEqual(new Set([5]));
});

test('applies delays above 120 ms only to links that share one node', () => {
  const affected = Array.from({ length: 400 }, (_, seed) =>
    KINDS.messages.shapes['delay']?.draw(random(seed), names(5)),
  ).filter((targets) => targets !== undefined);
  const long = affected.filter(({ params }) => (params['delayMs'] ?? 0) > 120);
  expect(long.length).toBeGreaterThan(0);
  for (const { links } of long) {
    expect(names(5).some((node) => links.every((link) => link.includes(node)))).toBe(true);
  }
  for (const { params } of affected) {
    expect(params['delayMs']).toBeGreaterThanOrEqual(5);
    expect(params['delayMs']).toBeLessThanOrEqual(1000);
  }
});
