import { expect, test } from 'vitest';
import { fromKeys } from '../../base/from-keys.ts';
import { random } from '../../base/random.ts';
import { planLayout } from '../../cluster/compose/layout.ts';
import { FAULT_KINDS, type Fault, isLongOutage } from '../../nemesis/fault.ts';
import { listMissingOutages } from './application-faults.ts';
import { kill, partition, pause, restart } from './define-test.ts';
import { planTestFaults, type TestFaultOptions } from './test-faults.ts';
import type { Test } from './test.ts';

const groups = [['api'], ['worker1', 'worker2'], ['db1', 'db2']];
const services = {
  groups,
  aimed: groups.flat(),
  spared: ['mailer'],
  data: ['db1', 'db2'],
  application: ['api', 'worker1', 'worker2'],
};

function plan(faults: Test['faults'], overrides: Partial<TestFaultOptions> = {}): readonly Fault[] {
  return planSchedule(faults, overrides)?.faults ?? [];
}

function planSchedule(faults: Test['faults'], overrides: Partial<TestFaultOptions>) {
  return planTestFaults(
    { actions: {}, ...(faults && { faults }) },
    {
      services,
      nodes: ['api'],
      capabilities: fromKeys(FAULT_KINDS, () => true as const),
      failoverMs: undefined,
      hasCheckers: true,
      durationMs: undefined,
      intervalMs: undefined,
      random: random(1),
      draw: () => ({ schedule: { faults: [], skipped: [] }, required: [] }),
      ...overrides,
    },
  );
}

const nodesOf = (faults: readonly Fault[]): string[] =>
  [...new Set(faults.flatMap(({ nodes }) => nodes))].toSorted();

test('the default faults never overlap, kill only the application, and outlast the failover time', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const faults = plan(undefined, { random: random(seed), failoverMs: 20_000 });
    for (const [i, { atNs, forNs }] of faults.slice(0, -1).entries())
      expect(atNs + forNs).toBeLessThan((faults[i + 1] as Fault).atNs);
    expect(nodesOf(faults)).not.toContain('mailer');
    const kills = faults.filter(({ kind }) => kind === 'kill');
    expect(nodesOf(kills).join()).toMatch(/^api,worker\d$/);
    const long = faults.filter(({ forNs }) => forNs > 20e9);
    expect(nodesOf(long)).toEqual(groups.flat().toSorted());
  }
});

test.each([
  ['it takes no lease', { services: { ...services, hasNoLeases: true } }],
  ['nothing checks the keys of the load', { hasCheckers: false }],
])('each part of the application is paused only once if %s', (_, overrides) => {
  const pauses = plan(undefined, overrides).filter(({ kind }) => kind === 'pause');
  const paused = pauses.flatMap(({ nodes }) => nodes).filter((node) => !node.startsWith('db'));
  expect(paused.join()).toMatch(/^api,worker\d$/);
});

test('a dependency in a Compose project is restarted only if it has a data volume', () => {
  const volume = (target: string) => [{ type: 'volume', source: 'v', target }];
  const project = {
    name: 'shop',
    services: {
      api: { image: 'shop', volumes: volume('/data') },
      db: { image: 'postgres:17', volumes: volume('/var/lib/postgresql/data') },
      cache: { image: 'redis:8', volumes: volume('/etc/redis') },
    },
  };
  const layout = planLayout(project, [{ host: 'api', port: 80 }], { test: 'shop.hermes.ts' });
  const restarts = plan(undefined, { services: layout }).filter(({ kind }) => kind === 'restart');
  expect(nodesOf(restarts)).toEqual(['db']);
});

const withDependencies = {
  ...services,
  groups: [...groups, ['queue'], ['cache'], ['unused']],
  aimed: [...groups.flat(), 'queue', 'cache', 'unused'],
  persistent: ['db1', 'db2', 'queue'],
  relayed: ['cache', 'db1', 'localhost:5432', 'mailer', 'queue'],
};

function listOutages(faults: Test['faults'], overrides: Partial<TestFaultOptions> = {}): string[] {
  return plan(faults, { services: withDependencies, ...overrides })
    .filter(isLongOutage)
    .map(({ kind, nodes, forNs }) => `${kind} ${String(nodes)} ${forNs / 1e9}`);
}

test('each dependency gets one long outage, which is a restart only if that loses no data', () => {
  const capabilities = { ...fromKeys(FAULT_KINDS, () => true as const), disconnect: 'no network' };
  expect(listOutages(undefined, { capabilities, durationMs: 600_000 })).toEqual([
    'disconnect db1,db2 10',
    'restart queue 10',
    'disconnect cache 10',
    'disconnect localhost:5432 10',
  ]);
});

