/** Rejects the deployments in which a fault or the cleanup could reach beyond the system under test. */
import { UserError } from '../../base/user-error.ts';
import type { Kubectl } from './kubectl.ts';
import { type ApiObject, listNested, nameObject } from './objects.ts';

/** Returns the one namespace that the manifests and `--namespace` name, if any. */
export function selectNamespace(objects: readonly ApiObject[], flag?: string): string | undefined {
  const named = objects.map(({ kind, metadata: m }) =>
    kind === 'Namespace' ? m.name : m.namespace,
  );
  const names = [...new Set([flag, ...named].filter(Boolean))];
  const [name] = names;
  const fix = 'Put the system into one namespace of its own.';
  if (names.length > 1)
    throw new UserError(`several namespaces are named: ${names.join(', ')}.`, fix);
  if (name?.startsWith('kube-')) throw new UserError(`${name} belongs to Kubernetes itself.`, fix);
  if (name === undefined || /^[a-z\d][a-z\d-]*$/.test(name)) return name;
  throw new UserError(`Invalid namespace "${name}": expected a DNS label.`);
}

export function rejectHostAccess(name: string, spec: unknown): void {
  for (const setting of ['hostNetwork', 'hostPID'])
    if (listNested(spec).some((each) => each[setting] === true))
      throw new UserError(
        `${name} uses ${setting}, so a fault would affect its whole node.`,
        `Remove ${setting}, or leave ${name} out of the test.`,
      );
}

export async function rejectClusterScope(kubectl: Kubectl, objects: ApiObject[]): Promise<void> {
  // The command fails if any aggregated API is down, but still lists the others.
  const { stdout } = await kubectl.attempt('api-resources');
  const rows = [...stdout.matchAll(/ (\S+\/|)\S+ +(true|false) +(\S+) *$/gm)];
  const scopes = new Map(rows.map(([, group, scope, kind]) => [`${group}${kind}`, scope]));
  const others = objects.filter(({ kind }) => kind !== 'Namespace');
  const byScope = Map.groupBy(others, ({ apiVersion, kind }) =>
    scopes.get(apiVersion.replace(/[^/]*$/, kind)),
  );
  const reject = (scope: string | undefined, problem: string, fix: string): void => {
    const names = byScope.get(scope)?.map(nameObject).join(', ');
    if (names) throw new UserError(`the manifests contain ${problem}: ${names}.`, fix);
  };
  reject('false', 'cluster-scoped objects', 'Apply those yourself, and leave them out.');
  reject(undefined, 'unknown kinds', 'Check apiVersion and kind, or install their operator.');
}
