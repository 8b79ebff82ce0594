/** Adds and removes the members of an etcd cluster that hermes has started. */
import type { NodeInfo, NodePlace, Target } from '../../src/cluster/target-api.ts';
import { call, type EtcdMember, keyName, readMetrics } from './client.ts';

/** A member that is cut off, or that has forwarded a request to a former leader, responds only after 7 s. */
const REQUEST_TIMEOUT_MS = 1_000;
const LEADER_TIMEOUT_MS = 500;

export const members: NonNullable<Target['members']> = {
  // A removed member exits, and its id is never valid again.
  returnsEmpty: true,

  /**
   * The node joins as a learner, which etcd promotes only once it has caught up. It may then take another 7 s to accept
   * clients, because a snapshot can hide the response to its first proposal, but it already votes.
   */
  async join(node, signal) {
    const { voter, member } = await findCommittedMember(node, signal);
    const learner = { peerURLs: [getUrl(findPlace(node), 'peer')], isLearner: true };
    const added = member ?? (await send(voter, 'cluster/member/add', learner, signal)).member;
    if (added?.isLearner) await send(voter, 'cluster/member/promote', { ID: added.ID }, signal);
  },

  async leave(node, signal, recipient) {
    const { voter, member } = recipient
      ? { voter: recipient, member: await findMember(node, recipient, signal) }
      : await findCommittedMember(node, signal);
    if (member !== undefined) await send(voter, 'cluster/member/remove', { ID: member.ID }, signal);
  },

  /** An empty node takes its id from the first peer that responds, so none may still list the removed one. */
  async isForgotten(node, signal) {
    const listed = await Promise.all(
      listPeers(node).map((peer) => findMember(node, peer, signal).catch(() => undefined)),
    );
    return listed.every((member) => member === undefined);
  },
};

function listPeers(node: NodeInfo): NodeInfo[] {
  return (node.places ?? [])
    .filter(({ name }) => name !== node.name)
    .map(({ name, outside, ports }) => ({
      ...node,
      name,
      host: outside,
      port: ports['client'] as number,
    }));
}

/** It reads the metrics, because a status request makes a member panic while it is being removed (etcd#21966). */
export async function findLeader(nodes: readonly NodeInfo[]): Promise<string | undefined> {
  const timeout = AbortSignal.timeout(LEADER_TIMEOUT_MS);
  const metrics = await Promise.all(
    nodes.map((node) => readMetrics(node, timeout).catch(() => undefined)),
  );
  return nodes.find((_, i) => metrics[i]?.('etcd_server_is_leader') === 1)?.name;
}

export function getUrl({ host, ports }: NodePlace, port: string): string {
  return `http://${host}:${ports[port]}`;
}

export function findPlace({ name, places = [] }: NodeInfo): NodePlace {
  return places.find((place) => place.name === name) as NodePlace;
}

/** Asks the first other node that has a quorum. Up to etcd 3.4, the list is current only after a linearizable read. */
function findCommittedMember(
  node: NodeInfo,
  signal: AbortSignal,
): Promise<{ voter: NodeInfo; member: EtcdMember | undefined }> {
  const ask = async (voter: NodeInfo) => {
    await send(voter, 'kv/range', { key: keyName(node, 0) }, signal);
    return { voter, member: await findMember(node, voter, signal) };
  };
  return Promise.any(listPeers(node).map(ask));
}

/** A member has no name until it has started, so its address identifies it. */
async function findMember(
  node: NodeInfo,
  voter: NodeInfo,
  signal: AbortSignal,
): Promise<EtcdMember | undefined> {
  const url = getUrl(findPlace(node), 'peer');
  const response = await send(voter, 'cluster/member/list', {}, signal);
  return response.members?.find(({ peerURLs }) => peerURLs.includes(url));
}

function send(node: NodeInfo, method: string, body: object, signal: AbortSignal) {
  const timeout = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  return call(node, method, body, AbortSignal.any([signal, timeout]));
}
