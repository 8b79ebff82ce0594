/** Decides the role of each process of a test: endpoint, part of the application, or dependency. */
import { basename } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import { isServer } from '../../../cluster/roles/application.ts';
import type { Layout } from '../../../cluster/roles/layout.ts';
import { applyScope, type FaultScope, matchNodes } from '../../../cluster/roles/scope.ts';
import { type HostPort, parseAddressList } from '../../../cluster/target/address.ts';
import type { Instance } from './instances.ts';

const LOCAL_HOSTS: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);
const CONTAINER_COMMAND =
  /\b(?:docker|podman|nerdctl)(?:[ -]compose\b[^;&|]*| container)? (?:run|up|start)\b/;

/** Completes the address of a test. Without one, the clients use the only part of the application that listens. */
export function completeAddress(address: string | undefined, all: readonly Instance[]): string {
  if (address !== undefined) return /:/.test(address) ? address : `http://${address}`;
  const listening = all.filter(({ listens }) => listens !== false);
  const own = listening.filter((each) => !isDependency(each));
  const services = [...new Set(own.map(({ service }) => service))];
  if (services.length === 1) return `http://${services[0]}`;
  const { service } = own[0] ?? listening[0] ?? (all[0] as Instance);
  // A test whose processes are only workers and dependencies reaches those through its own clients.
  if (services.length === 0) return `${service}:1`;
  throw new UserError(
    `the test needs an "address", because several of its processes listen: ${services.join(', ')}.`,
    `For example: address: 'http://${service}'`,
  );
}

export function planLayout(all: readonly Instance[], address: string, scope: FaultScope): Layout {
  const select = (predicate: (instance: Instance) => boolean): string[] =>
    all.filter(predicate).map(({ name }) => name);
  const roles = {
    groups: Array.from(Map.groupBy(all, ({ service }) => service).values(), (group) =>
      group.map(({ name }) => name),
    ),
    aimed: select(() => true),
    spared: [],
    application: select((each) => !isDependency(each)),
    data: select(isDependency),
    persistent: select(namesDataDirectory),
    processes: { ports: all.map(({ name, port = null }) => [name, port] as const) },
  };
  const names = new Set(parseAddressList(address).hosts.flatMap((host) => match(host, all)));
  const endpoints = Array.from(names, (name) => ({ name, host: name, port: 0 }));
  const warnings = select(({ command }) => CONTAINER_COMMAND.test(command)).map(
    (name) =>
      `${name} starts a container, which pauses and kills do not reach and which may outlive the run; use "compose" instead of "processes"`,
  );
  return { ...applyScope(roles, scope), endpoints, jobs: [], images: [], warnings };
}

function match({ host, port }: HostPort, all: readonly Instance[]): string[] {
  if (!LOCAL_HOSTS.has(host))
    return matchNodes(
      '"address"',
      host,
      all.map(({ name }) => name),
    );
  const fixed = all.find((each) => each.port === port);
  if (fixed !== undefined) return [fixed.name];
  const { service } = all.find((each) => !isDependency(each)) ?? (all[0] as Instance);
  throw new UserError(
    `"address" has the port ${port}, which is not the "port" of any process.`,
    `Name the process instead, as in address: 'http://${service}'. If it ignores $PORT, also give it port: ${port}.`,
  );
}

/** Redis writes its first snapshot only when it stops, so its files do not show that it is persistent. */
function namesDataDirectory({ command, env = {} }: Instance): boolean {
  const text = [command, ...Object.values(env)].join(' ');
  return /\bDATA_DIR\b/.test(text) && !/--save\s+(?:''|"")/.test(text);
}

function isDependency({ service, command }: Instance): boolean {
  const program = command.split(/\s+/).find((word) => word !== 'exec' && !/^\w+=/.test(word));
  return isServer({ name: service, image: '', program: basename(program ?? '') });
}
