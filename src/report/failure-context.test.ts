import { expect, test } from 'vitest';
import { checkHistory } from '../checkers/check.ts';
import { parseTestHistory } from '../checkers/history.case.ts';
import type { Anomaly, Invalid } from '../checkers/verdict.ts';
import type { Plan } from '../runner/plan/plan.ts';
import { findFix } from '../search/findings/resemblance.ts';
import { SYSTEM_FINDINGS, UNREPRODUCED_BUGS } from '../search/findings/system-findings.ts';
import { describeFailureContext } from './failure-context.ts';
import { selectContext } from './text.ts';
import { verdictText } from './verdict-text.ts';

function describeRun(name: string, types: readonly string[], more: object = {}): string {
  const [system, version] = name.split(' ');
  const plan = {
    system,
    build: { version },
    workload: { name: 'rmw' },
    faults: [{ kind: 'partition' }],
    ...more,
  } as unknown as Plan;
  const anomalies = types.map((type) => ({ type }));
  return selectContext(describeFailureContext(plan, anomalies))
    .map((line) => line.join(': '))
    .join('\n');
}

test('names a known bug with its source and its fix, but only for an affected version', () => {
  const types = ['nonlinearizable-updates'];
  expect(describeRun('nats 2.9.10', types, { faults: [] })).toBe(
    [
      'resembles: nats-lost-update, a known bug of NATS 2.9.10',
      ': https://github.com/nats-io/nats-server/issues/4320',
      'try next: Test 2.9.21 or later, which fixes nats-lost-update. This run tested 2.9.10.',
    ].join('\n'),
  );
  expect(describeRun('nats 2.10.1', types, { faults: [] })).toContain('no finding');
  expect(describeRun('nats 2.9.10', ['crash'])).toContain('probably a bug of nats 2.9.10');
});

test.each([
  ['3.3.27', '3.4.34'],
  ['3.4.9', '3.4.34'],
  ['3.4.34', undefined],
  ['3.5.15', '3.5.16'],
  ['3.6.0', undefined],
  [undefined, '3.4.34'],
])('the fix for version %s is in %s', (version, fix) => {
  expect(findFix(['3.4.34', '3.5.16'], version)).toBe(fix);
});

test.each([
  ['zookeeper 3.8.4', 'lost', /zookeeper-early-epoch.*Test 3\.8\.5 or later/s],
  ['zookeeper 3.9.2', 'lost', /^resembles: zookeeper-lost-writes/],
  ['zookeeper 3.9.3', 'lost', /^resembles: ZOOKEEPER-4925.*Test 3\.9\.4 or later/s],
  ['zookeeper 3.11.0', 'lost', /no finding/],
  ['etcd 3.4.37', 'disordered-event', /Test 3\.4\.38 or later/],
  ['etcd 3.7.1', 'disordered-event', /no finding/],
])('%s resembles only the bugs that it may have', (system, type, expected) => {
  expect(describeRun(system, [type])).toMatch(expected);
});

test.each([
  ['12.3', /^resembles: postgres-g2-item.*Test 12\.4 or later/s],
  ['11.8', /Test 11\.9 or later/],
  ['11.10', /no finding/],
  ['13.3', /no finding/],
])('the G2-item of PostgreSQL %s is compared with the fix of its branch', (version, expected) => {
  const mode = { name: 'serializable' };
  expect(describeRun(`postgres ${version}`, ['G2-item'], { mode })).toMatch(expected);
});

test('a deletion that a watch misses after a restart needs the later fix', () => {
  const faults = [{ kind: 'kill' }];
  expect(describeRun('etcd 3.5.17', ['lost-event'], { faults })).toMatch(/Test 3\.5\.18 or later/);
  expect(describeRun('etcd 3.5.17', ['lost-event'])).toContain('no finding');
});

test.each(['2.9.10', '2.15.1'])('NATS %s resembles its rejected write, and no other', (version) => {
  const faults = [{ kind: 'partition' }];
  const plan = { system: 'nats', build: { version }, workload: {}, faults } as unknown as Plan;
  const describeRead = (value: number): string => {
    const history = parseTestHistory(`
      0 invoke cas [null,1]
      0 fail cas [null,1]
      1 invoke read
      1 ok read ${value}`);
    const verdict = checkHistory(history, { checkers: ['linearizable-updates'] }) as Invalid;
    return selectContext(describeFailureContext(plan, verdict.anomalies)).join('\n');
  };
  expect(describeRead(1)).toMatch(/^resembles,nats-rejected-write.*\n.*nats-rejected-write\.md$/);
  expect(describeRead(2)).toContain('no finding');
});

