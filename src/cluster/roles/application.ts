/** Tells an application's own services from its dependencies, for a test whose subject is the application. */
import type { NodeName } from '../../base/operation.ts';
import type { NodeGroups } from '../../nemesis/groups.ts';
import { type Evidence, nameStem, splitWords } from './evidence.ts';
import { recognize } from './infer-roles.ts';

/** A service that runs one of these is a dependency, even if the project builds its image. */
const SERVER =
  /^(?:\w*(?:db|sql|mq)|mysqld|pg|postgres|postgis|patroni|galera|redis|valkey|dragonfly|sentinel|memcached|mongo[ds]?|etcd|zookeeper|consul|vault|kafka|redpanda|nats|rabbit|pulsar|minio|cassandra|scylla|cockroach|clickhouse|elasticsearch|opensearch|temporal|database|cache|broker)$/;
const RUNTIME = /^(?:node|bun|deno|npm|npx|yarn|pnpm|tsx|python[\d.]*|ruby|bundle|php|dotnet)$/;
const OWN_ROLE =
  /^(?:api|app|web|backend|service|worker|consumer|producer|processor|scheduler|dispatcher|relay|runner|job|cron|celery|sidekiq)s?$/;

/**
 * Returns the roles with the application's services in groups of their own. It consists of the endpoints, and of the
 * services that share their image, are built by the project or are named like a worker. A service that the store's
 * inference spared only because no endpoint refers to it takes part, since that is true of most workers.
 */
export function withApplication(
  roles: NodeGroups,
  members: readonly Evidence[],
  endpoints: readonly NodeName[],
): NodeGroups {
  const candidates = members.filter(
    (member) => !roles.spared.includes(member.name) || recognize([member]) === undefined,
  );
  const entries = members.filter(({ name }) => endpoints.includes(name));
  const fronts = members.filter(
    (member) =>
      !isServer(member) &&
      entries.some(
        (entry) =>
          entry === member ||
          (!candidates.includes(entry) && entry.references.includes(member.name)),
      ),
  );
  const own = candidates.filter(
    (member) =>
      !isServer(member) &&
      (member.isBuilt ||
        fronts.some(({ image }) => image === member.image) ||
        splitWords(member.name).some((word) => OWN_ROLE.test(word))),
  );
  const application = own.map(({ name }) => name);
  const names = candidates.map(({ name }) => name);
  const recovered = Map.groupBy(
    roles.spared.filter((name) => names.includes(name)),
    nameStem,
  );
  // Services that differ only in their script look like replicas of one server.
  const groups = [...roles.groups, ...recovered.values()].flatMap((group) => [
    ...Map.groupBy(group, (name) =>
      application.includes(name) ? `own ${nameStem(name)}` : '',
    ).values(),
  ]);
  const spared = roles.spared.filter((name) => !names.includes(name));
  const stores = candidates.filter(
    (member) => isServer(member) && member.markers.every((each) => each === 'server'),
  );
  return {
    ...roles,
    groups,
    aimed: groups.flat(),
    spared,
    data: stores.map(({ name }) => name),
    application,
  };
}

/** Only the last word of a name says what a service is: `redis-worker` is no Redis. */
export function isServer({
  name,
  image,
  program,
}: Pick<Evidence, 'name' | 'image' | 'program'>): boolean {
  if (RUNTIME.test(program)) return false;
  const [byName, byImage] = [nameStem(name), image].map((text) => splitWords(text).at(-1) ?? '');
  if (OWN_ROLE.test(byName ?? '')) return false;
  return [byName, byImage, ...splitWords(program)].some((word) => SERVER.test(word ?? ''));
}
