import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { fromKeys } from '../../base/from-keys.ts';
import { listBugs } from '../../kv/bugs/bug-list.ts';
import { FINDINGS } from '../../kv/bugs/findings.ts';
import { FAULT_KINDS } from '../../nemesis/kinds.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { resolveSubject } from '../../runner/setup/resolve-subject.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { loadWorkload, TARGETS } from '../../runner/setup/user-modules.ts';
import { listKnobs } from '../diagnosis/knobs.ts';
import { listDeclarations } from './declarations.ts';
import { drawRequest, type SearchSpace } from './draw-request.ts';
import {
  drawRound,
  fitFailover,
  fitPlainRound,
  hasFaults,
  listFirstRounds,
  type Round,
  withoutDiskFaults,
} from './draw-round.ts';
import { isHeavy } from './heavy-load.ts';
import { surveySystem } from './search-space.ts';
import { createSqlExtension } from '../../extensions/sql/extension.ts';

/** Draws and plans runs for a machine that supports every fault, without needing the system's server. */
async function draw(request: PlanRequest, count: number, more: Partial<PlanContext> = {}) {
  const subject = await resolveSubject(request);
  const { name: system, operations, usualNodes, failoverMs } = subject.target;
  const capabilities = fromKeys(FAULT_KINDS, () => true);
  const base = { system, operations, usualNodes, failoverMs, subject, capabilities, ...more };
  const context = {
    runtime: 'netns',
    modes: subject.modes,
    nemeses: new Map(),
    extensions: [],
    workload: (await loadWorkload('rmw')).value,
    ...base,
  } as PlanContext;
  const { space, skipped } = await surveySystem({
    request,
    context,
    isolatesRuns: true,
    extensions: [createSqlExtension()],
  } as Partial<TestSetup> as TestSetup);
  const runs = Array.from({ length: count }, async (_, seed) => {
    const drawn = drawRequest(seed, space);
    const { value: workload } = await loadWorkload(drawn.workload as string);
    return { drawn, plan: makePlan(drawn, seed, { ...context, workload }) };
  });
  return { context, space, skipped, runs: await Promise.all(runs) };
}

const shapesOf = (runs: Awaited<ReturnType<typeof draw>>['runs']) =>
  new Set(runs.flatMap(({ plan }) => plan.faults.map(({ kind, shape }) => `${kind}:${shape}`)));

describe.each([
  ...TARGETS.map((system) => ({ system })),
  ...['hermes', 'abd', 'craq', 'raft', 'paxos', 'zab'].map((protocol) => ({ protocol })),
])('%j', (request) => {
  test('every drawn run can be planned, has no caveat, and depends only on its seed', async () => {
    const { space, runs } = await draw(request, cases(100));
    for (const [seed, { drawn, plan }] of runs.entries()) {
      expect(plan.caveat).toBeUndefined();
      expect(drawRequest(seed, structuredClone(space))).toEqual(drawn);
    }
    expect(runs.filter(({ plan }) => plan.faults.length > 0).length).toBeGreaterThan(
      runs.length * 0.8,
    );
  });
});

test('even a reset connection can cause a failover of Redis, so only one of its modes gets faults', async () => {
  const capabilities = fromKeys(
    FAULT_KINDS,
    (kind) => kind === 'disconnect' || kind === 'kill' || 'not supported',
  );
  const { runs, skipped } = await draw({ system: 'redis' }, 20, { capabilities });
  expect(new Set(runs.map(({ drawn }) => drawn.mode))).toEqual(new Set(['no-failover']));
  expect(skipped).toContainEqual({
    what: 'mode primary',
    reason: 'it promises nothing under faults',
  });
});

