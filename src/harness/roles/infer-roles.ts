/** Infers which members of a deployment replicate each other, which hold the data, and which faults should spare. */
import type { NodeName } from '../../base/operation.ts';
import type { NodeGroups, SpareReason } from '../nemesis/groups.ts';
import { areDeclaredApart, type Evidence, nameStem, splitWords } from './evidence.ts';

type Group = readonly Evidence[];

const PROXY =
  /^(?:\w*proxy|nginx|openresty|envoy|traefik|caddy|pgbouncer|pgpool|pgcat|odyssey|proxysql|maxscale|mysqlrouter|nutcracker|predixy|lb|\w*balancer)$/;
const BYSTANDER =
  /^(?:prometheus|grafana|\w*exporter|alertmanager|pushgateway|loki|promtail|jaeger|zipkin|otel|telegraf|cadvisor|kibana|fluentd|\w*beat|monitor(?:ing)?|pmm|dashboard|\w*admin|adminer|pgweb|\w*insight|commander|kafdrop|akhq|portainer|(?:web)?ui|gui)$/;
const SET_UP =
  /^(?:init\w*|setup|migrat\w+|flyway|liquibase|create\w*|installer|configur\w+|provision\w*)$/;
const CLIENT_TOOL =
  /^(?:mongo(?:sh|import|restore)?|\w+-cli(?:ent)?|psql|mysql(?:sh|admin)?|mariadb|cqlsh|mc|aws|curl|wget|\w+ctl|kafka-topics(?:\.sh)?)$/;
/** A service with one of these words may store data even if no file mentions it. */
const STORAGE = /(?:db|kv|sql|flash)$|^(?:stor|data|volume|shard|pg|postgres|mongo|redis)/;
const COORDINATOR = /^(?:etcd|zookeeper|zk|consul|pd|master)$/;

/** The size of the smallest group that keeps a majority without one member. */
const QUORUM_SIZE = 3;

export function inferRoles(
  members: readonly Evidence[],
  endpoints: readonly NodeName[],
  groups: readonly Group[] = groupMembers(members),
): NodeGroups {
  const isEndpoint = (group: Group): boolean => group.some(({ name }) => endpoints.includes(name));
  const reasons = new Map<Group, SpareReason>();
  for (const group of groups) {
    const reason = recognize(group);
    // Clients may connect through a proxy, but any other service in `--address` is the system under test.
    if (reason === 'proxy' || (reason !== undefined && !isEndpoint(group)))
      reasons.set(group, reason);
  }
  const candidates = groups.filter((group) => !reasons.has(group));
  for (const group of findUnrelated(candidates, groups.filter(isEndpoint)))
    reasons.set(group, 'bystander');
  if (reasons.size === groups.length) reasons.clear();
  const faulted = groups.filter((group) => !reasons.has(group));
  const spared = [...reasons].flatMap(([group, reason]) =>
    group.map(({ name }) => [name, reason] as const),
  );
  return {
    groups: faulted.map(listNames),
    aimed: faulted.flatMap(listNames),
    spared: spared.map(([name]) => name),
    reasons: Object.fromEntries(spared),
    data: findDataGroups(faulted, isEndpoint).flatMap(listNames),
  };
}

function listNames(group: Group): NodeName[] {
  return group.map(({ name }) => name);
}

/** Groups the members that run the same program from the same image, unless their settings declare them apart. */
function groupMembers(members: readonly Evidence[]): Group[] {
  const groups: Evidence[][] = [];
  for (const member of members) {
    const isPeer = (other: Evidence): boolean =>
      other.image === member.image &&
      other.variant === member.variant &&
      CLIENT_TOOL.test(other.program) === CLIENT_TOOL.test(member.program) &&
      !areDeclaredApart(other, member);
    const group = groups.find((each) => each.every(isPeer));
    if (group === undefined) groups.push([member]);
    else group.push(member);
  }
  return groups.flatMap(splitByName);
}

/** A shared script may choose the role by host name. Names are evidence of that only if they form several series. */
function splitByName(group: Group): Group[] {
  const series = [...Map.groupBy(group, ({ name }) => nameStem(name)).values()];
  const isDeclared = group.every(({ memberships }) => memberships.has('replset'));
  return !isDeclared && series.filter(({ length }) => length > 1).length > 1 ? series : [group];
}

function listWords({ name, image, program }: Evidence): string[] {
  const repository = image.replace(/^.*\//, '');
  return [...splitWords(`${name} ${repository} ${program}`), repository.replaceAll('-', '')];
}

function isNamed(group: Group, pattern: RegExp): boolean {
  return group.every((member) => listWords(member).some((word) => pattern.test(word)));
}

function recognize(group: Group): SpareReason | undefined {
  if (isNamed(group, SET_UP) || group.every(({ program }) => CLIENT_TOOL.test(program)))
    return 'set-up';
  if (isNamed(group, BYSTANDER)) return 'bystander';
  return isNamed(group, PROXY) ? 'proxy' : undefined;
}

/**
 * Returns the groups that the endpoints do not depend on and that cannot be part of the store, such as an application.
 * Nothing is concluded if an endpoint is a proxy whose backends are unknown.
 */
function findUnrelated(candidates: readonly Group[], endpoints: readonly Group[]): Group[] {
  if (
    endpoints.some(
      (group) =>
        !candidates.includes(group) && group.every(({ references }) => references.length === 0),
    )
  )
    return [];
  const needed = new Set([
    ...endpoints,
    ...candidates.filter((group) => group.length >= QUORUM_SIZE || group.some(mayStore)),
  ]);
  // The iteration also visits the groups that it adds.
  for (const group of needed)
    for (const other of candidates)
      if (
        group.some(({ image, references }) =>
          other.some(({ name, image: its }) => its === image || references.includes(name)),
        )
      )
        needed.add(other);
  return candidates.filter(
    (group) =>
      !needed.has(group) &&
      group.every(({ markers }) => markers.every((each) => each === 'client')),
  );
}

/** Only the last word says what a service is: `tidb-vision` is no database. */
function mayStore({ name, image }: Evidence): boolean {
  return [nameStem(name) || 'data', image].some((text) =>
    STORAGE.test(splitWords(text).at(-1) ?? ''),
  );
}

/** Returns the groups that presumably store what the clients write. */
function findDataGroups(groups: readonly Group[], isEndpoint: (group: Group) => boolean): Group[] {
  const coordinates = (group: Group): boolean => !isEndpoint(group) && isNamed(group, COORDINATOR);
  const stateful = groups.filter((group) =>
    group.some(({ markers }) => markers.every((each) => each === 'server')),
  );
  const [candidates = []] = [
    stateful.filter((group) => group.some(({ markers }) => markers.includes('server'))),
    stateful.filter((group) => !coordinates(group)),
    stateful,
    groups,
  ].filter(({ length }) => length > 0);
  const size = Math.min(2, Math.max(...candidates.map(({ length }) => length)));
  return candidates.filter(({ length }) => length >= size);
}
