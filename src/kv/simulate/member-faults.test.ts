/** Membership changes that accompany a partition must be undone, whatever their outcome. */
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { cut } from '../../nemesis/draw.ts';
import { type Fault, type Link, numberFaults } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { buildFault } from '../../nemesis/fault-site.case.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import { simulatePlan } from './simulate-plan.ts';

const MINORITY = ['n1', 'n2'];
const MAJORITY = ['n3', 'n4', 'n5'];

function remove(nodes: readonly string[], recipients: readonly string[], atNs: number): Fault {
  const links = recipients.flatMap((from) => nodes.map((node): Link => [from, node]));
  return {
    ...ON_SCHEDULE,
    ...buildFault(0, { kind: 'member', shape: 'remove', nodes, links, atNs, forNs: 0.5e9 }),
  };
}

test.each(['raft', 'paxos', 'zab'])('%s has its original members again', async (protocol) => {
  const request = { runtime: 'sim', protocol, nodes: 5, nemesis: ['none'], timeLimitS: 30 };
  const { context } = await prepareTest(request);
  const links = cut(MINORITY, MAJORITY);
  const faults = numberFaults([
    { ...ON_SCHEDULE, ...buildFault(0, { kind: 'partition', links, atNs: 1e9, forNs: 4e9 }) },
    remove(['n3', 'n4'], MINORITY, 1.001e9),
    remove(['n1'], MAJORITY, 3e9),
    {
      ...ON_SCHEDULE,
      ...buildFault(0, { kind: 'member', shape: 'add', atNs: 3.5e9, forNs: 0.5e9 }),
    },
  ]);
  for (let seed = 1; seed <= cases(1); seed++) {
    const plan = makePlan({ ...request, ops: 300 }, seed, context);
    const { verdict, runRecord: run } = await simulatePlan({ ...plan, faults });
    const [partition, refused, committed, added] = run.faults;
    expect(verdict, `seed ${seed}`).toMatchObject({ valid: true });
    expect(refused?.counters).toEqual({ requested: 4, left: 0, returned: 2 });
    expect(refused).toMatchObject({ bitten: false, error: undefined });
    expect(committed?.counters).toEqual({ requested: 3, left: 1, returned: 1 });
    expect(added?.counters).toEqual({ joined: 1, dismissed: 1 });
    expect(refused?.stopNs).toBeGreaterThan(partition?.stopNs as number);
    const views = run.changes.filter((change) => change.type === 'view');
    expect(views.at(-1)?.members.map(({ id }) => id)).toEqual([0, 1, 2, 3, 4]);
  }
});
