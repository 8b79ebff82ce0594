/** Runs the planned faults of a system whose declared failover is far too short, in virtual time. */
import { expect, test } from 'vitest';
import type { Fault, FaultReport } from '../../../../nemesis/fault.ts';
import { MAX_TAKEOVER_NS } from '../../../../nemesis/schedules/assumed-failover.ts';
import { findProlongation, isCompanion } from '../../../../nemesis/timing-access.ts';
import { ETCD, planOne } from '../../../plan/make-plan.case.ts';
import type { PlanRequest } from '../../../plan/plan-request.ts';
import { planOf, runPlan } from '../../fixtures/map-plan.case.ts';
import type { FaultRecord } from '../fault-record.ts';
import { ElectingMap } from '../handovers.case.ts';

const FAILOVER_S = 0.2;
const ELECTION_NS = 5e9;
const EPISODES = { nemesis: ['pause:one,partition:one'] };

/** A pause causes an election like a partition, unless it accompanies one. */
class PausingMap extends ElectingMap {
  override inject(fault: Fault, done: (report: FaultReport) => void): void {
    const isAlone = fault.kind === 'pause' && !isCompanion(fault);
    // The map would refuse all requests on the nodes at the ends of the links.
    super.inject({ ...fault, kind: isAlone ? 'partition' : fault.kind, links: [] }, done);
  }
}

/** Returns the records of the faults that may be prolonged. */
async function run(flags: PlanRequest, electionNs: number): Promise<FaultRecord[]> {
  const plan = await planOne({ ...ETCD, nodes: 3, failoverS: FAILOVER_S, ...flags });
  const system = new PausingMap();
  system.electionNs = electionNs;
  const { ops, minOps, timeLimitMs, coverage, clients, faults } = plan;
  const parts = { ops, minOps, timeLimitMs, coverage, clients, faults } as Partial<typeof plan>;
  const { record } = await runPlan(planOf(parts), system);
  return record.faults.filter(({ fault }) => findProlongation(fault));
}

const measure = ({ startNs = NaN, endNs = NaN }: FaultRecord): number => endNs - startNs;

test('the first handovers wait for the takeover, and the last of them outlasts it with its pause', async () => {
  const records = await run({ nemesis: ['partition,pause'] }, ELECTION_NS);
  const handovers = records.filter(({ fault }) => !isCompanion(fault));
  expect(handovers.map(({ counters }) => 'takeoverMs' in counters)).toEqual(Array(4).fill(true));
  const [handover, pause] = records.slice(-2) as [FaultRecord, FaultRecord];
  expect(measure(handover)).toBeGreaterThan(1.5 * ELECTION_NS);
  expect(measure(handover)).toBeLessThan(2 * ELECTION_NS);
  expect([pause.fault.kind, pause.endNs]).toEqual(['pause', handover.endNs]);
});

test('without handovers, the first pauses and partitions outlast the takeover', async () => {
  const records = await run(EPISODES, ELECTION_NS);
  expect(new Set(records.map(({ fault }) => fault.kind))).toEqual(new Set(['partition', 'pause']));
  for (const record of records) {
    expect(measure(record)).toBeGreaterThan(1.5 * ELECTION_NS);
    expect(measure(record)).toBeLessThan(2 * ELECTION_NS);
  }
});

test.each([{ nemesis: ['partition,pause'] }, EPISODES])(
  'with %j, a system that never fails over is awaited once',
  async (flags) => {
    const records = (await run(flags, Infinity)).filter(({ fault }) => !isCompanion(fault));
    const [first, ...others] = records.map(measure);
    expect(Math.round((first as number) / 1e9)).toBe(MAX_TAKEOVER_NS / 1e9);
    expect(others).not.toEqual([]);
    for (const ns of others) expect(ns).toBeLessThan(1e9);
  },
);

test.each<[PlanRequest, object?]>([
  [{ ...ETCD, nodes: 1 }],
  [{ ...ETCD, ...EPISODES, nodes: 2 }],
  [ETCD, { fixedLeader: true }],
  [{ ...ETCD, ...EPISODES }, { fixedLeader: true }],
  [{ runtime: 'sim', failoverS: 1 }],
])('no fault is prolonged with %j and the declarations %j', async (flags, declarations) => {
  const { faults } = await planOne(flags, declarations);
  expect(faults.filter(findProlongation)).toEqual([]);
});
