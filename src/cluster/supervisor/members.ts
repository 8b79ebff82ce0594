/** The supervisor's record of a member, and the views of it that targets and commands receive. */
import type { Server } from 'node:net';
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { Address, Command, MemberSpec, Placement, ProcessState, Programs } from '../driver.ts';
import { LOOPBACK } from '../ports.ts';
import { FILES } from '../state/state-directory.ts';
import type { MemberDescription, SupervisorConfig } from './supervisor-config.ts';

export interface Member extends MemberSpec, Placement {
  /** The listeners that reserve the member's ports on this machine, or forward them. */
  readonly servers: readonly Server[];
  /** The addresses of the link proxies through which the member reaches its peers. */
  readonly proxies: Map<NodeName, Address>;
  /** The ids of the faults that currently pause the member. */
  readonly pauses: Set<number>;
  programs?: Programs | undefined;
  /** The command that replaces the programs in a rolling upgrade. */
  upgrade?: Command | undefined;
  state: ProcessState;
  pid?: number | undefined;
  starts: number;
  starting: boolean;
  /** Whether the member's host was lost, so that it can never restart. */
  lost: boolean;
  removed: boolean;
}

export function createMember(
  spec: MemberSpec & Pick<Member, 'servers'>,
  placements: readonly Placement[],
): Member {
  return {
    ...spec,
    ...(placements.find(({ node }) => node === spec.node) as Placement),
    proxies: new Map(),
    pauses: new Set(),
    state: 'down',
    starts: 0,
    starting: false,
    lost: false,
    removed: false,
  };
}

/** Clients reach every member through loopback, wherever it runs, so that no other machine can connect. */
export function toNodeInfos(
  all: readonly Member[],
  { name: run, dir, ports: names, layout, password }: SupervisorConfig,
  cluster: string | undefined,
  clusterState: NodeInfo['clusterState'],
): NodeInfo[] {
  const fixedPorts = new Map(layout?.processes?.ports);
  const members = all.map((member) => {
    const port = fixedPorts.get(member.node);
    return port ? { ...member, ports: [port] } : member;
  });
  const endpoints = layout?.endpoints.map(({ name, ...address }) => ({
    name,
    host: LOOPBACK,
    port: members.find(({ node }) => node === name)?.ports[0] ?? 0,
    ...(layout.processes === undefined && {
      service: {
        ...address,
        gateway: FILES.gateway(dir),
        ...(layout.kubernetes?.existing && { existing: true as const }),
      },
    }),
  }));
  const places = members
    .filter(
      ({ node }) => fixedPorts.has(node) || (endpoints?.some(({ name }) => name === node) ?? true),
    )
    .map(({ node, host, ports }) => ({
      name: node,
      host,
      outside: LOOPBACK,
      ports: Object.fromEntries(ports.map((port, i) => [names?.[i - 1] ?? 'client', port])),
    }));
  return members.map(({ node, host, ports: [port = 0], peerPort, socket, dataDir, proxies }) => ({
    name: node,
    run,
    clusterState,
    host: LOOPBACK,
    port,
    listen: { host, port, peerPort },
    dataDir,
    ...given({ cluster, password, socket, endpoints, places: (names ?? endpoints) && places }),
    peers: members
      .filter((peer) => peer.node !== node)
      .map((peer) => ({
        name: peer.node,
        host: peer.host,
        port: peer.peerPort,
        ...proxies.get(peer.node),
      })),
    ...endpoints?.find(({ name }) => name === node),
  }));
}

export function describeMembers(
  members: readonly Member[],
  infos: readonly NodeInfo[],
): MemberDescription[] {
  return members.map(({ state, pid = null, starts, addresses, machine, lost }, i) => ({
    ...(infos[i] as NodeInfo),
    state,
    pid,
    starts,
    addresses,
    ...given({ machine, lost: lost || undefined }),
  }));
}
