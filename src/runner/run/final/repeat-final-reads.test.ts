import { expect, test } from 'vitest';
import register from '../../../../workloads/register.ts';
import type { Op } from '../../../base/operation.ts';
import { checkHistory } from '../../../checkers/check.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { FIRST_FRESH_KEY } from '../../clients/send.ts';
import type { Workload } from '../../clients/workload.ts';
import { buildHeader } from '../../plan/history-header.ts';
import { planOf } from '../fixtures/map-plan.case.ts';
import { RunClock } from '../run-clock.ts';
import { Runner } from '../runner.ts';

const dropsEven = ({ f, key, value }: Op): boolean =>
  f === 'write' && key < FIRST_FRESH_KEY && Number(value) % 2 === 0;

interface Defects {
  readonly drops?: (op: Op) => boolean;
  /** This node never serves the final write. */
  readonly lagging?: string;
  readonly independentKeys?: boolean;
}

/** Runs against a store whose reads lag by half a second. */
async function run({ drops, lagging, independentKeys }: Defects) {
  const system = new MapSystem({ seed: 1, nodes: 3, stale: true });
  const open = system.session.bind(system);
  system.session = (node) => {
    const session = open(node);
    return {
      ...session,
      submit(op, done) {
        const isHidden = node === lagging && op.f === 'read' && op.key >= FIRST_FRESH_KEY;
        if (isHidden || drops?.(op))
          system.at(system.nowNs() + 1e6, () => done({ type: 'ok', value: op.value }));
        else session.submit(op, done);
      },
    };
  };
  const usual = planOf();
  const plan = planOf({
    expect: ['linearizable-updates'],
    workload: { ...usual.workload, name: 'register', mix: { read: 1, write: 1 }, keys: 10 },
    final: { ...usual.final, writeMs: 1000 },
  });
  const workload = register as Workload;
  const clock = new RunClock(system);
  const header = buildHeader(plan, workload);
  const recorder = recordInMemory({ header, nowNs: () => clock.nowNs() });
  await new Runner({ plan, system, workload, clock, recorder, independentKeys }).run();
  return checkHistory(recorder.history);
}

test('a store that only lags passes, and the pass is not weak', async () => {
  const verdict = await run({});
  expect(verdict.valid).toBe(true);
  expect(verdict).not.toHaveProperty('weak');
});

test('a store that drops writes is invalid', async () => {
  const verdict = await run({ drops: dropsEven });
  expect(verdict.valid === false && verdict.anomalies[0]?.form).toBe('lost write');
});

test.each([{ lagging: 'n2' }, { independentKeys: true }])(
  'a dropped write is unknown with %j',
  async (defects) => {
    const verdict = await run({ drops: dropsEven, ...defects });
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'not-settled' });
  },
);
