import { expect, test } from 'vitest';
import rmw from '../../../workloads/rmw.ts';
import { computeCapabilities } from '../../cluster/capabilities.ts';
import type { Target } from '../../cluster/target.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { parseNemesis } from '../../nemesis/nemesis.ts';
import { surveySystem } from '../../search/hunt/search-space.ts';
import { combineRuns } from '../fuzz-batch.ts';
import { findMissingFaults, listUnplanned } from '../requirements/required-faults.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { resolveSubject } from '../setup/resolve-subject.ts';
import type { TestSetup } from '../setup/test-setup.ts';
import { makePlan } from './make-plan.ts';
import type { PlanContext } from './plan-context.ts';
import { formatRepeatCommand, type PlanRequest } from './plan-request.ts';
import { listWarnings } from './plan-warnings.ts';

const REASON = 'the nodes of etcd connect to each other directly; use --runtime netns';
const etcd = await resolveSubject({ system: 'etcd' });

const ADDED = ['restart', 'disk', 'power'];

function toEffects(...kinds: string[]) {
  return kinds.map((kind) => ({ kind, bitten: true }));
}

/** Returns the context of etcd on plain processes. */
function createContext(
  runtime = 'process',
  members: Partial<Target> = {},
  mount: true | string = true,
): PlanContext {
  const target = { ...etcd.target, ...members };
  return {
    version: '0',
    commit: '',
    runtime,
    system: 'etcd',
    operations: target.operations,
    usualNodes: 3,
    modes: etcd.modes,
    subject: { ...etcd, target },
    capabilities: computeCapabilities(target, 'direct', {
      machine: { mount, files: true, clock: true },
    }),
    workload: rmw,
    extensions: [],
    nemeses: new Map(),
  };
}

test('unsupported default faults are listed, and only the partition is required', () => {
  const { skipped, owedFaults = [] } = makePlan({}, 1, createContext());
  expect(skipped).toEqual(['partition', 'disconnect'].map((kind) => ({ kind, reason: REASON })));
  expect(findMissingFaults(owedFaults, toEffects('kill', ...ADDED))).toMatchObject([
    { level: 'default', problem: 'no partition could be injected', remedy: REASON },
    { level: 'default', problem: 'pause never took effect' },
  ]);
  const faults = toEffects('kill', 'pause', ...ADDED);
  const run = { valid: true, owedFaults, faults } as never;
  expect(combineRuns([run, run], true)).toEqual({ valid: true, toothless: ['partition'] });
});

test.each([
  ['disk', []],
  ['memory', ['etcd declares that its data is in memory, so kill:all is expected to lose it']],
] as const)('a named kill crashes a single node with its data in %s', (data, warnings) => {
  const context = createContext('process', { survives: { data }, inMode: undefined as never });
  const plan = makePlan({ nodes: 1, nemesis: ['kill'] }, 1, context);
  expect(plan.faults[0]).toMatchObject({ kind: 'kill', shape: 'all' });
  expect(listWarnings(plan, context.subject)).toEqual(warnings);
});

test('all does not kill a single node with its data in memory, and says why', () => {
  const context = createContext('process', {
    survives: { data: 'memory' },
    inMode: undefined as never,
  });
  expect(makePlan({ nodes: 1, nemesis: ['all'] }, 1, context).skipped).toContainEqual({
    kind: 'kill',
    reason: 'the only node keeps its data in memory; it runs only if --nemesis names it',
  });
});

test.each<[string, boolean, PlanRequest, PlanContext]>([
  ['the default faults', true, {}, createContext()],
  ['a single node', false, { nodes: 1 }, createContext()],
  ['named faults', false, { nemesis: ['kill'] }, createContext()],
  ['a named schedule', false, { nemesis: ['fitted'] }, createContext()],
  ['nodes that hermes did not start', false, {}, createContext('address db:2379')],
  [
    'a target that declines them',
    false,
    {},
    createContext('netns', { unable: { partition: 'no' } }),
  ],
])('with %s, runs and hunts require partitions: %s', async (_, isRequired, request, context) => {
  const expected = isRequired
    ? [{ kind: 'partition', origin: 'default', unsupported: REASON }]
    : [];
  const { owedFaults = [] } = makePlan(request, 1, context);
  expect(owedFaults.filter(({ kind }) => kind === 'partition')).toEqual(expected);
  const setup = { request, context, extensions: [] } as Partial<TestSetup> as TestSetup;
  expect((await surveySystem(setup)).unsupportedFaults).toEqual(expected);
});

const NO_FUSE = '/dev/fuse is missing';
const withoutFuse = createContext('process', {}, NO_FUSE);

test.each<[string, PlanRequest, PlanContext, object[]]>([
  ['a short time limit', { timeLimitS: 3 }, createContext(), [{}]],
  ['few operations', { ops: 100 }, createContext(), [{}]],
  ['no FUSE', {}, withoutFuse, [{ unsupported: NO_FUSE }]],
  ['no FUSE and all kinds', { nemesis: ['all'] }, withoutFuse, [{ unsupported: NO_FUSE }]],
  ['no FUSE and a preset', { nemesis: ['fitted'] }, withoutFuse, [{ unsupported: NO_FUSE }]],
  ['no FUSE and named faults', { nemesis: ['pause'] }, withoutFuse, []],
  ['remote hosts', {}, { ...withoutFuse, hosts: ['db1'] }, []],
  ['a running cluster', {}, createContext('cluster default', {}, NO_FUSE), []],
  ['a target that declines it', {}, createContext('process', { unable: { power: 'no' } }), []],
])('with %s, a run requires these power losses', (_, request, context, expected) => {
  const { owedFaults = [] } = makePlan(request, 1, context);
  expect(owedFaults.filter(({ kind }) => kind === 'power')).toEqual(
    expected.map((more) => ({ kind: 'power', origin: 'default', ...more })),
  );
});

test.each([
  '-kill',
  '-partition',
  '-member',
  '-link:delay',
  '-messages:lose',
  '-partition:majority',
  '-kill:[one,all]',
  'all,-disk',
  'all,-kill:all,-clock',
  'fitted,-pause',
  'kill,pause,-pause',
])('--nemesis=%s neither plans nor requires what it leaves out', async (nemesis) => {
  const setup = await prepareTest({ runtime: 'sim', protocol: 'raft', nemesis: [nemesis] });
  const excluded = parseNemesis(setup.request.excludedFaults ?? []);
  const isExcluded = ({ kind, shape }: Fault): boolean =>
    excluded.some(
      (each) => each.kind === kind && (!each.shapesNamed || each.shapes.includes(shape)),
    );
  expect(excluded).not.toEqual([]);
  for (let seed = 1; seed <= 10; seed++) {
    const { faults, owedFaults = [] } = makePlan(setup.request, seed, setup.context);
    expect(faults.length).toBeGreaterThan(3);
    expect(faults.filter(isExcluded)).toEqual([]);
    expect(
      listUnplanned(
        owedFaults.map((each) => ({ ...each, origin: 'named' })),
        faults,
      ),
    ).toEqual([]);
  }
  expect(formatRepeatCommand(setup.request, 1)).toContain(nemesis);
});

test('a run that is too small for a power loss names the flag that would add one', async () => {
  const { request, context } = await prepareTest({ runtime: 'process', ops: 500 });
  const { owedFaults = [] } = makePlan(request, 1, context);
  const [unmet] = findMissingFaults(owedFaults, []).filter(({ name }) => name === 'power');
  expect(unmet?.remedy).toMatch(/--ops 2000$/);
});
