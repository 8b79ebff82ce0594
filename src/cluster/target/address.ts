/** Parses `--address`, which is a list of `host:port` pairs or of URLs. */
import { splitAddresses } from '../../base/secret-rules.ts';
import { MASK, redactAddresses } from '../../base/secrets.ts';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';

export interface Scheme {
  /** The name of the client's module in `targets/url`. */
  readonly client: string;
  readonly port: number;
  readonly tls?: true;
  /** The environment variables that the system's own tools read the user and the password from. */
  readonly userVariable?: string;
  readonly passwordVariable?: string;
}

const POSTGRES = {
  client: 'postgres',
  port: 5432,
  userVariable: 'PGUSER',
  passwordVariable: 'PGPASSWORD',
};
const MYSQL = { client: 'mysql', port: 3306, passwordVariable: 'MYSQL_PWD' };
const REDIS = { client: 'redis', port: 6379, passwordVariable: 'REDISCLI_AUTH' };
const ETCD = {
  client: 'etcd',
  port: 2379,
  userVariable: 'ETCDCTL_USER',
  passwordVariable: 'ETCDCTL_PASSWORD',
};
const NATS = {
  client: 'nats',
  port: 4222,
  userVariable: 'NATS_USER',
  passwordVariable: 'NATS_PASSWORD',
};

const SCHEMES: ReadonlyMap<string, Scheme> = new Map<string, Scheme>([
  ['postgres', POSTGRES],
  ['postgresql', POSTGRES],
  ['mysql', MYSQL],
  ['mariadb', MYSQL],
  ['mongodb', { client: 'mongodb', port: 27_017 }],
  ['redis', REDIS],
  ['rediss', { ...REDIS, tls: true }],
  ['etcd', ETCD],
  ['etcds', { ...ETCD, tls: true }],
  ['nats', NATS],
  ['tls', { ...NATS, tls: true }],
  ['http', { client: 'http', port: 80 }],
  ['https', { client: 'http', port: 443, tls: true }],
  ['s3', { client: 's3', port: 80 }],
  ['s3s', { client: 's3', port: 443, tls: true }],
  ['amqp', { client: 'amqp', port: 5672 }],
  ['amqps', { client: 'amqp', port: 5671, tls: true }],
]);

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** The parts of a URL that all addresses of a list share. */
export interface AddressUrl {
  readonly scheme: Scheme;
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly path: string;
  readonly parameters: Readonly<Record<string, string>>;
}

export interface AddressList {
  readonly hosts: readonly HostPort[];
  /** The URL, unless the addresses are plain `host:port` pairs. */
  readonly url: AddressUrl | undefined;
}

/** `URL` cannot parse these addresses, because they may have several hosts and the hosts may be patterns. */
const URL_PARTS =
  /^([a-z][\w+.-]*):\/\/(?:([^:/]*)(?::(.*))?@)?([^/?@]*)(?:\/([^?]*))?(?:\?(.*))?$/is;
const HOST_PORT = /^(?:\[([^\s[\]]+)\]|([^\s[\]]+?))(?::(\d+))?$/;
const PAIR_HINT =
  'Give the client host and port of each node (10.0.0.1:2379,10.0.0.2:2379), or a URL (postgres://app@db1,db2/shop).';

export function findDefaultPort(scheme: string): number | undefined {
  return SCHEMES.get(scheme.toLowerCase())?.port;
}

export function isUrl(address: string | undefined): address is string {
  return address?.includes('://') === true;
}

/** Throws a `UserError` for an invalid address. No message contains a password. */
export function parseAddressList(text: string): AddressList {
  if (!text.includes('://')) return { hosts: parsePairs(text), url: undefined };
  const [first, ...others] = joinHostLists(splitAddresses(text)).map(parseUrl) as [
    AddressList,
    ...AddressList[],
  ];
  if (others.some(({ url }) => JSON.stringify(url) !== JSON.stringify(first.url)))
    throw new UserError(
      `Invalid --address "${redactAddresses(text)}": the URLs differ in more than the host and port.`,
      'Give every URL the same scheme, user, password, path and parameters.',
    );
  return { url: first.url, hosts: [first, ...others].flatMap(({ hosts }) => hosts) };
}

/** Parses `host:port` pairs. The host may be any text, because a user's target may expect a URL there. */
export function parsePairs(text: string): HostPort[] {
  const shown = redactAddresses(text).split(',');
  return text.split(',').map((pair, i) => parseHost(pair, undefined, shown[i] ?? MASK));
}

/** Rejoins the hosts of a URL such as `postgres://db1:5432,db2:5432/shop`. */
function joinHostLists(parts: readonly string[]): string[] {
  const urls: string[] = [];
  for (const part of parts)
    urls.push(part.includes('://') || urls.length === 0 ? part : `${urls.pop()},${part}`);
  return urls;
}

function parseUrl(text: string): AddressList {
  const shown = redactAddresses(text).trim();
  const [, name, user, password, hosts = '', path = '', query] = URL_PARTS.exec(text.trim()) ?? [];
  if (name === undefined)
    throw new UserError(`Invalid --address "${shown}": expected a URL.`, PAIR_HINT);
  const scheme = SCHEMES.get(name.toLowerCase());
  if (scheme === undefined) {
    const names = [...SCHEMES.keys()];
    throw new UserError(
      `Invalid --address "${shown}": hermes has no client for ${name}://.`,
      `${didYouMean(name, names)}Choose ${names.join(', ')}, or give host:port with --client or --target.`,
    );
  }
  const { password: passwordParameter, ...parameters } = Object.fromEntries(
    new URLSearchParams(query),
  );
  return {
    hosts: hosts.split(',').map((host) => parseHost(host, scheme.port, shown)),
    url: {
      scheme,
      user: user ? decode(user) : undefined,
      password: password === undefined ? passwordParameter : decode(password),
      path: decode(path),
      parameters,
    },
  };
}

function parseHost(text: string, defaultPort: number | undefined, shown: string): HostPort {
  const [, ipv6, name, digits] = HOST_PORT.exec(text.trim()) ?? [];
  const host = ipv6 ?? name;
  const port = digits === undefined ? defaultPort : Number(digits);
  const hasBadPort = defaultPort !== undefined && name?.includes(':') === true;
  if (host === undefined || port === undefined || port < 1 || port > 65_535 || hasBadPort)
    throw new UserError(`Invalid --address "${shown.trim()}": expected host:port.`, PAIR_HINT);
  return { host, port };
}

/** Decodes percent-encoding. A `%` that starts no escape is kept, because people paste passwords unencoded. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
