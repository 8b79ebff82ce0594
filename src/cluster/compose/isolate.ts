/**
 * Rewrites a Compose project into a copy that shares nothing with the original and whose network can be faulted.
 *
 * Each service joins the network stack of a sandbox container from the hermes image, as in a Kubernetes pod. Its
 * address, host name and iptables rules therefore survive a kill, its peers get "connection refused" while it is down,
 * and its image needs no tools. One more container, the gateway, joins every network and carries the clients'
 * connections, so no port is published.
 */
import { BlockList, isIPv4 } from 'node:net';
import { fromKeys } from '../../base/from-keys.ts';
import { EMPTY_PROXY_ENV } from '../docker/client-config.ts';
import {
  type Attachment,
  findNetworkOwner,
  hostPath,
  isWithin,
  listBindMounts,
  listHostNames,
  type Mount,
  type Project,
  type ProjectNetwork,
  type Resource,
  type Service,
} from './project.ts';

export interface IsolationOptions {
  /** The name of the copy, which prefixes the names of its resources. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The tag of the hermes image. */
  readonly image: string;
  /** The platform of that image. Compose would otherwise ask for the user's default platform. */
  readonly platform: string;
  /** The directory on the engine's host under which the paths of `listCopiedPaths` were copied. */
  readonly filesRoot: string;
  readonly allowOutbound: boolean;
}

export const GATEWAY = 'hermes-gateway';

/** The attributes that configure a network stack, and that therefore move to the sandbox. */
const NETWORK_ATTRIBUTES = [
  'hostname',
  'domainname',
  'mac_address',
  'extra_hosts',
  'dns',
  'dns_opt',
  'dns_search',
];
/** The user's labels are dropped because proxies and monitors on the host act on them. */
const DROPPED_ATTRIBUTES = [
  ...NETWORK_ATTRIBUTES,
  'networks',
  'links',
  'ports',
  'expose',
  'profiles',
  'scale',
  'develop',
  'label_file',
];
/** The original's log driver may send the logs to a production system, and may not let hermes read them. */
const LOGGING = { driver: 'json-file', options: { 'max-size': '50m', 'max-file': '2' } };

export function sandboxName(project: Project, service: string): string {
  return `hermes-net-${findNetworkOwner(project, service)}`;
}

/** Returns the host paths that the services may write to. None lies below another. */
export function listCopiedPaths(project: Project): string[] {
  const binds = listBindMounts(project);
  const writable = binds.filter((mount) => mount.read_only !== true).map(hostPath);
  // A read-only mount of a parent directory must show what the services write below it.
  const paths = [...new Set(binds.map(hostPath))].filter((path) =>
    writable.some((each) => isWithin(each, path)),
  );
  return paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));
}

/** Returns the copy of a project whose replicas have been expanded. */
export function isolate(project: Project, options: IsolationOptions): Project {
  const { name, labels } = options;
  const names = Object.keys(project.services);
  const owners = names.filter((service) => findNetworkOwner(project, service) === service);
  const attachments = new Map(owners.map((owner) => [owner, attach(project, owner)]));
  const networks = [...new Set([...attachments.values()].flatMap(Object.keys))];
  const images = planImages(project, options);
  const services: [string, Service][] = [
    ...names.map((service): [string, Service] => [
      service,
      { ...isolateService(project, service, options), ...images.get(service) },
    ]),
    ...[...attachments].map(([owner, attached]): [string, Service] => [
      sandboxName(project, owner),
      { ...sandbox(project.services[owner] as Service, options), networks: attached },
    ]),
    [GATEWAY, { ...sandbox({}, options), networks: fromKeys(networks, () => null) }],
  ];
  const withoutNames = (resources: Project['secrets'] = {}): Record<string, Resource> =>
    fromKeys(Object.keys(resources), (key) => omit(resources[key] as Resource, ['name']));
  return {
    name,
    services: Object.fromEntries(
      services.map(([service, definition]) => [
        service,
        { ...definition, container_name: `${name}-${service}`, labels, logging: LOGGING },
      ]),
    ),
    networks: fromKeys(networks, (network) => isolateNetwork(project, network, options)),
    // A volume's driver options may point to a host directory or a file server, so they are dropped.
    volumes: fromKeys(Object.keys(project.volumes ?? {}), () => ({ labels }) as Resource),
    secrets: withoutNames(project.secrets),
    configs: withoutNames(project.configs),
  };
}

function isolateService(project: Project, name: string, { filesRoot }: IsolationOptions): Service {
  const service = project.services[name] as Service;
  const copied = listCopiedPaths(project);
  const isolateMount = (mount: Mount): Mount => {
    if (mount.type !== 'bind') return mount;
    const isCopied = copied.some((path) => isWithin(hostPath(mount), path));
    // Without the original options, the engine neither creates nor relabels the host's path.
    const options = { bind: { create_host_path: false } };
    return { ...mount, ...options, source: `${isCopied ? filesRoot : ''}${mount.source}` };
  };
  return {
    ...omit(service, DROPPED_ATTRIBUTES),
    network_mode: `service:${sandboxName(project, name)}`,
    sysctls: selectSysctls(service, false),
    volumes: (service.volumes ?? []).map(isolateMount),
    // hermes applies the restart policy itself, because the engine would hide crashes.
    restart: 'no',
    deploy: { resources: service.deploy?.resources },
  };
}

