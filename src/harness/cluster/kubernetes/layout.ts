/** Decides the roles of the members, and resolves `--address` to pods and Services. */
import { UserError } from '../../../base/user-error.ts';
import { inferRoles } from '../../roles/infer-roles.ts';
import { applyScope, type FaultScope, matchNodes } from '../../roles/scope.ts';
import type { HostPort } from '../../target/address.ts';
import type { Layout } from '../compose/layout.ts';
import { gatherMemberEvidence, type Member } from './members.ts';
import { type ApiObject, findMainContainer } from './objects.ts';

export interface Inventory {
  readonly members: readonly Member[];
  readonly services: readonly ApiObject[];
}

/** A Service that clients connect to becomes a spared node, like the proxy of a Compose project. */
export function planLayout(
  inventory: Inventory,
  hosts: readonly HostPort[],
  scope: FaultScope,
): Layout {
  const { members } = inventory;
  if (members.length === 0)
    throw new UserError(
      'the manifests create no pods that keep running.',
      "Include a StatefulSet, a Deployment or an operator's resource.",
    );
  const endpoints = hosts.flatMap((host) => resolveHost(inventory, host));
  const names = endpoints.map(({ name }) => name);
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined) throw new UserError(`--address names ${repeated} more than once.`);
  const services = names.filter((name) => !members.some((member) => member.name === name));
  const groups = [...Map.groupBy(members, ({ group }) => group).values()].map((group) =>
    group.map(gatherMemberEvidence),
  );
  const spare = scope.spare?.filter((name) => !services.includes(name));
  const roles = applyScope(inferRoles(groups.flat(), names, groups), { ...scope, spare });
  const probed = members.filter(
    ({ name, template }) => roles.aimed.includes(name) && findMainContainer(template).livenessProbe,
  );
  const warnings =
    probed.length === 0
      ? []
      : [
          `a long fault may make the liveness probes restart ${probed.map(({ name }) => name).join(', ')}`,
        ];
  return { ...roles, spared: [...roles.spared, ...services], endpoints, jobs: [], warnings };
}

/** Only the first label of a host selects the pod or Service. The client keeps the rest, which a certificate may require. */
function resolveHost(
  { members, services }: Inventory,
  { host, port }: HostPort,
): Layout['endpoints'] {
  const [label = ''] = host.split('.');
  const pods = members.map(({ name }) => name);
  const local = services.filter(({ spec }) => spec?.type !== 'ExternalName');
  const service = pods.includes(label)
    ? undefined
    : local.find(({ metadata }) => metadata.name === label);
  if (service !== undefined) {
    const ports = service.spec?.ports?.map((each) => each.port) ?? [];
    if (ports.length === 0 || ports.includes(port)) return [{ name: label, host, port }];
    throw new UserError(
      `--address: the Service ${label} has no port ${port}.`,
      `Its ports are: ${ports.join(', ')}.`,
    );
  }
  try {
    return matchNodes('--address', label, pods).map((name) => ({
      name,
      host: name + host.slice(label.length),
      port,
    }));
  } catch {
    const serviceNames = local.map(({ metadata }) => metadata.name).join(', ') || 'none';
    throw new UserError(
      `--address: no pod or Service matches "${label}".`,
      `Pods: ${pods.join(', ')}. Services: ${serviceNames}.`,
    );
  }
}
