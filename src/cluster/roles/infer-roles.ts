/** Infers which members of a deployment replicate each other, which hold the data, and which faults should spare. */
import type { NodeName } from '../../base/operation.ts';
import type { NodeGroups, SpareReason } from '../../nemesis/groups.ts';
import {
  areDeclaredApart,
  type Evidence,
  nameStem,
  runSameProgram,
  splitWords,
} from './evidence.ts';
import { join } from './peers.ts';

type Group = readonly Evidence[];

const PROXY =
  /^(?:\w*proxy|nginx|openresty|envoy|traefik|caddy|pgbouncer|pgpool|pgcat|odyssey|proxysql|maxscale|mysqlrouter|nutcracker|predixy|lb|\w*balancer)$/;
const BYSTANDER =
  /^(?:prometheus|grafana|\w*exporter|alertmanager|pushgateway|loki|promtail|jaeger|zipkin|otel|telegraf|cadvisor|kibana|fluentd|\w*beat|monitor(?:ing)?|pmm|dashboard|\w*admin|adminer|pgweb|\w*insight|commander|kafdrop|akhq|portainer|(?:web)?ui|gui)$/;
const SET_UP =
  /^(?:init\w*|setup|migrat\w+|flyway|liquibase|create\w*|installer|configur\w+|provision\w*|shell|mysqlsh|mongosh|cli)$/;
const CLIENT_TOOL =
  /^(?:mongo(?:sh|import|restore)?|\w+-cli(?:ent)?|psql|mysql(?:sh|admin)?|mariadb|cqlsh|mc|aws|curl|wget|\w+ctl|kafka-topics(?:\.sh)?)$/;
/** A service with one of these words may store data even if no file mentions it. */
const STORAGE =
  /(?:db|kv|sql|flash)$|^(?:stor(?:es?$|age)|data|volume|shard|pg|postgres|mongo|redis)/;
/** These words mark a container that assists the server in its pod. */
const HELPER = /^(?:sidecar|metrics|\w*reloader|backup|sleep|tail|sentinel)$/;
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
  const entries = groups.filter(isEndpoint);
  for (const group of findUnrelated(candidates, entries)) reasons.set(group, 'bystander');
  const applications = findApplications(candidates, entries);
  for (const group of applications)
    if (group.every(({ isStateless }) => isStateless)) reasons.set(group, 'bystander');
  if (reasons.size === groups.length) reasons.clear();
  const faulted = groups.filter((group) => !reasons.has(group));
  const stores = faulted.filter((group) => !applications.includes(group));
  const spared = [...reasons].flatMap(([group, reason]) =>
    group.map(({ name }) => [name, reason] as const),
  );
  return {
    groups: faulted.map(listNames),
    aimed: faulted.flatMap(listNames),
    spared: spared.map(([name]) => name),
    reasons: Object.fromEntries(spared),
    data: findDataGroups(stores, isEndpoint).flatMap(listNames),
  };
}

/** Merges the workloads that replicate each other. A primary often has one of its own, because its settings differ. */
export function joinWorkloads(workloads: readonly Group[]): Group[] {
  const members = workloads.flat();
  const singles = workloads.filter(({ length }) => length === 1).flat();
  const replicates = (a: Evidence, b: Evidence): boolean =>
    runSameProgram(a, b) &&
    !areDeclaredApart(a, b) &&
    recognize([a]) === recognize([b]) &&
    (nameStem(a.name) === nameStem(b.name) ||
      (a.image === b.image && b.references.includes(a.name)));
  const links = singles.flatMap((a) =>
    members.filter((b) => replicates(a, b)).map((b) => [a.name, b.name] as const),
  );
  return join(workloads.map(listNames), links, () => true).map((names) =>
    members.filter(({ name }) => names.includes(name)),
  );
}

/** Returns whether a container presumably only accompanies a server. */
export function isAuxiliary(container: Evidence): boolean {
  return recognize([container]) !== undefined || isNamed([container], HELPER);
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
      runSameProgram(other, member) &&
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

export function recognize(group: Group): SpareReason | undefined {
  if (isNamed(group, SET_UP) || group.every(({ program }) => CLIENT_TOOL.test(program)))
    return 'set-up';
  if (isNamed(group, BYSTANDER)) return 'bystander';
  return isNamed(group, PROXY) ? 'proxy' : undefined;
}

/** Returns the groups that the endpoints do not depend on and that cannot be part of the store, such as an application. */
function findUnrelated(candidates: readonly Group[], endpoints: readonly Group[]): Group[] {
  const needed = findNeeded(candidates, endpoints, ({ length }) => length >= QUORUM_SIZE);
  return candidates.filter((group) => !needed.has(group) && !hasDeclaredRole(group));
}

function hasDeclaredRole(group: Group): boolean {
  return group.some(({ markers }) => markers.some((each) => each !== 'client'));
}

/** Returns the groups that only their size would make part of the store, provided that the store is evidently elsewhere. */
function findApplications(candidates: readonly Group[], endpoints: readonly Group[]): Group[] {
  const coordinators = candidates.filter((group) => isNamed(group, COORDINATOR));
  const names = coordinators.flatMap(listNames);
  const needed = findNeeded(candidates, endpoints, (group) =>
    group.some(({ references }) => references.some((name) => names.includes(name))),
  );
  const others = candidates.filter((group) => !coordinators.includes(group));
  const hasStore = others.some(
    (group) => needed.has(group) && (group.length > 1 || group.some(mayStore)),
  );
  return hasStore ? others.filter((group) => !needed.has(group) && !hasDeclaredRole(group)) : [];
}

/**
 * Returns the endpoints, the groups that may store data or that `isIncluded` accepts, and all that those depend on. That
 * is every group if an endpoint is a proxy whose backends are unknown.
 */
function findNeeded(
  candidates: readonly Group[],
  endpoints: readonly Group[],
  isIncluded: (group: Group) => boolean,
): Set<Group> {
  const hasUnknownBackends = endpoints.some(
    (group) =>
      !candidates.includes(group) && group.every(({ references }) => references.length === 0),
  );
  const needed = new Set([
    ...endpoints,
    ...candidates.filter(
      (group) => hasUnknownBackends || isIncluded(group) || group.some(mayStore),
    ),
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
  return needed;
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