test("the user's flags stay fixed, and replace the knobs that they set", async () => {
  const fixed = {
    system: 'etcd',
    workload: 'watch',
    nodes: 3,
    keys: 7,
    timeLimitS: 9,
    nemesis: ['pause'],
  };
  const { runs } = await draw({ ...fixed, args: ['--snapshot-count=77'] }, 50);
  for (const { drawn } of runs) {
    expect(drawn).toMatchObject(fixed);
    expect(drawn.args?.filter((arg) => arg.includes('snapshot'))).toEqual(['--snapshot-count=77']);
  }
  expect(new Set(runs.map(({ drawn }) => drawn.args?.length)).size).toBeGreaterThan(1);
});

test('--mix selects the workloads that have its operations', async () => {
  const { space } = await draw({ system: 'etcd', mix: 'read=1,cas=3' }, 10);
  expect(space.workloads.map(({ name }) => name)).toEqual(['rmw', 'crud']);
});

test('some runs leave out an operation, and what is skipped has a reason', async () => {
  const { runs, skipped } = await draw({ system: 'etcd' }, 200);
  const watches = runs.filter(({ plan }) => plan.workload.name === 'watch');
  expect(new Set(watches.map(({ plan }) => plan.workload.mix['compact'] === 0))).toEqual(
    new Set([true, false]),
  );
  expect(skipped).toContainEqual({
    what: 'workload lock',
    reason: expect.stringContaining('does not promise'),
  });
  expect(skipped.map(({ what }) => what)).toEqual(
    expect.arrayContaining(['mode serializable', 'fault corrupt']),
  );
});

test('a SQL file runs only in the modes that support one', async () => {
  const { space } = await draw({ system: 'postgres', workload: 'examples/sql/booking.sql' }, 0);
  expect(space.workloads[0]?.modes.map(({ name }) => name)).toEqual([
    'serializable',
    'repeatable-read',
    'read-committed',
  ]);
});

test("a SQL file runs at the default level of the user's server", async () => {
  const address = 'postgres://127.0.0.1:7700/shop';
  const { space } = await draw({ address, workload: 'examples/sql/booking.sql' }, 0);
  expect(space.workloads[0]?.modes.map(({ name }) => name)).toEqual([undefined]);
});

test('a mode with stale reads gets only the workloads that tolerate them', async () => {
  const { space } = await draw({ protocol: 'raft', mode: 'local' }, 0);
  expect(space.workloads.map(({ name }) => name)).toEqual([
    'rmw',
    'register',
    'append',
    'set',
    'counter',
    'unique-ids',
    'mutex',
    'session',
    'crud',
  ]);
});

test('the modes that promise as much as the default are drawn more often than weaker ones', async () => {
  const { space } = await draw({ protocol: 'raft', workload: 'register' }, 0);
  const modes = Array.from({ length: 3000 }, (_, seed) => drawRequest(seed, space).mode);
  const count = (name: string) => modes.filter((mode) => mode === name).length;
  expect(count('local')).toBeGreaterThan(0);
  expect(count('lease')).toBeGreaterThan(1.3 * count('local'));
});

test('an operation that affects the whole store is withheld from a running cluster', async () => {
  const request = { system: 'etcd', address: 'a:1', workload: 'watch' };
  const { runs, skipped } = await draw(request, 30, { storeWide: ['compact'] });
  expect(runs.filter(({ plan }) => plan.workload.mix['compact'] !== 0)).toEqual([]);
  expect(runs.flatMap(({ drawn }) => drawn.args ?? [])).toEqual([]);
  expect(skipped.map(({ what }) => what)).toContain('operation compact');
});

test('a mode that the installed version lacks is skipped', async () => {
  const modes = async (version: string) =>
    (await draw({ system: 'nats' }, 30, { build: { version } as never })).runs.map(
      ({ drawn }) => drawn.mode,
    );
  expect(await modes('2.9.10')).not.toContain('sync');
  expect(await modes('2.10.1')).toContain('sync');
});

