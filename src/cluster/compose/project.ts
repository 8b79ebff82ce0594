import { fromKeys } from '../../base/from-keys.ts';

/**
 * The parts of a Compose project that hermes reads, in the normalized form that `docker compose config` prints. In
 * every string, `$$` stands for `$`. A project contains passwords, so it is never written to disk.
 */
export interface Project {
  readonly name: string;
  readonly services: Readonly<Record<string, Service>>;
  readonly 'x-hermes'?: unknown;
  readonly networks?: Readonly<Record<string, ProjectNetwork | null>>;
  readonly volumes?: Readonly<Record<string, Resource | null>>;
  readonly secrets?: Readonly<Record<string, Resource>>;
  readonly configs?: Readonly<Record<string, Resource>>;
}

export interface Service {
  readonly [attribute: string]: unknown;
  readonly image?: string;
  readonly build?: Readonly<Record<string, unknown>>;
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string | null>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly cap_add?: readonly string[];
  readonly container_name?: string;
  readonly hostname?: string;
  readonly network_mode?: string;
  readonly networks?: Readonly<Record<string, Attachment | null>>;
  readonly links?: readonly string[];
  readonly ports?: readonly { readonly target: number; readonly published?: string }[];
  readonly sysctls?: Readonly<Record<string, string>>;
  readonly volumes?: readonly Mount[];
  readonly volumes_from?: readonly string[];
  readonly depends_on?: Readonly<
    Record<string, { readonly condition: string; readonly required?: boolean }>
  >;
  readonly restart?: string;
  readonly scale?: number;
  readonly deploy?: {
    readonly replicas?: number;
    readonly resources?: unknown;
    readonly restart_policy?: { readonly condition?: string };
  };
}

/** A service's settings on one network. */
export interface Attachment {
  readonly aliases?: readonly string[];
  readonly ipv4_address?: string;
  readonly ipv6_address?: string;
}

export interface Mount {
  readonly type: string;
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
}

export interface ProjectNetwork {
  readonly name?: string;
  readonly enable_ipv6?: boolean;
  readonly internal?: boolean;
  readonly ipam?: { readonly config?: readonly { readonly subnet?: string }[] };
}

/** A volume, secret or config. */
export interface Resource {
  readonly name?: string;
  readonly external?: boolean;
  readonly file?: string;
  readonly driver?: string;
  readonly driver_opts?: unknown;
}

/** Returns the service whose network stack a service uses, which is itself unless it has `network_mode: service:`. */
export function findNetworkOwner({ services }: Project, name: string): string {
  let owner = name;
  // Compose rejects cycles.
  while (services[owner]?.network_mode?.startsWith('service:') === true)
    owner = services[owner]?.network_mode?.slice('service:'.length) as string;
  return owner;
}

export function listBindMounts({ services }: Project): Mount[] {
  return Object.values(services).flatMap(({ volumes = [] }) =>
    volumes.filter(({ type }) => type === 'bind'),
  );
}

/** Returns the path of a bind mount on the engine's host. */
export function hostPath({ source = '' }: Mount): string {
  return source.replaceAll('$$', '$').replace(/(?<=.)\/+$/, '');
}

/** Returns whether `path` is `directory` or lies below it. */
export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(directory === '/' ? directory : `${directory}/`);
}

/**
 * Turns a service with several replicas into the services `name-1`, `name-2` and so on, so that faults can tell them
 * apart. Each still has the original name as an alias.
 */
export function expandReplicas(project: Project): Project {
  const replicaNames = (name: string): string[] => {
    const service = project.services[name];
    // An optional dependency may name a service whose profile is not active.
    const count = service === undefined ? 0 : (service.scale ?? service.deploy?.replicas ?? 1);
    return count === 1 ? [name] : Array.from({ length: count }, (_, i) => `${name}-${i + 1}`);
  };
  // As in Compose, a service shares the volumes or a namespace of the first replica.
  const toFirstReplica = (reference: string): string =>
    reference.replace(
      /^(service:)?([^:]+)/,
      (_, prefix = '', name: string) => `${prefix}${replicaNames(name)[0] ?? name}`,
    );
  const entries = Object.entries(project.services).flatMap(([name, service]) =>
    replicaNames(name).map((replica, i): [string, Service] => {
      const aliases = [name, `${project.name}-${name}-${i + 1}`, ...linkAliases(project, name)];
      const dependencies = Object.entries(service.depends_on ?? {}).flatMap(([other, condition]) =>
        replicaNames(other).map((each) => [each, condition] as const),
      );
      const networks = Object.entries(service.networks ?? { default: null }).map(
        ([network, attachment]): [string, Attachment] => [
          network,
          { ...attachment, aliases: [...(attachment?.aliases ?? []), ...aliases] },
        ],
      );
      const shared = ['network_mode', 'pid', 'ipc'].filter((key) =>
        String(service[key]).startsWith('service:'),
      );
      return [
        replica,
        {
          ...service,
          ...fromKeys(shared, (key) => toFirstReplica(String(service[key]))),
          ...(service.volumes_from && { volumes_from: service.volumes_from.map(toFirstReplica) }),
          depends_on: Object.fromEntries(dependencies),
          networks: Object.fromEntries(networks),
        },
      ];
    }),
  );
  return { ...project, services: Object.fromEntries(entries) };
}

/** Returns the aliases under which other services link to a service, as in `links: [db:database]`. */
function linkAliases({ services }: Project, name: string): string[] {
  return Object.values(services)
    .flatMap(({ links = [] }) => links.map((link) => link.split(':')))
    .flatMap(([linked, alias]) => (linked === name && alias !== undefined ? [alias] : []));
}

/** Returns every host name by which other services can reach a service of an expanded project. */
export function listHostNames(name: string, service: Service): string[] {
  const aliases = Object.values(service.networks ?? {}).flatMap((each) => each?.aliases ?? []);
  const names = [name, service.container_name, service.hostname, ...aliases];
  return [...new Set(names.filter((each) => each !== undefined))];
}
