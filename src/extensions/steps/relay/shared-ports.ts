/**
 * Decides whether all instances must get the same port for a dependency. They must if a client could hash the address to choose
 * a shard, or put it into a link. Sharing is slow, because only the kernel's table of sockets then shows whose a connection is,
 * and reading that takes 10 ms or more. It is pure.
 */
import { type Endpoint, formatEndpoint, type Mention, type Variables } from './addresses.ts';

/** A URL's scheme, or else a variable's name, shows the kind of a database. Any other address is shared. */
const KINDS = [
  /redis|valkey/i,
  /mongo/i,
  /amqp|rabbit/i,
  /^pg|postg|mysql|maria|^(?:db|database)_/i,
];

/** Returns whether an endpoint is a process's only database of its kind, so that the process needs no shared port for it. */
export function isOnlyDatabase(
  endpoint: Endpoint,
  mentions: readonly Mention[],
  env: Variables,
): boolean {
  const isOwn = (each: Mention): boolean => nameServer(each.endpoint) === nameServer(endpoint);
  const findKind = ({ variable }: Mention): RegExp | undefined => {
    const [, scheme = variable] = /^([\w+:]+):\/\//.exec(env[variable] ?? '') ?? [];
    return KINDS.find((each) => each.test(scheme));
  };
  const own = mentions.filter(isOwn);
  const kinds = own.flatMap((each) => findKind(each) ?? []);
  // A Unix socket in another variable is another way to reach a server, and no further shard.
  const isAlike = (other: Mention): boolean =>
    ('port' in other.endpoint && kinds.some((kind) => kind === findKind(other))) ||
    own.some(({ variable }) => variable === other.variable);
  // The other members of a list may be on other machines, and then have no mention.
  const mustBeShared = own.some(({ variable }) => /^http|,/i.test(env[variable] ?? ''));
  return (
    kinds.length > 0 && !mustBeShared && !mentions.some((each) => !isOwn(each) && isAlike(each))
  );
}

/** One server may be named both `localhost` and `127.0.0.1`. */
function nameServer(endpoint: Endpoint): string {
  return 'port' in endpoint ? String(endpoint.port) : formatEndpoint(endpoint);
}