test.each([
  ['a long failover', { failoverMs: 8000 }, ['disconnect cache 16']],
  ['a short time limit', { durationMs: 19_000 }, ['disconnect cache 9.5']],
  ['a very short time limit', { durationMs: 6000 }, []],
])('the outage of the only aimed dependency allows for %s', (_, overrides, expected) => {
  const layout = { ...withDependencies, aimed: ['cache'] };
  expect(listOutages(undefined, { services: layout, ...overrides })).toEqual(expected);
});

test.each([
  [19_000, ['queue']],
  [21_000, []],
])(
  'an outage that ends at 20000 ms, with the last call at %i ms, leaves %j untested',
  (ms, names) => {
    const layout = { ...withDependencies, aimed: ['queue'] };
    const faults = plan([restart('queue', '10s')], { services: layout }).filter(isLongOutage);
    const results = faults.map(({ id, nodes }) => {
      return { id, nodes, bitten: true, endedBy: 'duration', stopMs: 20_000 };
    });
    const events = [{ type: 'ok', time: ms * 1e6 }];
    expect(
      listMissingOutages({ services: layout as never, faults }, results as never, events as never),
    ).toEqual(names);
  },
);

test('only the first long restart of a listed dependency begins while the application is idle', () => {
  const faults = [restart('queue', '12s'), restart('cache', '5s'), restart('api', '12s')];
  expect(listOutages(faults, { durationMs: 120_000 })).toEqual(['restart queue 12']);
});

test('a member of a store keeps only the endpoints while it is cut off', () => {
  const [first] = plan(undefined).filter(({ kind }) => kind === 'partition');
  const cutOff = first?.links.filter(([from]) => from === 'db1').map(([, to]) => to);
  expect(cutOff).toEqual(['worker1', 'worker2', 'db2']);
});

test('short runs draw different parts of the default schedule', () => {
  const kinds = Array.from({ length: 20 }, (_, seed) =>
    plan(undefined, { random: random(seed), durationMs: 10_000 }).map(({ kind }) => kind),
  );
  expect(new Set(kinds.flat())).toEqual(new Set(['pause', 'kill', 'partition']));
});

test('only the repetitions of the listed faults have a deadline', () => {
  const deadlines = plan([kill('db1', '1s'), pause('api')]).map(({ deadlineNs }) => deadlineNs);
  expect(deadlines.slice(0, 4)).toEqual([undefined, undefined, 30e9, 30e9]);
});

test('the listed faults run in turn, and a pattern reaches each of its services', () => {
  const faults = plan([pause('worker*', '2s'), kill('db1'), partition('api', '500ms')]);
  expect(faults.slice(0, 4).map(({ kind, forNs }) => [kind, forNs])).toEqual([
    ['pause', 2e9],
    ['kill', 3e9],
    ['partition', 5e8],
    ['pause', 2e9],
  ]);
  expect(nodesOf(faults.filter(({ kind }) => kind === 'pause'))).toEqual(['worker1', 'worker2']);
  expect(plan([])).toEqual([]);
  expect(() => plan([pause('wroker*')])).toThrow("pause('wroker*')");
});

test('a listed fault is required although the time limit leaves it out, for each service that it names', () => {
  const faults = [pause('api', '10s'), kill('api', '1s'), kill('db*', '1s')];
  const schedule = planSchedule(faults, { durationMs: 10_000 });
  expect(schedule?.faults.map(({ kind }) => kind)).toEqual(['pause']);
  expect(schedule?.required).toEqual([
    { kind: 'pause', origin: 'named' },
    { kind: 'kill', nodes: ['api'], origin: 'named' },
    { kind: 'kill', nodes: ['db1', 'db2'], origin: 'named' },
  ]);
});

const RELAYED = { services: { ...services, relayed: ['db1', 'db2'] } };

test('a few operations are stretched over every default fault', () => {
  const describe = (faults: readonly Fault[]) =>
    faults.map(({ kind, nodes, forNs }) => [kind, nodes, forNs]);
  const stretched = plan(undefined, { ...RELAYED, durationMs: 3000, mayStretch: true });
  expect(describe(stretched)).toEqual(describe(plan(undefined, RELAYED)));
});

test.each([8000, 12_000, 20_000, 30_000])(
  'a limit of %i ms holds a kill and an outage',
  (durationMs) => {
    for (let seed = 1; seed <= 20; seed++) {
      const faults = plan(undefined, { ...RELAYED, durationMs, random: random(seed) });
      const complete = faults.filter(({ atNs, forNs }) => atNs + forNs <= durationMs * 1e6);
      expect(complete.some(({ kind }) => kind === 'kill')).toBe(true);
      expect(complete.find(isLongOutage)?.forNs).toBe(Math.min(10e9, (durationMs / 2) * 1e6));
    }
  },
);
