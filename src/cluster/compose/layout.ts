/** Decides the role of each service of a Compose project: job, node, endpoint for clients, or spared. */
import { UserError } from '../../base/user-error.ts';
import { inferRoles } from '../roles/infer-roles.ts';
import { applyScope, type FaultScope, matchNodes } from '../roles/scope.ts';
import type { HostPort } from '../target/address.ts';
import { hasDataVolume } from './data-directories.ts';
import { gatherServiceEvidence } from './describe-services.ts';
import { listHostNames, type Project, type Service } from './project.ts';
import { withApplication } from '../roles/application.ts';
import { withSuiteRoles } from '../roles/suite-roles.ts';
import { hasFixedSubnet } from './isolate.ts';
import type { Layout } from '../roles/layout.ts';

const BY_NUMBER = new Intl.Collator('en', { numeric: true });

/** Throws a `UserError` if a pattern matches no service. */
export function planLayout(
  project: Project,
  hosts: readonly HostPort[],
  scope: FaultScope,
  evidence = gatherServiceEvidence(project),
): Layout {
  const services = Object.entries(project.services).toSorted(([a], [b]) => BY_NUMBER.compare(a, b));
  const jobs = services
    .map(([name]) => name)
    .filter((name) =>
      services.some(
        ([, { depends_on }]) => depends_on?.[name]?.condition === 'service_completed_successfully',
      ),
    );
  const running = services.filter(([name]) => !jobs.includes(name));
  const nodes = running.map(([name]) => name);
  const endpoints = hosts.flatMap(({ host, port }) => {
    // A certificate may be issued for an alias, so the client keeps the name that the user gave.
    const aliased = running.filter(([name, each]) => listHostNames(name, each).includes(host));
    if (aliased.length > 0)
      return aliased.map(([name]) => ({ name, port, host: aliased.length > 1 ? name : host }));
    return matchNodes('--address', host, nodes).map((name) => ({ name, host: name, port }));
  });
  const repeated = endpoints.find((a, i) => endpoints.findIndex((b) => a.name === b.name) < i);
  if (repeated !== undefined)
    throw new UserError(`--address names the service ${repeated.name} more than once.`);
  for (const { name, port } of endpoints) rejectPublishedPort(name, project.services[name], port);
  const members = nodes.flatMap((node) => evidence.filter(({ name }) => name === node));
  const names = endpoints.map(({ name }) => name);
  const roles = inferRoles(members, names);
  const tested = scope.test === undefined ? roles : withApplication(roles, members, names);
  const inferred = scope.suite
    ? withSuiteRoles(tested, (node) => project.services[node]?.labels)
    : tested;
  return {
    ...applyScope(inferred, scope, jobs),
    ...(tested.application && {
      persistent: running.filter(([, each]) => hasDataVolume(each)).map(([name]) => name),
    }),
    jobs,
    endpoints,
    images: [...new Set(running.flatMap(([, { image }]) => image ?? []))],
    warnings: warnOfIpv6(project),
    ...(hasFixedSubnet(project) && { hasFixedSubnet: true }),
  };
}

/** Most projects with IPv6 also work without it, so they are not rejected. */
function warnOfIpv6({ networks = {} }: Project): string[] {
  return Object.keys(networks)
    .filter((name) => networks[name]?.enable_ipv6 === true)
    .map(
      (name) =>
        `the copy of the network ${name} has no IPv6, so a service that listens only on IPv6 is unreachable`,
    );
}

function rejectPublishedPort(name: string, service: Service | undefined, port: number): void {
  const ports = service?.ports ?? [];
  const mapping = ports.find(({ published }) => published === String(port));
  if (mapping === undefined || ports.some(({ target }) => target === port)) return;
  throw new UserError(
    `--address: ${port} is the port that ${name} publishes on the host.`,
    `Give the port inside the container: ${name}:${mapping.target}.`,
  );
}