test('only a durable system loses all nodes at once', async () => {
  const total = ['kill:all', 'partition:restart', 'power:all'];
  const durable = shapesOf((await draw({ system: 'etcd' }, 200)).runs);
  const store = shapesOf((await draw({ protocol: 'hermes' }, 200)).runs);
  const inMemory = { protocol: 'hermes', options: ['durable=false'] };
  const volatile = shapesOf((await draw(inMemory, 200)).runs);
  expect(total.filter((shape) => store.has(shape))).toEqual(total);
  expect(total.filter((shape) => durable.has(shape))).toEqual(total);
  expect(total.filter((shape) => volatile.has(shape))).toEqual([]);
  expect(durable).not.toContain('power:entries');
});

test('clocks move only in systems whose timed waits tolerate it', async () => {
  expect(shapesOf((await draw({ system: 'etcd' }, 200)).runs)).toContain('clock:skew');
  expect(shapesOf((await draw({ system: 'mariadb' }, 200)).runs)).not.toContain('clock:skew');
});

test('a fault with a caveat is drawn only if the user names it or a guarantee', async () => {
  const nats = { system: 'nats', mode: 'leader' };
  expect(shapesOf((await draw(nats, 100)).runs)).not.toContain('power:all');
  expect(shapesOf((await draw({ ...nats, expect: ['linearizable'] }, 100)).runs)).toContain(
    'power:all',
  );
  const { runs } = await draw({ ...nats, nemesis: ['fitted,power'] }, 3);
  for (const { plan } of runs) expect(plan.caveat).toContain('power loss');
});

test.each([
  'search/hunt/draw-request',
  'search/hunt/search-space',
  'search/hunt/draw-round',
  'nemesis/schedules/adaptive-schedule',
  'runner/run/conditions/reactions',
  'nemesis/schedules/fitted-schedule',
  'runner/plan/fitted-faults',
])('%s names no bug, finding or target', (file) => {
  const source = readFileSync(new URL(`../../${file}.ts`, import.meta.url), 'utf8');
  const names = [
    ...[...listBugs(), ...FINDINGS].map(({ name }) => name),
    ...TARGETS,
    '/kv/',
    '.bugs',
  ];
  expect(names.length).toBeGreaterThan(100);
  expect(names.filter((name) => source.includes(name))).toEqual([]);
});

describe.each(['etcd', 'postgres', 'nats'])('the rounds of %s', (system) => {
  test('begin with every workload in every mode without faults', async () => {
    const { space } = await draw({ system }, 0);
    const pairs = space.workloads.flatMap(({ name, modes }) =>
      modes.map((mode) => `${name} ${mode.name} none`),
    );
    const runs = listFirstRounds(1, space)
      .flat()
      .map(({ workload, mode, nemesis }) => `${workload} ${mode} ${nemesis?.join()}`);
    expect(runs.slice(0, pairs.length).toSorted()).toEqual(pairs.toSorted());
  });

  test.each([true, false])(
    'start their faults with a plain run that has the extreme knobs (shared: %s)',
    async (isolatesRuns) => {
      const { space } = await draw({ system }, 0);
      const rounds = listFirstRounds(1, { ...space, isolatesRuns });
      const [plain, opening, third] = rounds.filter(hasFaults).map(([first]) => first);
      const [{ mode, nodes, args }] = rounds.find((round) => !hasFaults(round)) as Round;
      expect(plain).toMatchObject({ system, mode, nodes, workload: 'rmw', knobs: false });
      expect(plain).not.toHaveProperty('nemesis');
      expect(plain?.args).toEqual(Object.values(space.knobs).flatMap(([first]) => first?.args));
      expect(hasFaults(rounds[0] as Round)).toBe(!isolatesRuns);
      expect(opening?.nemesis).toEqual(['sweep', 'kill', 'maintenance']);
      expect([opening?.mode, opening?.nodes, opening?.args]).toEqual([mode, nodes, args]);
      expect(third?.nemesis).toEqual(['steps']);
    },
  );

  test('have distinct workloads, whose commands give the same cluster and faults', async () => {
    const { space, context } = await draw({ system }, 0);
    const drawn = Array.from({ length: 40 }, (_, seed) => drawRound(seed, space));
    expect(Math.max(...drawn.map(({ length }) => length))).toBeGreaterThan(4);
    for (const [seed, round] of [...listFirstRounds(1, space), ...drawn].entries()) {
      const shared = new Set<string>();
      for (const request of round) {
        const { value: workload } = await loadWorkload(request.workload as string);
        const plan = makePlan(request, seed, { ...context, workload });
        const faults = plan.faults.map(({ after: _, ...fault }) => fault);
        shared.add(JSON.stringify([plan.mode, plan.nodes, plan.args, plan.timeLimitMs, faults]));
        expect(plan.caveat).toBeUndefined();
        expect(round.length > 1 && Boolean(plan.workload.mix['compact'])).toBe(false);
      }
      expect([shared.size, new Set(round.map(({ workload }) => workload)).size]).toEqual([
        1,
        round.length,
      ]);
      const [{ mode, nodes, args }] = drawRound(seed + 100, space, round[0]);
      expect([mode, nodes, args]).toEqual([round[0].mode, round[0].nodes, round[0].args]);
    }
  });
});

