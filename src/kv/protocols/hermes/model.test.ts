/** Model-checks small configurations of Hermes, which must be correct with all rules and incorrect without any one. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import { hermes } from './hermes.ts';
import { EXPLORED_CONFIGURATIONS } from './configurations.ts';
import { parseConfiguration } from '../../explore/configurations.ts';
import { explore } from '../../explore/explore.ts';
import type { Bounds } from '../model/bounds.ts';
import type { Model } from '../model/model.ts';
import { hermesModel } from './model.ts';

function parseBounds(name: string): Bounds {
  return parseConfiguration(name, hermes) as Bounds;
}

/** `node bench/explore.ts table` explores the larger configurations. */
const SMALL = EXPLORED_CONFIGURATIONS.filter(({ states = Infinity }) => states <= cases(8_000));

test.each(SMALL)(
  '$name has $states states and no violation',
  { timeout: 90_000 },
  async ({ name, states }) => {
    const { valid, search } = await explore(hermesModel(parseBounds(name)));
    expect([valid, search.distinct]).toEqual([true, states]);
  },
);

test('parses the configuration names in the table and rejects invalid ones', () => {
  for (const { name } of EXPLORED_CONFIGURATIONS)
    expect(parseConfiguration(name, hermes), name).toBeDefined();
  for (const name of ['', '3', '0-w1', '3-w1111', '3-w', '3-q1', '3-rem', 'tla-2x1', '3-w1-'])
    expect(parseConfiguration(name, hermes)?.writes.length ?? 0, name).toBe(0);
  expect(parseConfiguration('3-w110-r001-rem1-rst2-k2-x1', hermes)).toMatchObject({
    nodes: 3,
    keys: 2,
    writes: [1, 1, 0],
    rmws: [0, 0, 1],
    removals: 1,
    restarts: 2,
    options: { x1: true },
  });
});

describe('the reduction does not change any verdict', () => {
  test.each([
    ['2-w11', 243],
    ['2-r11', 79],
    ['2-w11-r10', 2479],
    ['3-r11', 12_920],
  ])('%s has %i states and no violation', async (name, states) => {
    const { valid, search } = await explore(hermesModel({ ...parseBounds(name), reduce: false }));
    expect([valid, search.distinct]).toEqual([true, states]);
  });
});

describe('dropping obsolete messages does not change any verdict', () => {
  /** Builds the model in which every message stays in its inbox forever. */
  const unreducedModel = (bounds: Bounds): Model => {
    const model = hermesModel({ ...bounds, reduce: false });
    const { normalize } = model.abstraction;
    return { ...model, abstraction: { ...(normalize && { normalize }) } } as Model;
  };

  test.each([
    ['2-w11', 1263],
    ['2-r11', 211],
  ])('%s has %i states and no violation', async (name, states) => {
    const { valid, search } = await explore(unreducedModel(parseBounds(name)));
    expect([valid, search.distinct]).toEqual([true, states]);
  });

  test.each(['published-rmw', 'ack-stale-rmw', 'write-plus-one'])('detects %s', async (bug) => {
    const bounds = { ...parseBounds('2-w11-r11'), bugs: [bug] };
    const steps = await Promise.all(
      [unreducedModel(bounds), hermesModel(bounds)].map(async (model) => {
        const { counterexample } = await explore(model);
        return counterexample?.steps.length;
      }),
    );
    expect(steps[0]).toBeGreaterThan(0);
    expect(steps[1]).toBe(steps[0]);
  });
});

/** Each row has the bug number, the configuration and the length of the shortest counterexample. */
const BUGS = [
  ['M1', '3-w1', 3],
  ['M2', '3-w1', 1],
  ['M3a', '3-w1-rem1', 1],
  ['M4', '3-w11-rem1', 5],
  ['M6', '3-r11-rem1', 5],
  ['M7', '2-w11', 12],
  ['M8', '2-r11', 6],
  ['M9', '2-w11-r10', 4],
  ['M11', '2-r11', 9],
  ['M12', '2-w10-r01', 6],
  ['M13', '2-r11', 6],
  ['M14', '2-w20', 5],
  ['M15', '3-r11', 3],
  ['M16', '2-w11', 4],
  ['M17', '2-w11', 6],
  ['M18', '2-w1-rst1', 4],
  ['M21', '3-w1-rst1', 7],
  ['M22', '3-w2-rst1', 10],
  ['M23', '3-w11', 3],
  ['M25', '3-w11', 7],
  ['M26', '3-w1-o3', 2],
  ['M27', '2-w01-r1-o3', 4],
  ['M30', '3-w11', 9],
  ['M45', '2-w10-d10-swp1', 8],
  ['M46', '2-w10-d10-swp1', 10],
] as const;

describe('injected bugs', () => {
  test.each(BUGS)('detects %s in %s after %i steps', async (id, name, steps) => {
    const bug = hermes.bugs.find((known) => known.id === id)!;
    const bounds = parseBounds(name);
    const options = { ...bounds.options, ...bug.options };
    const found = await explore(hermesModel({ ...bounds, bugs: [bug.name], options }));
    expect(found.valid).toBe(false);
    expect(found.counterexample?.steps.length).toBe(steps);
    const right = await explore(hermesModel({ ...bounds, options }), { limits: { states: 2000 } });
    expect(right.valid).not.toBe(false);
  });
});

test.each(['dfs', 'random'] as const)('detects the bugs with search order %s', async (order) => {
  for (const reduce of [true, false]) {
    const bounds = { ...parseBounds('3-w11'), bugs: ['validate-current'], reduce };
    const found = await explore(hermesModel(bounds), { order, limits: { walks: 2000 } });
    expect(found.valid).toBe(false);
    expect(found.counterexample?.lines.length).toBeGreaterThan(5);
  }
});

test('detects the bugs of the published rules from client responses alone', async () => {
  const bounds = { ...parseBounds('2-w11-r10'), bugs: ['published-rmw'] };
  const found = await explore(hermesModel({ ...bounds, invariants: ['linearizable'] }));
  expect(found.counterexample?.violation.name).toBe('linearizable');
  expect(found.counterexample?.lines).toEqual([
    'n1 set k0 a',
    'n2 set k0 c',
    'n2 receives INV k0 2.0 ="a" from n1',
    'n1 receives ACK k0 2.0 sup from n2',
    'n1 getset k0 b',
    'n1 receives INV k0 2.1 ="c" from n2',
    'n2 receives ACK k0 2.1 sup from n1',
    'n2 receives INV k0 3.0 ="b" rmw from n1',
    'n1 receives ACK k0 3.0 from n2',
  ]);
});

test('delivers every message in a bag network that allows no losses', async () => {
  const bag = { ...parseBounds('2-w1'), network: 'bag' } as const;
  const safe = await explore(hermesModel(bag));
  const lossy = await explore(hermesModel({ ...bag, loss: 1, dup: 1, resends: 1 }));
  expect([safe.valid, lossy.valid]).toEqual([true, true]);
  expect(lossy.search.distinct).toBeGreaterThan(safe.search.distinct);
});
