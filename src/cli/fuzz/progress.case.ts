/** Fixtures for tests of the views. */
import type { NodeStatus } from '../../base/operation.ts';
import type { FaultRecord } from '../../runner/run/faults/fault-record.ts';
import type { Progress } from '../../runner/run/run-record.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { Tally } from '../../runner/run/load/tally.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';

export const PLAN = {
  format: 'hermes-plan/1',
  seed: 7,
  system: 'hermes',
  bugs: [],
  runtime: 'process',
  nodes: ['n1', 'n2', 'n3'],
  workload: { name: 'rmw', keys: 10 },
  clients: { count: 5 },
  ops: 2000,
  timeLimitMs: 60_000,
  faults: [],
  skipped: [{ kind: 'loss', reason: 'TCP has no packets here' }],
} as unknown as Plan;

const PARTITION: FaultRecord = {
  fault: {
    ...ON_SCHEDULE,
    id: 1,
    kind: 'partition',
    shape: 'one',
    atNs: 1e9,
    forNs: 2e9,
    nodes: ['n3'],
    links: [],
    params: {},
  },
  nodes: ['n3'],
  links: [
    ['n1', 'n3'],
    ['n3', 'n1'],
    ['n2', 'n3'],
    ['n3', 'n2'],
  ],
  startNs: 1e9,
  endNs: undefined,
  stopNs: undefined,
  counters: {},
  bitten: false,
  error: undefined,
};

const SERVING = { state: 'serving', epoch: 3, leaseLeftUs: 340_000 } as unknown as NodeStatus;

/** Returns the progress 1.5 s into a run that is one third done, with n3 partitioned. */
export function progress(): Progress {
  const tally = new Tally();
  for (let i = 0; i < 600; i++) {
    const invocation = {
      index: 0,
      process: 0,
      type: 'invoke',
      f: 'read',
      key: 1,
      value: null,
      node: 'n1',
      time: 0,
    } as const;
    tally.take(invocation, undefined);
    tally.take(
      {
        ...invocation,
        type: i % 10 === 0 ? 'fail' : 'ok',
        ...(i % 10 === 0 && { error: 'EXPIRED' }),
        time: 210_000,
      },
      invocation,
    );
  }
  const done = {
    ...PARTITION,
    fault: { ...PARTITION.fault, id: 2 },
    startNs: 0,
    endNs: 0.5e9,
    stopNs: 0.5e9,
  };
  return {
    phase: 'working',
    timeNs: 1.5e9,
    tally,
    faults: [done, PARTITION],
    status: new Map([
      ['n1', SERVING],
      ['n2', SERVING],
      ['n3', undefined],
    ]),
  };
}