test('the plain round changes the membership within the time of a round', async () => {
  const { space, context } = await draw({ system: 'etcd' }, 0);
  const round = listFirstRounds(1, space).find(hasFaults) as Round;
  const [request] = fitPlainRound(round, space, 20_000);
  const { faults, timeLimitMs } = makePlan(request, 1, context);
  expect(timeLimitMs).toBe(20_000);
  expect(faults.map(({ kind }) => kind)).toContain('member');
  const fixed = { ...space, fixed: { timeLimitS: round[0].timeLimitS } };
  expect(fitPlainRound(round, fixed, 20_000)).toEqual(round);
});

test('without partitions, the first rounds with faults still have the knobs and change the membership', async () => {
  const capabilities = fromKeys(FAULT_KINDS, (kind) => kind !== 'partition' || 'not supported');
  const listFirsts = async (flags: PlanRequest) => {
    const { space } = await draw({ system: 'etcd', ...flags }, 0, { capabilities });
    return listFirstRounds(1, space)
      .filter(hasFaults)
      .map(([first]) => first);
  };
  const [opening, second] = await listFirsts({});
  expect(opening?.args).toContain('--snapshot-count=1');
  expect(second?.nemesis).toEqual(['sweep', 'member']);
  const withoutChanges = await listFirsts({ membership: false });
  expect(withoutChanges.flatMap(({ nemesis }) => nemesis)).not.toContain('member');
});

test.each<[PlanRequest, string[]]>([
  [{}, ['knob', 'fault', 'maintenance operation', 'workload']],
  [{ knobs: false, workload: 'rmw' }, ['fault', 'maintenance operation']],
  [{ nemesis: ['pause'] }, ['knob', 'workload']],
  [{ valueBytes: 100_000, workload: 'rmw' }, []],
])('a hunt with %j must test the declarations of %j', async (flags, categories) => {
  const { space } = await draw({ system: 'etcd', mode: 'linearizable', ...flags }, 0);
  expect([...new Set(listDeclarations(space).map(({ category }) => category))]).toEqual(categories);
});

test.each(TARGETS)('the first rounds of %s use each knob, mode and workload', async (system) => {
  const { space } = await draw({ system }, 0);
  const requests = listFirstRounds(1, space).flat();
  const used = new Set(
    requests.flatMap((each) => [each.mode, each.workload, ...listKnobs(each, space.knobs)]),
  );
  const names = listDeclarations(space).flatMap(({ feature: [kind, name] }) =>
    kind === 'fault' || kind === 'trigger' ? [] : name,
  );
  expect(names.length).toBeGreaterThan(0);
  expect(names.filter((name) => !used.has(name))).toEqual([]);
});

