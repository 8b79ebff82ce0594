/** Decides the roles of the members, and resolves `--address` to pods and Services. */
import { UserError } from '../../base/user-error.ts';
import { inferRoles, joinWorkloads } from '../roles/infer-roles.ts';
import { applyScope, type FaultScope, matchNodes } from '../roles/scope.ts';
import { type HostPort, parseAddressList } from '../target/address.ts';
import type { Layout } from '../roles/layout.ts';
import { selectsPod } from './containers.ts';
import { type Member, type PodName, toEvidence } from './members.ts';
import type { ApiObject } from './objects.ts';
import { withApplication } from '../roles/application.ts';

export interface Inventory {
  readonly members: readonly Member[];
  readonly services: readonly ApiObject[];
  /** The pods of the namespace that the selector leaves out. No fault may reach them. */
  readonly excluded: readonly PodName[];
}

/** A Service that clients connect to becomes a spared node, like the proxy of a Compose project. */
export function planLayout(inventory: Inventory, scope: FaultScope, address = ''): Layout {
  const pods = inventory.members.map(({ name }) => name);
  if (pods.length === 0)
    throw new UserError('the manifests run no servers.', 'Include a StatefulSet or a Deployment.');
  const endpoints = parseAddressList(address).hosts.flatMap((host) => resolve(inventory, host));
  const names = endpoints.map(({ name }) => name);
  const [twice] = [pods, names].flatMap((list) => list.filter((name, i) => list.indexOf(name) < i));
  if (twice) throw new UserError(`${twice} occurs twice among the pods or in --address.`);
  const services = names.filter((name) => !pods.includes(name));
  const byGroup = Map.groupBy(inventory.members, ({ group }) => group);
  const groups = joinWorkloads([...byGroup.values()].map((group) => group.map(toEvidence)));
  const addressed = inventory.services.filter(({ metadata }) => services.includes(metadata.name));
  const backends = inventory.members
    .filter(({ template }) => addressed.some((service) => selectsPod(service, template)))
    .map(({ name }) => name);
  const spare = scope.spare?.filter((name) => !services.includes(name));
  const entries = [...names, ...backends];
  const ofStore = inferRoles(groups.flat(), entries, groups);
  const inferred =
    scope.test === undefined ? ofStore : withApplication(ofStore, groups.flat(), entries);
  const roles = applyScope(inferred, { ...scope, spare });
  const warnings = describeContainers(
    inventory.members.filter(({ name }) => roles.aimed.includes(name)),
  );
  const containers = inventory.members.flatMap(({ template }) => template.spec.containers);
  const images = [...new Set(containers.flatMap(({ image }) => image ?? []))];
  return {
    ...roles,
    spared: [...roles.spared, ...services],
    endpoints,
    images,
    jobs: [],
    warnings,
  };
}

/** The main container is inferred, so the user must be able to check the choice. */
function describeContainers(members: readonly Member[]): string[] {
  const ambiguous = members.filter(({ template }) => template.spec.containers.length > 1);
  return [...Map.groupBy(ambiguous, ({ container }) => container)].map(
    ([container, pods]) =>
      `pauses and kills affect only the container ${container} of ${pods.map(({ name }) => name).join(', ')}; the annotation kubectl.kubernetes.io/default-container selects another`,
  );
}

/** Only the first label of a host selects the pod or Service. The client keeps the rest, which a certificate may require. */
function resolve({ members, services }: Inventory, { host, port }: HostPort): Layout['endpoints'] {
  const [label = ''] = host.split('.');
  const pods = members.map(({ name }) => name);
  const service = services.find(({ metadata }) => metadata.name === label);
  if (service !== undefined && !pods.includes(label)) {
    const ports = service.spec?.ports?.map((each) => each.port) ?? [port];
    if (ports.includes(port)) return [{ name: label, host, port }];
    throw new UserError(`the Service ${label} has no port ${port}.`, `Use ${ports.join(' or ')}.`);
  }
  try {
    const matches = matchNodes('--address', label, pods);
    return matches.map((name) => ({ name, host: host.replace(label, name), port }));
  } catch {
    const names = [...pods, ...services.map(({ metadata }) => metadata.name)].join(', ');
    throw new UserError(
      `--address: no pod or Service matches "${label}".`,
      `Choose from: ${names}.`,
    );
  }
}
