import { expect, test } from 'vitest';
import { fromKeys } from '../../base/from-keys.ts';
import { LINEARIZABLE } from '../../base/mode.ts';
import { random } from '../../base/random.ts';
import { type Fault, FAULT_KINDS } from '../../nemesis/fault.ts';
import { findActivity, findWait, withMaintenance } from '../../nemesis/timing-access.ts';
import { summarizeFault } from '../../nemesis/fault-summary.ts';
import { planCaveat } from './plan-checks.ts';
import type { PlanContext } from './plan-context.ts';
import { planNemesis } from './plan-nemesis.ts';

const NODES = ['n1', 'n2', 'n3'];
const SUPPORTED = fromKeys(FAULT_KINDS, () => true);
const DURABLE = { name: 'db', survives: { data: 'disk' }, maintenance: { checkpoint() {} } };

function createContext(changes: object): PlanContext {
  return {
    runtime: 'netns',
    system: 'db',
    capabilities: SUPPORTED,
    nemeses: new Map(),
    modes: [],
    subject: { target: DURABLE },
    operations: ['write'],
    workload: { needs: ['write'], mix: {}, checks: [] },
    extensions: [],
    ...changes,
  } as unknown as PlanContext;
}

/** Returns the faults of several seeds. */
function plan(nemesis: string, changes: object = {}, nodes = NODES): (readonly Fault[])[] {
  const planning = { context: createContext(changes), bugs: [], nodes, clients: 5 };
  return Array.from(
    { length: 30 },
    (_, seed) =>
      planNemesis({ nemesis: [nemesis] }, { ...planning, random: random(seed) }).schedule.faults,
  );
}

function listNames(faults: readonly Fault[]): string[] {
  return [...new Set(faults.map(({ kind, shape }) => `${kind}:${shape}`))].toSorted();
}

function withCaveats(faultCaveats: object): object {
  return { modes: [{ ...LINEARIZABLE, faultCaveats }] };
}

test('sequences have up to three crashes of one node, each in the recovery from the previous one', () => {
  const chains: Fault[][] = [];
  for (const fault of plan('steps').flat())
    if (findWait(fault, 'disk-operation')?.at.inRecovery) chains.at(-1)?.push(fault);
    else chains.push([fault]);
  expect(new Set(chains.map(({ length }) => length))).toEqual(new Set([1, 2, 3]));
  expect(listNames(chains.flat())).toEqual(['kill:one', 'power:all', 'power:one']);
  for (const chain of chains)
    for (const [i, { atStep, nodes, maintenance }] of chain.map(summarizeFault).entries()) {
      expect([atStep, nodes[0]]).toEqual([expect.anything(), chain[0]?.nodes[0]]);
      if (atStep?.sameFile)
        expect(chain[i - 1]).toMatchObject({ kind: 'kill', waits: [{ at: { step: 'sync' } }] });
      if (i > 0) expect(maintenance).toBeUndefined();
    }
});

test('the crashes suit the user, the size of the cluster and the promises of the system', () => {
  expect(listNames(plan('steps,power:all').flat())).toEqual(['power:all']);
  expect(listNames(plan('steps', {}, ['n1']).flat())).toEqual(['kill:all', 'power:all']);
  expect(listNames(plan('steps', withCaveats({ power: 'It syncs late.' })).flat())).toEqual([
    'kill:one',
  ]);
  const volatile = { subject: { target: { name: 'db' } } };
  expect(
    plan('steps', volatile)
      .flat()
      .every(({ kind, params }) => kind === 'kill' && params['survivors'] === 1),
  ).toBe(true);
  expect(() => plan('steps', volatile, ['n1'])).toThrow('not possible with 1 node');
});

test.each([NODES, ['n1']].map((nodes) => [nodes]))(
  'a mode that tolerates no crash gets them with its caveat, on %j',
  (nodes) => {
    const changes = withCaveats({ kill: 'It may lose data.', power: 'It may lose data.' });
    for (const faults of plan('steps', changes, nodes))
      expect(planCaveat({}, createContext(changes), faults)).toBe('It may lose data.');
  },
);

test('a system that keeps only acknowledged writes gets both kinds in one run only on request, with a caveat', () => {
  const changes = withCaveats({ 'kill+power': 'A read may be undone.' });
  const listCaveats = (nemesis: string): Set<unknown> =>
    new Set(plan(nemesis, changes).map((faults) => planCaveat({}, createContext(changes), faults)));
  expect(listNames(plan('steps', changes).flat())).toEqual(['kill:one', 'power:all', 'power:one']);
  expect(listCaveats('steps')).toEqual(new Set([undefined]));
  expect(listCaveats('steps,kill,power')).toContain('A read may be undone.');
  expect(listCaveats('combined,kill,power')).toEqual(new Set([undefined]));
});

test('in a Compose project, only the services with data are crashed', () => {
  const groups = [['db1', 'db2'], ['coordinator']];
  const services = { groups, aimed: groups.flat(), spared: [], data: groups[0] };
  const faults = plan('steps', { services }, ['proxy']).flat();
  expect(new Set(faults.flatMap(({ nodes }) => nodes))).toEqual(new Set(groups[0]));
});

test('maintenance is drawn only on request, changes no other choice, and needs nodes that hermes started', () => {
  const listOperations = (nemesis: string): Set<unknown> =>
    new Set(
      plan(nemesis)
        .flat()
        .map((fault) => findActivity(fault, 'maintenance')?.name),
    );
  expect(listOperations('sweep')).toEqual(new Set([undefined]));
  for (const nemesis of ['steps', 'sweep,maintenance', 'maintenance'])
    expect(listOperations(nemesis)).toEqual(new Set([undefined, 'checkpoint']));
  expect(
    plan('sweep,maintenance')
      .flat()
      .map((fault) => withMaintenance(fault, undefined)),
  ).toEqual(plan('sweep').flat());
  const pods = {
    groups: [NODES],
    aimed: NODES,
    spared: [],
    kubernetes: { existing: true, volatile: [] },
  };
  for (const changes of [{ runtime: 'address db:1' }, { services: pods }])
    expect(() => plan('pause,maintenance', changes)).toThrow('hermes did not start the nodes');
  expect(() => plan('pause,maintenance', { subject: { target: {} } })).toThrow(
    'db declares no maintenance operations',
  );
});

test('rejects other faults, and a runtime without the file system', () => {
  expect(() => plan('steps,partition')).toThrow('steps cannot use partition');
  expect(() => plan('steps,power:entries')).toThrow('steps cannot use power:entries');
  const capabilities = { ...SUPPORTED, power: 'there is no /dev/fuse' };
  expect(() => plan('steps', { capabilities })).toThrow(
    'not supported here: there is no /dev/fuse',
  );
});