test('a hunt with named kinds starts with their handovers, and then draws all their shapes', async () => {
  const { space, runs } = await draw({ system: 'etcd', nemesis: ['partition', 'kill'] }, 5);
  expect(listFirstRounds(1, space)).toMatchObject([[{ nemesis: ['partition', 'kill'] }]]);
  for (const { drawn } of runs) expect(drawn.nemesis).toEqual(['partition', 'kill', 'classic']);
});

test.each<PlanRequest>([{}, { nemesis: ['partition,kill'] }])(
  'no plan adds knobs to those of its round, with %j',
  async (flags) => {
    const { space, context } = await draw({ system: 'etcd', workload: 'rmw', ...flags }, 0);
    const drawn = Array.from({ length: 20 }, (_, seed) => drawRound(seed, space));
    for (const [request] of [...listFirstRounds(1, space), ...drawn])
      expect(makePlan(request, 1, context).args).toEqual(request.args);
  },
);

test('--no-knobs keeps the default settings in every round', async () => {
  expect((await draw({ system: 'etcd', knobs: false }, 0)).space.knobs).toEqual({});
});

test('the first faults use the extreme knobs, repeat crashes and follow store-wide operations', async () => {
  const { space, context } = await draw({ system: 'etcd', args: ['--snapshot-count=77'] }, 0);
  const firsts = listFirstRounds(1, space)
    .map(([first]) => first)
    .filter(({ nemesis }) => nemesis?.[0] !== 'none')
    .slice(2);
  expect(firsts.shift()).toMatchObject({ nemesis: ['steps'], args: ['--snapshot-count=77'] });
  expect(firsts.shift()).toMatchObject({ nemesis: ['sweep', 'kill'], valueBytes: 100_000 });
  expect(firsts.pop()).toMatchObject({ nemesis: ['sweep', 'member'] });
  expect(firsts.pop()).toMatchObject({
    nemesis: ['combined', 'kill', 'power', 'disk:slow'],
    args: ['--snapshot-count=77'],
  });
  for (const { args } of firsts) {
    expect(args).toContain('--experimental-compaction-batch-limit=1');
    expect(args?.filter((arg) => arg.includes('snapshot'))).toEqual(['--snapshot-count=77']);
  }
  expect(firsts.map(({ nemesis }) => nemesis?.join())).toContain('combined,kill,power,disk:slow');
  const { value: workload } = await loadWorkload('watch');
  const { faults } = makePlan(firsts.at(-1) as PlanRequest, 1, { ...context, workload });
  expect(new Set(faults.map(({ kind, after, waitNs }) => `${kind} ${after} ${waitNs}`))).toEqual(
    new Set(['kill compact 4500000000']),
  );
});

test('most rounds assume a shorter failover once a cluster of the user has reacted sooner', async () => {
  const { space } = await draw({ system: 'nats' }, 0);
  const assumed = { ...space, failoverMs: 40_000, nodeCounts: [] };
  const fit = (reactionMs: number, within: SearchSpace = assumed) =>
    new Set(
      Array.from({ length: 30 }, (_, seed) =>
        fitFailover(seed, [{}, {}], within, reactionMs).map(({ failoverS }) => failoverS),
      ).map(String),
    );
  expect([fit(8000), fit(1000)]).toEqual([new Set(['12,12', ',']), new Set(['10,10', ','])]);
  for (const unchanged of [
    fit(0),
    fit(30_000),
    fit(8000, { ...assumed, fixed: { failoverS: 40 } }),
    fit(8000, { ...assumed, nodeCounts: [3] }),
  ])
    expect(unchanged).toEqual(new Set([',']));
});