/** The entry point of the hermes image waits for a line on stdin, which never arrives, and ignores SIGTERM. */
function sandbox(service: Service, { image, platform }: IsolationOptions): Service {
  return {
    ...fromKeys(NETWORK_ATTRIBUTES, (attribute) => service[attribute]),
    image,
    platform,
    pull_policy: 'never',
    environment: EMPTY_PROXY_ENV,
    stdin_open: true,
    stop_signal: 'SIGKILL',
    read_only: true,
    tmpfs: ['/run'],
    cap_drop: ['ALL'],
    cap_add: ['NET_ADMIN'],
    security_opt: ['no-new-privileges'],
    sysctls: selectSysctls(service, true),
  };
}

function selectSysctls({ sysctls = {} }: Service, network: boolean): Record<string, string> {
  return Object.fromEntries(
    Object.entries(sysctls).filter(([name]) => name.startsWith('net.') === network),
  );
}

/** Returns the networks of a service's sandbox, on which it has all names of the service. */
function attach(
  { services, networks: declared }: Project,
  name: string,
): Record<string, Attachment> {
  const service = services[name] as Service;
  if (service.network_mode === 'none') return { [`hermes-none-${name}`]: {} };
  const { networks = {} } = service;
  const ownNames = listHostNames(name, omit(service, ['networks']));
  return fromKeys(Object.keys(networks), (network) => {
    const names = [...new Set([...ownNames, ...(networks[network]?.aliases ?? [])])];
    // Docker also resolves `name.network`, but the copy's networks have other names.
    const suffix = declared?.[network]?.name;
    const qualified = suffix === undefined ? [] : names.map((each) => `${each}.${suffix}`);
    return { ...networks[network], aliases: [...names, ...qualified] };
  });
}

export function hasFixedSubnet(project: Project): boolean {
  return Object.keys(project.networks ?? {}).some((name) => listSubnets(project, name).length > 0);
}

/** A fixed subnet conflicts with the running original, so it is kept only if the services name addresses in it. */
function listSubnets(
  { networks, services }: Project,
  name: string,
): { readonly subnet?: string }[] {
  const addresses = JSON.stringify(services).match(/\d+\.\d+\.\d+\.\d+/g) ?? [];
  const config = networks?.[name]?.ipam?.config ?? [];
  return config.filter(({ subnet = '' }) => containsAny(subnet, addresses));
}

function isolateNetwork(
  project: Project,
  name: string,
  { labels, allowOutbound }: IsolationOptions,
): ProjectNetwork {
  const { internal } = project.networks?.[name] ?? {};
  const config = listSubnets(project, name);
  const isClosed = internal === true || !allowOutbound;
  // An internal network can still reach the host, unless its bridge has no address.
  const closed = {
    internal: true,
    driver_opts: { 'com.docker.network.bridge.inhibit_ipv4': 'true' },
  };
  const common = { labels, enable_ipv6: false };
  return { ...common, ...(config.length > 0 && { ipam: { config } }), ...(isClosed && closed) };
}

function containsAny(subnet: string, addresses: readonly string[]): boolean {
  const [base = '', bits] = subnet.split('/');
  if (!isIPv4(base)) return false;
  const range = new BlockList();
  range.addSubnet(base, Number(bits ?? 32));
  return addresses.some((address) => range.check(address));
}

/** Builds each image once, under a temporary tag, so that the user's tags keep pointing to their images. */
function planImages(
  { services }: Project,
  { name, labels }: IsolationOptions,
): Map<string, Service> {
  const tagsByBuild = new Map<string, string>();
  const tagsByImage = new Map<string | undefined, string>();
  const images = new Map<string, Service>();
  for (const [service, { build, image }] of Object.entries(services)) {
    if (build === undefined) continue;
    const key = JSON.stringify(build);
    const isFirst = !tagsByBuild.has(key);
    const tag = tagsByBuild.getOrInsertComputed(key, () => `${name}-image-${tagsByBuild.size + 1}`);
    const ownBuild = isFirst ? { ...omit(build, ['tags', 'cache_to']), labels } : undefined;
    images.set(service, { image: tag, build: ownBuild, pull_policy: 'never' } as Service);
    if (image !== undefined) tagsByImage.set(image, tag);
  }
  for (const [service, { build, image }] of Object.entries(services)) {
    const tag = build === undefined ? tagsByImage.get(image) : undefined;
    if (tag !== undefined) images.set(service, { image: tag, pull_policy: 'never' });
  }
  return images;
}

function omit<T extends object>(object: T, keys: readonly string[]): T {
  return Object.fromEntries(Object.entries(object).filter(([key]) => !keys.includes(key))) as T;
}
