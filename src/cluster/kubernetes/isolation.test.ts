import { expect, test } from 'vitest';
import { rejectForeignHosts, rejectSharedStorage } from './copy-guards.ts';
import { listCustomResources, rejectCloudResources } from './custom-resources.ts';
import { confineHost, removeEgressRules } from './isolation.ts';
import type { ApiObject } from './objects.ts';
import { Watch } from './watch.ts';

function object(kind: string, fields: object, name = 'db'): ApiObject {
  return { apiVersion: 'v1', kind, metadata: { name }, ...fields };
}

function withVolume(volume: object, ...readOnly: boolean[]): ApiObject {
  const containers = readOnly.map((each) => ({
    volumeMounts: [{ name: 'files', mountPath: '/files', readOnly: each }],
  }));
  const spec = { containers, volumes: [{ name: 'files', ...volume }] };
  return object('StatefulSet', { spec: { template: { spec } } });
}

function checkHosts(other: ApiObject): void {
  rejectForeignHosts([object('Service', {}), other], 'trial', ['default', 'shop']);
}

const withArgument = (text: string): ApiObject =>
  object('Pod', { spec: { containers: [{ args: ['--seed', text] }] } });

test.each([
  ['type hostPath', withVolume({ hostPath: { path: '/srv/db' } }, false)],
  ['type nfs', withVolume({ nfs: { server: 'files', path: '/db' } }, true, false)],
  ['type csi (file.csi.azure.com)', withVolume({ csi: { driver: 'file.csi.azure.com' } }, false)],
  ['type flexVolume', withVolume({ flexVolume: { driver: 'vendor/share' } }, false)],
  ['type futureShare', withVolume({ futureShare: {} }, false)],
  ['type cinder', object('CronJob', { spec: { jobTemplate: withVolume({ cinder: {} }, false) } })],
  ['type cinder', object('PodTemplate', withVolume({ cinder: {} }, false).spec ?? {})],
  ['type csi', object('Cluster', { spec: { storage: { csi: { driver: 'nfs.csi.k8s.io' } } } })],
  ['type hostPath', object('Cluster', { spec: { storage: { hostPath: { path: '/srv/db' } } } })],
  [
    'existing volume v1',
    object('PersistentVolumeClaim', { spec: { accessModes: [], volumeName: 'v1' } }),
  ],
  ['shares memory', object('Pod', { spec: { hostIPC: true } })],
])('rejects shared storage: %s', (reason, manifest) => {
  expect(() => rejectSharedStorage(manifest)).toThrow(reason);
});

test('accepts private and read-only volumes', () => {
  const sources = ['emptyDir', 'configMap', 'projected', 'persistentVolumeClaim', 'ephemeral'];
  for (const manifest of [
    ...sources.map((type) => withVolume({ [type]: {} }, false)),
    withVolume({ csi: { driver: 'secrets-store.csi.k8s.io' } }, false),
    withVolume({ hostPath: null }, false),
    withVolume({ hostPath: {} }, true),
    object('Broker', { spec: { storage: { volumes: [{ id: 0, selector: { disk: 'ssd' } }] } } }),
  ])
    expect(() => rejectSharedStorage(manifest)).not.toThrow();
});

test.each([
  ['sql.cnrm.cloud.google.com', {}],
  ['rds.services.k8s.aws', {}],
  ['dbforpostgresql.azure.com', {}],
  ['s3.aws.m.upbound.io', {}],
  ['platform.example.com', { compositionRef: { name: 'postgres' } }],
  ['platform.example.com', { writeConnectionSecretToRef: { name: 'db' } }],
  ['platform.example.com', { compositeDeletePolicy: 'Foreground' }],
])('rejects a cloud resource of the group %s', (group, spec) => {
  const resource = object('Database', { apiVersion: `${group}/v1`, spec });
  expect(() => rejectCloudResources([resource])).toThrow(`: Database/db (${group}).`);
});

test('rejects a Crossplane claim that adopts an existing resource', () => {
  const metadata = { name: 'db', annotations: { 'crossplane.io/external-name': 'orders' } };
  const claim = { apiVersion: 'platform.example.com/v1', kind: 'Database', metadata };
  expect(() => rejectCloudResources([claim])).toThrow('Database/db');
});

test('lists the custom resources of other controllers, and does not reject them', () => {
  const groups = ['', 'apps/', 'networking.k8s.io/', 'snapshot.storage.k8s.io/', 'notazure.com/'];
  const objects = groups.map((group) => object('Kind', { apiVersion: `${group}v1` }));
  expect(() => rejectCloudResources(objects)).not.toThrow();
  expect(listCustomResources(objects)).toEqual([
    'Kind/db (snapshot.storage.k8s.io)',
    'Kind/db (notazure.com)',
  ]);
});

test.each([
  ['db-0.db.default.svc.cluster.local', withArgument('db-0.db.default.svc.cluster.local:7000')],
  ['registry.absent.svc', withArgument('peers=http://db-1.db,http://registry.absent.svc:80')],
  ['.shop.svc', withArgument('$(POD).$(SERVICE).shop.svc')],
  ['db-0.db.shop', withArgument('db-0.db.shop:7000')],
  [
    'shop.svc.cluster.local',
    object('Pod', { spec: { dnsConfig: { searches: ['shop.svc.cluster.local'] } } }),
  ],
  ['db.shop.svc', object('Service', { spec: { externalName: 'db.shop.svc' } })],
  ['db.shop', object('ConfigMap', { data: { conf: 'port 1\nreplicaof db.shop 1' } })],
  ['db.shop', object('Secret', { data: { url: btoa('redis://:sesame@db.shop/0') } })],
])('names the foreign host %s', (host, manifest) => {
  expect(() => checkHosts(manifest)).toThrow(`: ${host} in ${manifest.kind}/db.`);
});

test.each([
  'db-0.db',
  'db-0.db.trial.svc.cluster.local',
  'db-0.db.$(NAMESPACE).svc.cluster.local',
  'db.$ns.svc.cluster.local',
  'https://kubernetes.default.svc',
  'kube-dns.kube-system.svc',
  'NO_PROXY=.svc,.svc.cluster.local',
  '/etc/db.conf log.default',
  '# replicaof db.default.svc',
])('accepts %s', (text) => {
  expect(() => checkHosts(withArgument(text))).not.toThrow();
});

test("keeps only the ingress rules of the manifests' policies", () => {
  const policy = object('NetworkPolicy', { spec: { ingress: [{}], egress: [{}] } });
  expect(removeEgressRules(policy).spec).toEqual({ ingress: [{}] });
});

test.each([
  ['10.0.0.1', '10.0.0.1'],
  ['db-0.db', 'db-0.db.trial.svc'],
  ['db.trial', 'db.trial.svc'],
  ['db-0.db.trial.svc.cluster.local', 'db-0.db.trial.svc'],
  ['10-0-0-1.trial.pod.cluster.local', '10-0-0-1.trial.pod'],
  ['10.0.0.2', undefined],
  ['db.default', undefined],
  ['db-0.db.default.svc.cluster.local', undefined],
  ['db.trial.example.com', undefined],
  ['alias', undefined],
])('a redirect to %s leads to %s', (host, expected) => {
  const services = new Watch<ApiObject>();
  services.items = [
    object('Service', {}),
    object('Service', { spec: { type: 'ExternalName' } }, 'alias'),
  ];
  const namespace = { name: 'trial', services, listAddresses: () => ['10.0.0.1'] };
  expect(confineHost(host, namespace)).toBe(expected);
});
