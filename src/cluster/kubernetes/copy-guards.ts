/** Rejects the manifests whose copy would share data with the deployment that they normally describe. */
import { isObject } from '../../base/json.ts';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { type ApiObject, listNested, nameObject } from './objects.ts';

/** These volumes belong to one pod, or to objects in its namespace. Any other may be the same for every pod that names it. */
const PRIVATE_VOLUME =
  /^(?:emptyDir|configMap|secret|downwardAPI|projected|persistentVolumeClaim|ephemeral|image|gitRepo)$/;
/** These inline CSI drivers only deliver secrets or certificates. */
const PRIVATE_DRIVERS: readonly unknown[] = [
  'secrets-store.csi.k8s.io',
  'secrets-store-gke.csi.k8s.io',
  'csi.vso.hashicorp.com',
  'csi.cert-manager.io',
  'spiffe.csi.cert-manager.io',
  'csi.spiffe.io',
];
/** A custom resource may have a volume's source outside a list of volumes, where only its name identifies it. */
const VOLUME_SOURCE =
  /^(?:hostPath|nfs|csi|iscsi|fc|rbd|cephfs|glusterfs|azure(?:File|Disk)|awsElasticBlockStore|gcePersistentDisk)$/;
/** The pattern also matches a search domain, and a name whose first labels are variables. */
const QUALIFIED_NAME =
  /(?<![\w$%{.-])([\w.-]*\.)?([a-z\d-]+)\.(?:svc|pod(?=\.cluster))\b(?!-)(\.cluster[\w.]*)?/g;
const DOTTED_NAME = /[a-z\d-]+(?:\.[a-z\d-]+)+/g;

export function rejectSharedStorage(object: ApiObject): void {
  const name = nameObject(object);
  const nested = listNested(object);
  const volumes = nested.flatMap(({ volumes: list }) => (Array.isArray(list) ? list : []));
  for (const fields of nested) {
    const type = findSharedType(fields, 'name' in fields && volumes.includes(fields));
    const uses = nested.filter((each) => 'mountPath' in each && each['name'] === fields['name']);
    const isReadOnly = uses.length > 0 && uses.every(({ readOnly }) => readOnly === true);
    if (type !== undefined && !isReadOnly)
      throw new UserError(
        `${name} can write to a volume of type ${type}, which the copy may share with other pods.`,
        'Mount it with readOnly: true, or replace it with an emptyDir or a claim.',
      );
    if (fields['volumeName'] && 'accessModes' in fields)
      throw new UserError(
        `${name} claims the existing volume ${fields['volumeName'] as string}, whose data the test could destroy.`,
        'Remove volumeName, so that the copy gets an empty volume.',
      );
    if (fields['hostIPC'] === true)
      throw new UserError(`${name} shares memory with its node.`, 'Remove hostIPC.');
  }
}

/** Returns the type of the source in `fields` that is not known to be private, if there is one. */
function findSharedType(
  fields: Readonly<Record<string, unknown>>,
  isVolume: boolean,
): string | undefined {
  for (const [type, source] of Object.entries(fields)) {
    if (!isObject(source) || (isVolume ? PRIVATE_VOLUME.test(type) : !VOLUME_SOURCE.test(type)))
      continue;
    if (type !== 'csi') return type;
    if (!PRIVATE_DRIVERS.includes(source['driver'])) return `csi (${String(source['driver'])})`;
  }
  return undefined;
}

/** `existing` lists the cluster's namespaces, without which `db.staging` could be any name with a dot. */
export function rejectForeignHosts(
  objects: readonly ApiObject[],
  own: string | undefined,
  existing: readonly string[],
): void {
  const services = objects.flatMap(({ kind, metadata }) =>
    kind === 'Service' ? metadata.name : [],
  );
  const isForeign = (namespace = ''): boolean =>
    namespace !== own && !namespace.startsWith('kube-');
  const found = objects.flatMap((object) => {
    const text = extractText(object);
    const qualified = [...text.matchAll(QUALIFIED_NAME)]
      .filter(([, service, namespace, domain]) => (service ?? domain) && isForeign(namespace))
      .filter(([, service]) => service !== 'kubernetes.')
      .map(([host]) => host);
    const short = (text.match(DOTTED_NAME) ?? []).filter((host) => {
      const [service = '', namespace = ''] = host.split('.').slice(-2);
      return services.includes(service) && existing.includes(namespace) && isForeign(namespace);
    });
    return [...new Set([...qualified, ...short])].map((host) => `${host} in ${nameObject(object)}`);
  });
  if (found.length === 0) return;
  throw new UserError(
    redact(
      `the manifests name a host in another namespace, so the copy could join a deployment that is not under test: ${found.join(', ')}.`,
    ),
    'Leave the namespace out of such names, as in db-0.db, or render the manifests for a new namespace and pass it to --namespace. If the copy needs these hosts, pass --allow-outbound.',
  );
}

/** Returns the strings that an object passes to its pods, without comment lines. */
function extractText({ kind, spec, data, stringData }: ApiObject): string {
  const values = Object.values(data ?? {}).map((value) =>
    kind === 'Secret' ? Buffer.from(String(value), 'base64').toString() : value,
  );
  return listNested([spec, stringData, values])
    .flatMap((fields) => Object.values(fields).filter((value) => typeof value === 'string'))
    .join('\n')
    .replaceAll(/^\s*#.*/gm, '');
}
