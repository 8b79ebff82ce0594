import { expect, test } from 'vitest';
import { planSeeds } from '../../runner/plan/make-plan.case.ts';
import { numberFaults } from '../fault.ts';
import { addUpgrades } from './upgrade-schedule.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];

test('upgrades each node once, keeps every fault in order, and overlaps nothing', async () => {
  const plans = await planSeeds({ nemesis: ['all'] }, undefined, {
    extensions: [{ timedAs: 'a test' }],
  });
  for (const [seed, drawn] of plans.entries()) {
    const faults = drawn.faults.slice(0, seed % 12);
    const nodes = NODES.slice(seed % 5);
    const schedule = numberFaults(addUpgrades(faults, { nodes }));
    const steps = schedule.filter(({ kind }) => kind === 'upgrade');
    expect(steps.flatMap((step) => step.nodes)).toEqual(nodes);
    expect(schedule.filter((fault) => !steps.includes(fault))).toMatchObject(
      faults.map(({ kind, shape, forNs }) => ({ kind, shape, forNs })),
    );
    for (const [i, fault] of schedule.entries()) {
      const { atNs = 0, forNs = 0 } = schedule[i - 1] ?? {};
      expect(fault).toMatchObject({ due: { type: 'after', sequence: 0 } });
      expect(fault.atNs).toBeGreaterThan(atNs + forNs);
    }
    // Every mix of the builds gets a fault, if there are enough.
    if (faults.length >= nodes.length)
      for (const { id } of steps) expect(schedule[id]?.kind).toMatch(/^(?!upgrade)/);
  }
});
