/** Corrects inferred groups with the connections between running members: replicas talk to their peers on a port that both listen on. */
import type { NodeName } from '../../base/operation.ts';
import { areDeclaredApart, type Evidence } from './evidence.ts';

export interface MemberSockets {
  readonly name: NodeName;
  readonly addresses: readonly string[];
  /** The output of `ss -Htna`. */
  readonly table: string;
}

export type PeerLink = readonly [from: NodeName, to: NodeName];

export function findPeerLinks(members: readonly MemberSockets[]): PeerLink[] {
  return members.flatMap(({ name, table }) => {
    const sockets = [
      ...table.matchAll(/^(\S+) +\d+ +\d+ +\S+:(\d+) +(?:\[::ffff:)?([^\s\]]+)\]?:(\d+|\*)/gm),
    ];
    const ports = sockets.flatMap(([, state, port]) => (state === 'LISTEN' ? [port] : []));
    return sockets
      .filter(([, state, , , remotePort]) => state === 'ESTAB' && ports.includes(remotePort))
      .flatMap(([, , , address = '']) =>
        members.filter(({ addresses }) => addresses.includes(address)),
      )
      .flatMap((peer): PeerLink[] => (peer.name === name ? [] : [[name, peer.name]]));
  });
}

/**
 * Splits a group whose members form several clusters, and merges groups whose members are peers. A member without a link
 * may still be starting, so the absence of links changes nothing.
 */
export function regroup(
  groups: readonly (readonly NodeName[])[],
  links: readonly PeerLink[],
  members: readonly Evidence[],
): NodeName[][] {
  let parts = groups.flatMap((group) => {
    const clusters = join(
      group.map((name) => [name]),
      links,
      () => true,
    );
    return clusters.every(({ length }) => length > 1) ? clusters : [[...group]];
  });
  const describe = (names: readonly NodeName[]): Evidence[] =>
    names.flatMap((node) => members.filter(({ name }) => name === node));
  // Unrelated servers share ports such as 8080, so different published images are never peers.
  const mayBePeers = (a: Evidence, b: Evidence): boolean =>
    !areDeclaredApart(a, b) && (a.image === b.image || (a.isBuilt && b.isBuilt));
  parts = join(parts, links, (a, b) =>
    describe(a).every((x) => describe(b).every((y) => mayBePeers(x, y))),
  );
  return parts.map((part) => groups.flat().filter((name) => part.includes(name)));
}

/** Merges the parts that a link connects, where `mayJoin` allows it. */
export function join(
  initial: readonly NodeName[][],
  links: readonly PeerLink[],
  mayJoin: (a: readonly NodeName[], b: readonly NodeName[]) => boolean,
): NodeName[][] {
  let parts = [...initial];
  for (const link of links) {
    const [a, b] = parts.filter((part) => link.some((name) => part.includes(name)));
    if (a === undefined || b === undefined || !mayJoin(a, b)) continue;
    parts = parts.flatMap((part) => (part === b ? [] : [part === a ? [...a, ...b] : part]));
  }
  return parts;
}
