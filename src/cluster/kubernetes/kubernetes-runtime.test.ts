import { expect, test } from 'vitest';
import { redact } from '../../base/secrets.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { formatRepeatCommand, type PlanRequest } from '../../runner/plan/plan-request.ts';
import { listWarnings } from '../../runner/plan/plan-warnings.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import type { Subject } from '../../runner/plan/subject.ts';
import { toConnection } from './kubectl.ts';
import { observeMembers, predictMembers } from './members.ts';
import { type ApiObject, type Container, listProbePorts, type Pod } from './objects.ts';
import type { Survey } from './survey.ts';
import { findRecoveryNs, findSequence } from '../../nemesis/timing-access.ts';

const SERVER = { name: 'db', image: 'store:1', volumeMounts: [{ name: 'data' }] };
const template = { spec: { containers: [SERVER] } } as const;

function object(kind: string, name: string, spec: ApiObject['spec'] = {}): ApiObject {
  return { apiVersion: 'v1', kind, metadata: { name }, spec: { template, ...spec } };
}

function container(name: string, containerPort?: number): Container {
  return { name, image: 'tools', ports: containerPort === undefined ? [] : [{ containerPort }] };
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
    context: 'test',
    kubeconfig: '/dev/null',
    namespace: undefined,
    agentImage: 'agent',
    objects: [DB],
    members: predictMembers(overrides.objects ?? [DB]) ?? [],
    excluded: [],
    isPrivileged: false,
    packets: 'it is forbidden',
    signals: true,
    mayPatch: true,
    warnings: [],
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
    untilHealed && faults.every((fault) => findSequence(fault) === 0 && findRecoveryNs(fault)),
  ).toBe(true);
});

test.each([undefined, ['fitted']])('--nemesis %s keeps pods without volumes', async (nemesis) => {
  const objects = [object('StatefulSet', 'db', { replicas: 3 })];
  const { faults, skipped } = await plan({ objects }, { nemesis });
  expect(faults.filter(({ kind }) => kind === 'delete' || kind === 'rollout')).toEqual([]);
  expect(skipped).toContainEqual({
    kind: 'delete',
    reason: expect.stringContaining('no persistent volume'),
  });
});

test.each([undefined, ['all'], ['fitted']])(
  '--nemesis %s does not kill a container without a data volume',
  async (nemesis) => {
    const spec = { containers: [SERVER], volumes: [{ name: 'data', configMap: {} }] } as const;
    const objects = [object('StatefulSet', 'db', { replicas: 3, template: { spec } })];
    const { faults, skipped } = await plan({ objects }, { nemesis });
    expect(faults.filter(({ kind }) => kind === 'kill')).toEqual([]);
    expect(skipped).toContainEqual({
      kind: 'kill',
      reason: expect.stringContaining('no writable volume'),
    });
    const named = await plan({ objects }, { nemesis: ['kill'] });
    expect(listWarnings(named, { target: {} } as Subject).join()).toContain('no data after a kill');
  },
);

test.each([undefined, ['fitted']])(
  '--nemesis %s does not restart a running Vault',
  async (nemesis) => {
    const flags = { address: 'http://db-*:8200', client: 'vault', nemesis };
    const { faults, skipped } = await plan({ objects: undefined }, flags);
    expect(faults.filter(({ kind }) => ['kill', 'delete', 'rollout'].includes(kind))).toEqual([]);
    expect(skipped).toContainEqual({
      kind: 'kill',
      reason: expect.stringContaining('stays sealed'),
    });
    expect(JSON.stringify(await plan({}, flags))).not.toContain('stays sealed');
  },
);

test.each<[string, string, [Container, Container]]>([
  ['the port of --address', 'b', [container('a'), container('b', 2379)]],
  ["a Service's target port", 'b', [container('a', 1), container('b', 7000)]],
  ['a server without ports', 'a', [container('a'), container('metrics', 7000)]],
  ['the server behind a proxy', 'b', [container('pgbouncer', 2379), container('b')]],
  ['the server beside its sentinel', 'a', [container('a', 1), container('sentinel', 2379)]],
  ['the annotation', 'chosen', [container('a', 2379), container('chosen')]],
])('selects the main container by %s', async (_, expected, containers) => {
  const annotations = { 'kubectl.kubernetes.io/default-container': 'chosen' };
  const metadata = { annotations, labels: { app: 'db' } };
  const objects = [
    object('StatefulSet', 'db', { template: { metadata, spec: { containers } } }),
    object('Service', 'peers', {
      selector: { app: 'db' },
      ports: [{ port: 80, targetPort: 7000 }],
    }),
  ];
  const { services } = await plan({ members: predictMembers(objects, [2379]) ?? [] });
  expect(services?.warnings).toEqual([
    expect.stringContaining(`the container ${expected} of db-0`),
  ]);
});

test.each([
  ['a related name', 'db-replica', []],
  ['a reference', 'readers', ['--follow', 'db-rw:2379']],
])(
  'a primary joins the replicas that have %s, and an application is spared',
  async (_, name, args) => {
    const deploy = (app: string, replicas: number, fields: object): ApiObject =>
      object('Deployment', app, {
        replicas,
        template: {
          metadata: { labels: { app } },
          spec: { containers: [{ ...SERVER, ...fields }] },
        },
      });
    const services = [object('Service', 'db-rw', { selector: { app: 'db-primary' } })];
    const objects = [
      ...services,
      deploy('db-primary', 1, {}),
      deploy(name, 2, { args }),
      deploy('storefront', 3, { image: 'shop/storefront', env: [{ name: 'DB', value: 'db-rw' }] }),
    ];
    const store = ['db-primary-0', `${name}-0`, `${name}-1`];
    expect((await plan({ objects, services }, { address: 'etcd://db-rw' })).services).toMatchObject(
      {
        groups: [store],
        data: store,
        reasons: { 'storefront-0': 'bystander' },
      },
    );
  },
);

test('stateless sentinels and coordinators are no bystanders', async () => {
  const deployments = ['sentinel', 'etcd'].map((name) =>
    object('Deployment', name, {
      replicas: 3,
      template: { spec: { containers: [{ name, image: name }] } },
    }),
  );
  expect((await plan({ objects: [DB, ...deployments] })).services?.spared).toEqual([]);
});

test('shards that refer to each other stay apart', async () => {
  const containers = [{ ...SERVER, args: ['--seeds', 'db-1-0,db-2-0'] }] as const;
  const objects = ['db-1', 'db-2'].map((name) =>
    object('StatefulSet', name, { replicas: 2, template: { spec: { containers } } }),
  );
  expect((await plan({ objects })).services?.groups).toHaveLength(2);
});

test('finds the ports of probes by number and by name', () => {
  const probes = {
    livenessProbe: { httpGet: { port: 'http' } },
    startupProbe: { grpc: { port: 9 } },
  };
  const server = { ...SERVER, ...probes, ports: [{ name: 'http', containerPort: 8 }] };
  expect(listProbePorts({ spec: { containers: [server] } })).toEqual([8, 9]);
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
