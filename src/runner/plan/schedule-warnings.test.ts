import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from './make-plan.ts';
import type { PlanRequest } from './plan-request.ts';
import { warnOfSchedule } from './schedule-warnings.ts';

const SCHEDULE = 'the classic schedule, which has no handovers';
const LOAD = 'the classic load, which does not follow the handovers';

async function warn(flags: PlanRequest) {
  const { request, context } = await prepareTest({ runtime: 'sim', ...flags });
  return warnOfSchedule(request, makePlan(request, 1, context), context);
}

test.each<[PlanRequest, string]>([
  [{ maxOutageS: 600 }, `--max-outage selects ${SCHEDULE}`],
  [{ nemesis: ['partition', 'kill:one'] }, `--nemesis partition,kill:one selects ${SCHEDULE}`],
  [{ nemesisIntervalS: 2, adaptive: true }, `--nemesis-interval and --adaptive select ${SCHEDULE}`],
  [{ nemesisAfter: 'write' }, `--nemesis-after selects ${SCHEDULE}`],
  [{ bugs: ['no-lease-check'] }, `--bug selects ${SCHEDULE}`],
  [{ nodes: 2 }, `--nodes 2 selects ${SCHEDULE}`],
  [{ rate: '150', mix: 'read=1,write=1' }, `--mix and --rate select ${LOAD}`],
  [{ opsPerKey: 0, races: true }, `--ops-per-key and --races select ${LOAD}`],
  [{ workload: 'list-append' }, `--workload list-append selects ${LOAD}`],
  [
    { nemesis: ['fitted,sweep'] },
    '"fitted" in --nemesis is ignored, because "sweep" takes precedence',
  ],
  [
    { nemesis: ['classic', 'fitted'] },
    '"classic" in --nemesis is ignored, because "fitted" takes precedence',
  ],
  [
    { nemesis: ['classic,all,swarm'] },
    '"swarm" in --nemesis is ignored, because "all" takes precedence',
  ],
])('%j gets a warning', async (flags, warning) => {
  expect(await warn(flags)).toEqual([warning]);
});

test.each<PlanRequest>([
  {},
  { nemesis: ['partition,kill'], workload: 'register' },
  { nemesis: ['none'], rate: '50' },
  { nemesis: ['classic'], maxOutageS: 5 },
  { nemesis: ['fitted'] },
  { nodes: 1, maxOutageS: 5 },
  { workload: 'examples/new/workload.ts' },
])('%j gets none', async (flags) => {
  expect(await warn(flags)).toEqual([]);
});
