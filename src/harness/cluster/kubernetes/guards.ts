/** Rejects the deployments in which a fault or the cleanup could reach beyond the system under test. */
import { UserError } from '../../../base/user-error.ts';
import { listNested } from './objects.ts';

export function rejectNamespace(name: string): void {
  if (!/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/.test(name))
    throw new UserError(
      `Invalid namespace "${name}": expected lowercase letters, digits and dashes.`,
    );
  if (name.startsWith('kube-'))
    throw new UserError(
      `hermes does not run in ${name}, because namespaces that start with kube- belong to Kubernetes itself.`,
      'Install the system in a namespace of its own.',
    );
}

export function rejectHostAccess(name: string, spec: unknown): void {
  for (const setting of ['hostNetwork', 'hostPID'])
    if (listNested(spec).some((each) => each[setting] === true))
      throw new UserError(
        `${name} uses ${setting}, so a fault would affect its whole node.`,
        `Remove ${setting}, or leave ${name} out of the test.`,
      );
}
