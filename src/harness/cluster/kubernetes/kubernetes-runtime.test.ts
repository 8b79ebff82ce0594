import { expect, test } from 'vitest';
import { redact } from '../../../base/secrets.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { Plan } from '../../plan/plan.ts';
import { formatRepeatCommand, type PlanRequest } from '../../plan/plan-request.ts';
import { prepareTest } from '../../plan/test-setup.ts';
import { toConnection } from './kubectl.ts';
import { observeMembers, predictMembers } from './members.ts';
import type { ApiObject, Pod } from './objects.ts';
import type { Survey } from './survey.ts';

const template = { spec: { containers: [{ name: 'db', image: 'store:1' }] } } as const;

function object(kind: string, name: string, spec: ApiObject['spec'] = {}): ApiObject {
  return { apiVersion: 'v1', kind, metadata: { name }, spec: { template, ...spec } };
}

function pod(name: string, kind: string, owner: string, metadata = {}): Pod {
  return {
    ...template,
    status: {},
    metadata: { name, ownerReferences: [{ kind, name: owner }], ...metadata },
  };
}

const DB = object('StatefulSet', 'db', { replicas: 3, volumeClaimTemplates: [{}] });

async function plan(overrides: Partial<Survey>, flags: PlanRequest = {}): Promise<Plan> {
  const survey: Survey = {
    ...{ context: 'test', kubeconfig: '/dev/null', namespace: undefined, agentImage: 'agent' },
    ...{ objects: [DB], members: predictMembers(overrides.objects ?? [DB]) ?? [], excluded: [] },
    ...{ isPrivileged: false, packets: 'it is forbidden', signals: true, mayPatch: true },
    services: [object('Service', 'db-rw', { ports: [{ port: 2379 }] })],
    ...overrides,
  };
  const request = { context: 'test', address: 'etcd://db-*', survey, ...flags };
  return makePlan(request, 1, (await prepareTest(request)).context);
}

test('requires a named context, and never repeats a confirmation', () => {
  expect(() => toConnection('')).toThrow('never uses the current context');
  expect(formatRepeatCommand({ context: 'dev', yes: true }, 1)).not.toContain('--yes');
});

test('plans the allowed faults one after another, and lists the others', async () => {
  const { faults, skipped, untilHealed } = await plan({});
  expect(new Set(faults.map(({ kind }) => kind))).toEqual(new Set(['pause', 'kill', 'delete']));
  expect(skipped).toEqual([{ kind: 'partition', reason: 'it is forbidden' }]);
  expect(
    untilHealed && faults.every(({ sequence, recoveryNs }) => sequence === 0 && recoveryNs),
  ).toBe(true);
});

test.each([undefined, ['fitted']])('--nemesis %s keeps pods without volumes', async (nemesis) => {
  const objects = [object('StatefulSet', 'db', { replicas: 3 })];
  const { faults, skipped } = await plan({ objects }, { nemesis });
  expect(faults.filter(({ kind }) => kind === 'delete' || kind === 'rollout')).toEqual([]);
  expect(skipped.some(({ reason }) => reason.includes('no persistent volume'))).toBe(
    nemesis !== undefined,
  );
});

test('rejects a rollout that would reach a spared or unselected pod', async () => {
  const nemesis = ['rollout'];
  await expect(plan({}, { nemesis, spare: ['db-2'] })).rejects.toThrow('also replace db-2');
  const excluded = [{ name: 'db-3', owner: 'StatefulSet/db' }];
  await expect(plan({ excluded }, { nemesis })).rejects.toThrow('also replace db-3');
});

test('withholds store-wide operations from running pods', async () => {
  expect((await plan({ objects: undefined }, { workload: 'watch' })).withheld).toContain('compact');
  expect((await plan({}, { workload: 'watch' })).withheld).toBeUndefined();
});

test('resolves --address to a Service or to pods', async () => {
  expect(await plan({}, { address: 'etcd://db-rw.trial.svc' })).toMatchObject({
    nodes: ['db-rw'],
    services: { spared: ['db-rw'] },
  });
  await expect(plan({}, { address: 'etcd://db-rw:80' })).rejects.toThrow('has no port 80');
  await expect(plan({}, { address: 'etcd://cache' })).rejects.toThrow('no pod or Service');
});

test('groups pods by their owners', async () => {
  expect(predictMembers([{ ...DB, apiVersion: 'example.com/v1' }])).toBeUndefined();
  const random = { generateName: 'db-web-5d-', labels: { 'pod-template-hash': '5d' } };
  const singles = ['db-a', 'db-b'];
  const pods = [
    ...['db-1', 'db-2'].map((name) => pod(name, 'Cluster', 'db')),
    ...['db-web-5d-x', 'db-web-5d-y'].map((name) => pod(name, 'ReplicaSet', 'db-web-5d', random)),
    ...singles.map((name) => pod(`${name}-0`, 'StatefulSet', name)),
  ];
  const workloads = singles.map((name) => ({
    ...object('StatefulSet', name, { replicas: 1 }),
    metadata: pod(name, 'Cluster', 'other').metadata,
  }));
  const { services } = await plan({ members: observeMembers(pods, workloads) });
  expect(services?.groups.map(String)).toEqual(['db-1,db-2', 'db-web-0,db-web-1', 'db-a-0,db-b-0']);
});

test('masks the values of Secrets, and keeps them out of the plan', async () => {
  const secret = {
    ...object('Secret', 's'),
    data: { key: btoa('first-value\n') },
    stringData: { conf: 'port 1\nrequirepass second-value', username: 'shop-app' },
  };
  expect(JSON.stringify(await plan({ objects: [DB, secret] }))).not.toContain('second-value');
  expect(redact('first-value second-value shop-app')).toBe('*** *** shop-app');
});
