/** Builds the manifests of the Kubernetes tests. */
import { ETCD, SERVER_IMAGE } from './lab.case.ts';

/** Appends an object, whose fields are in YAML's flow style. */
export function withObject(fields: string, base = ETCD): string {
  return `${base}---\n{ apiVersion: v1, ${fields} }\n`;
}

export const REDIS = {
  name: 'redis',
  image: SERVER_IMAGE,
  command: ['redis-server', '--protected-mode', 'no', '--dir', '/data', '--appendonly', 'yes'],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};

/** Returns the manifests of a StatefulSet `db` and its headless Service. */
export function toStatefulSet(replicas: number, containers: readonly object[]): string {
  const metadata = { name: 'db' };
  const labels = { app: 'db' };
  const volumes = [{ name: 'data', emptyDir: {} }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  const spec = { serviceName: 'db', replicas, selector: { matchLabels: labels }, template };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None', selector: labels } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec },
  ]
    .map((object) => `---\n${JSON.stringify(object)}\n`)
    .join('');
}