test('a finding stands only below the anomaly that it explains', () => {
  const faults = [{ kind: 'partition' }];
  const build = { version: '2.15.1' };
  const plan = { system: 'nats', build, workload: {}, faults } as unknown as Plan;
  const history = parseTestHistory('0 invoke read\n0 ok read 1');
  const other = { type: 'divergent', why: 'The replicas differ.', operations: [] };
  const rejected = {
    ...other,
    type: 'nonlinearizable',
    why: 'It failed, so it must not have taken effect.',
  };
  const format = (...anomalies: Anomaly[]): string => {
    const verdict = { valid: false, checker: '', operations: 1, keys: 1, anomalies } as const;
    return verdictText({ verdict, history, context: describeFailureContext(plan, anomalies) });
  };
  expect(format(rejected, other)).toMatch(
    /taken effect.*resembles +nats-rejected-write.*replicas differ.*for 1 of the 2 anomalies, no finding/s,
  );
  const crash = { ...other, type: 'crash' };
  expect(format(other, crash, rejected)).not.toContain('nats-rejected-write');
});

test('every bug names its fix, or the latest release without one', () => {
  const bugs = [...SYSTEM_FINDINGS, ...UNREPRODUCED_BUGS].filter(({ status }) => status === 'bug');
  expect(bugs.filter(({ scope }) => !scope?.fixedIn && !scope?.unfixedIn)).toEqual([]);
});

test('a finding that needs a setting resembles only the runs with that setting', () => {
  const faults = [{ kind: 'power' }];
  expect(describeRun('etcd 3.4.23', ['lost'], { faults })).toContain('no finding');
  expect(describeRun('etcd 3.4.23', ['lost'], { faults, args: ['--unsafe-no-fsync'] })).toContain(
    'etcd-no-fsync, a documented trade-off',
  );
});

test('a caveat comes first, and does not excuse a crash', () => {
  const describeRedis = (...types: string[]): string =>
    describeRun('redis 7.0.15', types, { caveat: 'Writes may be lost.' });
  expect(describeRedis('lost')).toMatch(/^caveat: Writes may be lost\.\nresembles: redis-lost-w/);
  expect(describeRedis('lost', 'crash')).toContain('No caveat excuses the crash.');
  expect(describeRedis('crash')).toMatch(/^resembles: no finding/);
});

test.each(['default', 'wait'])('a run in %s mode without a failover resembles none', (name) => {
  const describeRedis = (more: object): string =>
    describeRun('redis 7.0.15', ['lost'], { mode: { name }, ...more });
  expect(describeRedis({})).toMatch(/^resembles: redis-(lost-writes|wait)/);
  expect(describeRedis({ noFailover: true })).toContain('probably a bug');
  const lazy = { faults: [{ kind: 'power' }], args: ['--appendfsync', 'everysec'] };
  expect(describeRedis({ ...lazy, noFailover: true })).toMatch(/^resembles: redis-everysec/);
});

test("does not blame a system for the user's own checks, or one without findings", () => {
  const workload = { name: 'seats', isTest: true };
  expect(describeRun('postgres 15', ['assertion'], { workload })).toBe('');
  expect(describeRun('postgres 15', ['log-pattern'])).toBe('');
  expect(describeRun('my-store 1.0', ['lost'])).toBe('');
});

test('does not blame a system if only a later, stricter check fails', () => {
  const plan = { system: 'nats', workload: { name: 'rmw' }, faults: [] } as unknown as Plan;
  const anomalies = [{ type: 'nonlinearizable' }];
  expect(describeFailureContext(plan, anomalies)).not.toEqual([]);
  expect(describeFailureContext(plan, anomalies, [])).toEqual([]);
  const crash = [{ type: 'crash' }];
  expect(describeFailureContext(plan, [...anomalies, ...crash], crash)).toEqual([]);
  const withCaveat = { ...plan, caveat: 'A power loss may lose writes.' };
  expect(describeFailureContext(withCaveat, anomalies, [])).toEqual([]);
});

test("does not blame a system for the user's settings or patterns", () => {
  const describePostgres = (more: object): string => describeRun('postgres 15', ['crash'], more);
  expect(describePostgres({ args: ['--fsync=off'] })).toBe('');
  expect(describePostgres({ panicPatterns: ['ERROR'] })).toBe('');
  const knobs = ['--shared_buffers=1MB'];
  expect(describePostgres({ args: knobs, knobs })).toContain('probably a bug');
});

test("a caveat excuses neither the user's limits nor a value that was never written", () => {
  const caveat = 'Writes may be lost.';
  expect(describeRun('redis 7.0.15', ['log-pattern'], { caveat })).toBe('');
  expect(describeRun('redis 7.0.15', ['lost', 'outage'], { caveat })).toContain(
    'No caveat excuses the outage anomaly.',
  );
  const faults = [{ kind: 'kill' }];
  const plan = { system: 'redis', workload: {}, faults, caveat } as unknown as Plan;
  const phantom = { type: 'nonlinearizable', detail: { conflict: 'phantom' } };
  expect(selectContext(describeFailureContext(plan, [phantom])).join()).toMatch(
    /^resembles,no finding/,
  );
});
