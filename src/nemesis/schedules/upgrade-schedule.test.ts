import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { fromKeys } from '../../base/from-keys.ts';
import { random } from '../../base/random.ts';
import { buildSchedule } from './classic-schedule.case.ts';
import { numberFaults } from '../fault.ts';
import { FAULT_KINDS } from '../kinds.ts';
import { parseNemesis } from '../nemesis.ts';
import { addUpgradeSteps } from './upgrade-schedule.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const support = fromKeys(FAULT_KINDS, () => true as const);

test('upgrades each node once, keeps every fault in order, and overlaps nothing', () => {
  for (let seed = 0; seed < cases(50); seed++) {
    const options = { durationNs: undefined, intervalNs: undefined };
    const drawn = buildSchedule(random(seed), parseNemesis(['all']), NODES, support, options);
    const faults = drawn.faults.slice(0, seed % 12);
    const nodes = NODES.slice(seed % 5);
    const schedule = numberFaults(addUpgradeSteps(faults, { nodes }));
    const steps = schedule.filter(({ kind }) => kind === 'upgrade');
    expect(steps.flatMap((step) => step.nodes)).toEqual(nodes);
    expect(schedule.filter((fault) => !steps.includes(fault))).toMatchObject(
      faults.map(({ kind, shape, forNs }) => ({ kind, shape, forNs })),
    );
    for (const [i, fault] of schedule.entries()) {
      const { atNs = 0, forNs = 0 } = schedule[i - 1] ?? {};
      expect(fault).toMatchObject({ sequence: 0 });
      expect(fault.atNs).toBeGreaterThan(atNs + forNs);
    }
    // Every mix of the builds gets a fault, if there are enough.
    if (faults.length >= nodes.length)
      for (const { id } of steps) expect(schedule[id]?.kind).toMatch(/^(?!upgrade)/);
  }
});
