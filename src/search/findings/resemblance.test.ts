import { expect, test } from 'vitest';
import type { Plan } from '../../runner/plan/plan.ts';
import { listResemblingFindings } from './resemblance.ts';

test.each([
  ['power', 'all', true],
  ['disk', 'lose-unsynced', true],
  ['disk', 'eio', false],
  ['disk', 'full', false],
])('a loss under %s:%s resembles one after a power loss: %s', (kind, shape, resembles) => {
  const faults = [{ kind, shape }];
  const plan = {
    system: 'nats',
    mode: { name: 'leader' },
    workload: {},
    faults,
  } as unknown as Plan;
  const names = listResemblingFindings(plan, [{ type: 'lost' }]).map(({ name }) => name);
  expect(names.includes('nats-power-loss')).toBe(resembles);
});

const NIL_TRANSACTION = 'nil pointer dereference @ go.etcd.io/bbolt.(*Tx).Bucket';

test.each([
  ['etcd', '3.4.23', 'disk', NIL_TRANSACTION, ['etcd#18810']],
  ['etcd', '3.5.17', 'disk', NIL_TRANSACTION, []],
  ['etcd', '3.4.23', 'kill', NIL_TRANSACTION, []],
  [
    'zookeeper',
    '3.9.6',
    'kill',
    'The current epoch, 3, is older than the last zxid',
    ['ZOOKEEPER-2354'],
  ],
  ['zookeeper', '3.8.0', 'power', 'Caused by: java.io.EOFException', ['ZOOKEEPER-2332']],
])('a crash of %s %s under %s with "%s" resembles %j', (system, version, kind, why, names) => {
  // The plan has only the fields that the scope of a finding is compared with.
  const plan = { system, build: { version }, workload: {}, faults: [{ kind }] } as unknown as Plan;
  const findings = listResemblingFindings(plan, [{ type: 'crash', why }]);
  expect(findings.map(({ name }) => name)).toEqual(names);
});
