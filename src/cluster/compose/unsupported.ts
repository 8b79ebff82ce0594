/** Finds what would let the copy of a Compose project affect the host or the user's running project. */
import { UserError } from '../../base/user-error.ts';
import { hostPath, isWithin, type Project, type Service } from './project.ts';

/** These directories hold sockets, devices and kernel settings, which a read-only mount does not protect. */
const SYSTEM_DIRECTORIES = ['/dev', '/proc', '/run', '/sys', '/var/run', '/var/lib/docker'];
const NAMESPACES = ['network_mode', 'pid', 'ipc', 'uts', 'cgroup'];
/** These attributes reach outside the project whatever their value. */
const OUTSIDE = ['privileged', 'devices', 'external_links', 'use_api_socket', 'provider', 'models'];
/** A lifecycle hook has its own `privileged`, which Compose passes to the engine. */
const HOOKS = ['pre_start', 'post_start', 'pre_stop'];

/** These capabilities are not confined to the container. SYS_TIME, for example, sets the host's clock. */
const HOST_CAPABILITY = /^(?:CAP_)?(?:ALL|SYS_(?:ADMIN|BOOT|MODULE|RAWIO|TIME))$/i;

/** What the checks need to know about the machine. */
export interface HostFacts {
  /** The path of the engine's socket, if it has one. */
  readonly socket: string | undefined;
  /** Resolves the symbolic links in a path. */
  readonly resolve: (path: string) => string;
}

/** Throws a `UserError` for the first thing that cannot be isolated. */
export function rejectUnsupported(project: Project, host: HostFacts): void {
  const reject = (reason: string, alternative = ''): never => {
    throw new UserError(
      `cannot run an isolated copy of the project: ${reason}.`,
      `Override that setting in a second --compose file${alternative}.`,
    );
  };
  for (const [name, service] of Object.entries(project.services))
    for (const reason of findReasons(service, project, host))
      reject(`the service ${name} ${reason}`, suggestDisabling(name, project));
  for (const kind of ['volumes', 'secrets', 'configs'] as const)
    for (const [name, resource] of Object.entries(project[kind] ?? {}))
      if (resource?.external === true) reject(`the ${kind.slice(0, -1)} ${name} is external`);
}

/** Compose rejects a project in which an active service requires a disabled one. */
function suggestDisabling(name: string, { services }: Project): string {
  const advice = ', or disable the service there with "profiles: [off]"';
  const dependents = Object.keys(services).filter((other) => {
    const dependency = services[other]?.depends_on?.[name];
    return dependency !== undefined && dependency.required !== false;
  });
  if (dependents.length === 0) return advice;
  const verb = dependents.length === 1 ? 'depends' : 'depend';
  return `${advice}. Because ${dependents.join(', ')} ${verb} on ${name}, also set "depends_on: { ${name}: { condition: service_started, required: false } }" for ${dependents.length === 1 ? 'it' : 'them'}`;
}

function findReasons(service: Service, project: Project, host: HostFacts): string[] {
  const attributes = [
    ...NAMESPACES.filter((name) => /^(?:host$|container:)/.test(String(service[name]))).map(
      (name) => `${name}: ${String(service[name])}`,
    ),
    ...OUTSIDE.filter((name) => Boolean(service[name])),
    ...HOOKS.filter((name) =>
      (service[name] as readonly Service[] | undefined)?.some((hook) => hook['privileged']),
    ).map((name) => `${name}: privileged`),
    ...(service.cap_add ?? [])
      .filter((name) => HOST_CAPABILITY.test(name))
      .map((name) => `cap_add: ${name}`),
    ...(service.volumes_from ?? [])
      .filter((source) => source.startsWith('container:'))
      .map((source) => `volumes_from: ${source}`),
  ];
  const mounts = (service.volumes ?? [])
    .filter(({ type }) => type === 'bind' || type === 'npipe')
    .map(hostPath)
    .flatMap((path) => describeMount(path, host) ?? []);
  const usesIpv6 = Object.values(service.networks ?? {}).some((each) => each?.ipv6_address);
  return [
    ...attributes.map((attribute) => `uses "${attribute}", which reaches outside the project`),
    ...mounts,
    ...(usesIpv6 ? ['has an IPv6 address, and faults are injected only into IPv4'] : []),
    ...(service['pre_start'] === undefined
      ? []
      : [
          'has a pre_start hook, whose container cannot join the network of the copy; a job can do the same',
        ]),
    ...findRouteThroughHost(service, project),
  ];
}

function describeMount(path: string, { socket, resolve }: HostFacts): string | undefined {
  const forms = [path, resolve(path)];
  const holdsSocket = socket !== undefined && forms.some((form) => isWithin(resolve(socket), form));
  if (holdsSocket || forms.some((form) => /docker(?:\.raw)?\.sock$|docker_engine$/.test(form)))
    return `mounts the Docker socket (${path}), which gives it control of the host`;
  const isSystem = (form: string): boolean =>
    form.endsWith('.sock') ||
    SYSTEM_DIRECTORIES.some((system) => isWithin(form, system) || isWithin(system, form));
  return forms.some(isSystem) ? `mounts ${path}, which gives it access to the host` : undefined;
}

/** The copy publishes no ports, so such an address would lead nowhere, or to the user's own cluster. */
function findRouteThroughHost(service: Service, { services }: Project): string[] {
  const published = Object.values(services)
    .filter((other) => other !== service)
    .flatMap(({ ports = [] }) => ports.map((port) => port.published));
  return [...JSON.stringify(service).matchAll(/host\.docker\.internal:(\d+)/g)]
    .filter(([, port]) => published.includes(port))
    .map(([address]) => `reaches another through a port of the host (${address})`);
}