test('the clients of a single node that crashes at its steps mostly read one key, unless told otherwise', async () => {
  const listFirsts = async (flags: PlanRequest) => {
    const { space } = await draw(
      { protocol: 'abd', workload: 'register', nemesis: ['steps'], ...flags },
      0,
    );
    return Array.from({ length: 40 }, (_, seed) => drawRound(seed, space)[0]);
  };
  const readsOneKey = ({ keys, mix }: PlanRequest) => keys === 1 && mix === 'read=400,write=50';
  expect(
    (await listFirsts({ nodes: 1, valueBytes: 0 })).filter(readsOneKey).length,
  ).toBeGreaterThan(20);
  for (const flags of [{ nodes: 3 }, { nodes: 1, keys: 5 }, { nodes: 1, mix: 'write=1' }])
    expect((await listFirsts(flags)).some(readsOneKey)).toBe(false);
});

test('a round without disk faults has every other kind', async () => {
  const { space, context } = await draw({ system: 'etcd', workload: 'register' }, 0);
  const { value: workload } = await loadWorkload('register');
  const listKinds = (change: (round: Round) => Round) =>
    new Set(
      Array.from({ length: 300 }, (_, seed) =>
        makePlan(change(drawRound(seed, space))[0], seed, { ...context, workload }),
      ).flatMap(({ faults }) => faults.map(({ kind }) => kind)),
    );
  const remaining = listKinds((round) => withoutDiskFaults(round, space));
  const removed = [...listKinds((round) => round)].filter((kind) => !remaining.has(kind));
  expect(removed.toSorted()).toEqual(['disk', 'power']);
});

test.each([
  [{ system: 'postgres' }, ['maintenance', 'steps']],
  [{ system: 'galera' }, ['maintenance']],
  [{ protocol: 'raft' }, ['steps']],
  [{ protocol: 'hermes' }, ['steps']],
  [{ protocol: 'hermes', options: ['durable=false'] }, []],
])('a hunt in %j draws %j', async (request, expected) => {
  const { space } = await draw(request, 0);
  const words = new Set(
    Array.from({ length: 60 }, (_, seed) => drawRound(seed, space)[0].nemesis).flat(),
  );
  expect(['maintenance', 'steps'].filter((word) => words.has(word))).toEqual(expected);
});

describe('heavy rounds', () => {
  const listRounds = (space: SearchSpace): Round[] => [
    ...listFirstRounds(1, space),
    ...Array.from({ length: 20 }, (_, seed) => drawRound(seed, space)),
  ];

  test.each(TARGETS)('of %s are bounded, and have no caveat', async (system) => {
    const { space, context } = await draw({ system, valueBytes: 200_000 }, 0);
    for (const [seed, round] of listRounds(space).entries()) {
      const { value: workload } = await loadWorkload(round[0].workload as string);
      const plan = makePlan(round[0], seed, { ...context, workload });
      const { payloads, txnLength = 1 } = plan.workload;
      expect([round.length, payloads?.bytes, plan.caveat]).toEqual([1, 200_000, undefined]);
      expect(plan.ops * txnLength * 200_000).toBeLessThanOrEqual(300e6);
    }
  });

  test.each([
    [{}, 'netns', true],
    [{ valueBytes: 0 }, 'netns', false],
    [{ address: 'db:2379' }, 'address db:2379', false],
    [{ address: 'db:2379', valueBytes: 100_000 }, 'address db:2379', false],
    [{ cluster: 'mine' }, 'cluster mine', false],
    [{ ops: 100_000 }, 'netns', false],
    [{ rate: 'max' }, 'netns', false],
  ])('with %j on %s: %s', async (flags, runtime, expected) => {
    const { space } = await draw({ system: 'etcd', ...flags }, 0, { runtime });
    expect(listRounds(space).flat().some(isHeavy)).toBe(expected);
  });

  test('do not fill a running store with many values of a moderate size', async () => {
    const flags = { system: 'etcd', address: 'db:2379', valueBytes: 2000 };
    const { space } = await draw(flags, 0, { runtime: 'address db:2379' });
    const sizes = listRounds(space).flatMap((round) => round.map((each) => each.valueBytes ?? 0));
    expect(new Set(sizes)).toEqual(new Set([0]));
  });
});
