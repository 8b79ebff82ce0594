import { expect, test } from 'vitest';
import { fromKeys } from '../../base/from-keys.ts';
import { random } from '../../base/random.ts';
import { FAULT_KINDS } from '../../nemesis/fault.ts';
import type { PlanContext } from './plan-context.ts';
import { planNemesis } from './plan-nemesis.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);

function draw(word: string, context: PlanContext, nodes: readonly string[], seed: number) {
  return planNemesis(
    { nemesis: [word] },
    {
      context: { ...context, modes: [], extensions: [] },
      bugs: [],
      nodes,
      clients: 5,
      random: random(seed),
    },
  );
}

/** Plans the faults of a third-party system. */
function plan(nemesis: string, seed: number, unsupported: object = {}, nodes = NODES) {
  const capabilities = { ...fromKeys(FAULT_KINDS, () => true), ...unsupported };
  const context = { capabilities, nemeses: new Map(), subject: { target: {} } };
  return draw(nemesis, context as unknown as PlanContext, nodes, seed).schedule.faults;
}

test.each(['all', 'swarm'])(
  '%s draws the same faults with and without disks and clocks',
  (word) => {
    const without = { disk: 'no', clock: 'no', power: 'no', corrupt: 'no' };
    for (const seed of SEEDS) expect(plan(word, seed)).toEqual(plan(word, seed, without));
  },
);

test('a named kind runs beside all, and power:entries only by its own name', () => {
  const faults = SEEDS.flatMap((seed) => plan('all,disk,power', seed));
  const names = new Set(faults.map(({ kind, shape }) => `${kind}:${shape}`));
  expect([...names]).toEqual(expect.arrayContaining(['disk:torn', 'power:all']));
  expect(names).not.toContain('power:entries');
});

test('all damage of a run affects one minority', () => {
  for (const seed of SEEDS) {
    const damaged = new Set(plan('corrupt', seed).flatMap(({ nodes }) => nodes));
    expect([1, 2]).toContain(damaged.size);
  }
});

test('a single node gets disk errors, but has no minority to damage', () => {
  expect(plan('disk:eio', 1, {}, ['n1'])).not.toEqual([]);
  expect(() => plan('corrupt', 1, {}, ['n1'])).toThrow('not possible with 1 node');
});

test('combined faults stay on one data node of a Compose project', () => {
  const groups = [['db1', 'db2'], ['coordinator']];
  const context = {
    capabilities: fromKeys(FAULT_KINDS, () => true),
    nemeses: new Map(),
    subject: { target: {} },
    operations: ['write'],
    workload: { needs: ['write'], mix: {} },
    services: { groups, aimed: groups.flat(), spared: [], data: groups[0] },
  } as unknown as PlanContext;
  const targets = SEEDS.map((seed) => {
    const { schedule } = draw('combined', context, ['db1'], seed);
    return [...new Set(schedule.faults.flatMap(({ nodes }) => nodes))].join();
  });
  expect(new Set(targets)).toEqual(new Set(groups[0]));
});

test.each([
  ['none', 1],
  ['upgrade:random', undefined],
])('--nemesis %s sets the order of a rolling upgrade', (word, leaderLast) => {
  const subject = { target: { leader: () => {} } };
  const context = {
    capabilities: {},
    nemeses: new Map(),
    subject,
    upgrade: {},
  } as unknown as PlanContext;
  const { words, schedule } = draw(word, context, NODES, 1);
  expect(words).toEqual([word]);
  expect(schedule.faults.map(({ params }) => params['leaderLast'])).toEqual(
    NODES.map(() => leaderLast),
  );
  expect(() => plan('upgrade:random', 1)).toThrow('sets the order of a rolling upgrade');
});

test.each(['all', 'fitted', 'sweep', 'combined'])('%s numbers its faults in time order', (word) => {
  const context = {
    capabilities: fromKeys(FAULT_KINDS, () => true),
    nemeses: new Map(),
    subject: { target: {} },
    operations: ['write'],
    workload: { needs: ['write'], mix: {} },
  } as unknown as PlanContext;
  for (const seed of SEEDS) {
    const { faults } = draw(word, context, NODES, seed).schedule;
    expect(faults).not.toEqual([]);
    expect(faults.toSorted((a, b) => a.atNs - b.atNs).map(({ id }) => id)).toEqual(
      faults.map((_, i) => i + 1),
    );
  }
});
