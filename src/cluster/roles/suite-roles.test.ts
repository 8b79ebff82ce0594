import { expect, test } from 'vitest';
import { cut } from '../../nemesis/draw.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { withoutClients, withSuiteRoles } from './suite-roles.ts';
import { applyExclusions } from '../../nemesis/exclusions.ts';

const EXCLUDED: Record<string, string> = {
  db2: 'kill',
  db3: 'network',
  tracer: 'network, kill,pause',
};
const roles = withSuiteRoles(
  { groups: [['db1', 'db2', 'db3'], ['tracer']], aimed: [], spared: ['proxy'] },
  (node) => ({ 'com.antithesis.exclude_from_faults': EXCLUDED[node] ?? '' }),
);

function createFault(kind: Fault['kind'], nodes: string[], links: Fault['links'] = []): Fault {
  return { ...ON_SCHEDULE, id: 1, kind, shape: 'one', atNs: 0, forNs: 1, nodes, links, params: {} };
}

test('only a label spares a service', () => {
  expect(roles).toMatchObject({ groups: [['db1', 'db2', 'db3'], ['proxy']], spared: ['tracer'] });
});

test('a label excludes a service from the kinds of faults that it names', () => {
  const faults = [
    createFault('kill', ['db1', 'db2', 'db3']),
    createFault('power', ['db2']),
    createFault('pause', ['db2']),
    createFault('partition', ['db1'], cut(['db1'], ['db2', 'db3'])),
    createFault('partition', ['db3'], cut(['db3'], ['db1', 'db2'])),
  ];
  expect(applyExclusions(faults, roles.exclusions)).toEqual([
    createFault('kill', ['db1', 'db3']),
    createFault('pause', ['db2']),
    createFault('partition', ['db1'], cut(['db1'], ['db2'])),
  ]);
});

test('clients stay in their groups, and get faults if there is nothing else', () => {
  expect(withoutClients(roles, ['proxy'])).toEqual({ ...roles, aimed: ['db1', 'db2', 'db3'] });
  expect(withoutClients(roles, roles.aimed)).toBe(roles);
});
