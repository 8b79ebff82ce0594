/** Plans and performs small runs on a `MapSystem`. */
import rmw from '../../../workloads/rmw.ts';
import { openRecorder } from '../../history/recorder.ts';
import type { MapSystem } from '../clients/map-system.case.ts';
import type { Workload } from '../clients/workload.ts';
import type { Plan } from '../plan/plan.ts';
import { RunClock } from './run-clock.ts';
import { Runner } from './runner.ts';

export function planOf(overrides: Partial<Plan> = {}): Plan {
  const nodes = ['n1', 'n2', 'n3'];
  return {
    format: 'hermes-plan/1',
    revision: 0,
    version: '0',
    commit: '',
    seed: 1,
    protocol: 'hermes',
    bugs: [],
    system: 'map',
    runtime: 'map',
    nodes,
    options: {},
    timing: { scale: 1 },
    workload: {
      name: 'rmw',
      keys: 5,
      opsPerKey: 0,
      distribution: 'uniform',
      mix: rmw.mix,
      valueBytes: 0,
    },
    clients: { count: 5, timeoutMs: 1500, pacing: 'max' },
    ops: 400,
    timeLimitMs: 60_000,
    nemesis: [],
    faults: [],
    skipped: [],
    final: { rejoinMs: 2000, timeoutMs: 3000 },
    ...overrides,
  };
}

export async function runPlan(plan: Plan, system: MapSystem, workload = rmw as Workload) {
  const clock = new RunClock(system);
  const recorder = await openRecorder({ nowNs: () => clock.nowNs() });
  const record = await new Runner({ plan, system, workload, clock, recorder }).run();
  return { record, history: recorder.history };
}
