import { expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import type { FuzzFlags } from './flags.ts';
import { toPlanRequest, toSessionOptions } from './fuzz-flags.ts';
import { warnOfUnusedFlags } from './unused-flags.ts';

const NONE: FuzzFlags = { runs: 1, store: 'histories' };
const wrong = (flags: Partial<FuzzFlags>) => () => toPlanRequest({ ...NONE, ...flags });

test('leaves omitted flags undefined in the request', () => {
  const given = Object.entries(toPlanRequest(NONE)).filter(([, value]) => value !== undefined);
  expect(given).toEqual([]);
});

test('maps each flag to its field, and splits lists at commas', () => {
  const request = toPlanRequest({
    ...NONE,
    nodes: '5',
    bug: ['M1,M2', 'write-plus-one'],
    'nemesis-interval': '0.5',
    'time-scale': '2',
    'ops-per-key': 60,
    'value-size': 32,
    'key-dist': 'zipf:0.99',
    'time-limit': 20,
  });
  expect(request).toMatchObject({
    nodes: 5,
    bugs: ['M1', 'M2', 'write-plus-one'],
    nemesisIntervalS: 0.5,
    timeScale: 2,
    opsPerKey: 60,
    valueBytes: 32,
    keyDistribution: 'zipf:0.99',
    timeLimitS: 20,
  });
});

test('accepts a node count or node names', () => {
  expect(toPlanRequest({ ...NONE, nodes: 'n1,n3' }).nodes).toEqual(['n1', 'n3']);
  expect(toPlanRequest({ ...NONE, node: ['n1', 'n2,n3'] }).nodes).toEqual(['n1', 'n2', 'n3']);
  expect(toPlanRequest({ ...NONE, node: [] }).nodes).toBeUndefined();
});

test('names the flag when rejecting a non-numeric value', () => {
  for (const text of ['soon', '', ' ', 'NaN', 'Infinity'])
    expect(wrong({ 'nemesis-interval': text })).toThrow(UserError);
  expect(wrong({ 'time-scale': 'fast' })).toThrow(
    'Invalid --time-scale "fast": expected a number.',
  );
});

test('passes the keep and check flags to the session', () => {
  expect(toSessionOptions(NONE)).toMatchObject({ keep: 'never', allowMissingFaults: false });
  expect(toSessionOptions({ ...NONE, keep: true, 'keep-on-failure': true }).keep).toBe('always');
  expect(toSessionOptions({ ...NONE, 'keep-on-failure': true }).keep).toBe('on-failure');
  expect(
    toSessionOptions({ ...NONE, 'allow-missing-faults': true, 'check-time-limit': 5 }),
  ).toMatchObject({ allowMissingFaults: true, check: { timeLimitS: 5 } });
});

test.each<[Partial<FuzzFlags>, string[]]>([
  [{ 'print-plan': true, junit: 'a.xml' }, ['--junit']],
  [{ runtime: 'sim', keep: true, trace: true }, ['--keep']],
  [{ runtime: 'sim', seeds: '1..5', trace: true }, ['--trace']],
  [
    { target: 'etcd', protocol: 'raft', 'allow-outbound': true },
    ['--protocol', '--allow-outbound'],
  ],
  [{ address: 'redis://db', cpus: '1', adaptive: true }, ['--cpus', '--adaptive']],
  [{ workload: 'queue', keys: 3 }, ['--keys']],
  [{ address: 'amqp://mq', keys: 3, 'panic-pattern': ['x'] }, ['--keys', '--panic-pattern']],
  [{ workload: 'long-fork', keys: 3, 'ops-per-key': 0 }, ['--keys', '--ops-per-key']],
  [{ runtime: 'sim', client: './client' }, ['--client']],
  [{ nemesis: ['none'], 'nemesis-after': 'read' }, ['--nemesis-after']],
  [{ compose: ['c.yaml'], address: 'redis://db', adaptive: true, 'allow-outbound': true }, []],
  [{ target: 'hermes', protocol: 'raft', keep: true, runs: 3, trace: true }, []],
])('%j warns of %j', (given, unused) => {
  const flags = { ...NONE, ...given };
  const warnings = warnOfUnusedFlags(flags, toPlanRequest(flags));
  expect(warnings.map((warning) => warning.split(' ')[1])).toEqual(unused);
});
