/**
 * Sends `HERMES …` commands to a replica over a dedicated connection. Every connection first verifies the replica's
 * identity, because the address may now belong to a replica of another cluster.
 */
import { utf8Text } from '../../base/encodings.ts';
import type { NetConnectOpts } from 'node:net';
import type { NodeStatus } from '../../base/operation.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { WrongNode } from '../../cluster/wrong-node.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import { closeOnFailure } from '../../cluster/target/open-socket.ts';
import { RespClient } from '../../cluster/target/resp-client.ts';
import { ReplicaError } from '../../cluster/target/refused.ts';

/**
 * Connects to exactly this node of this cluster. Rejects with `WrongNode` if another server responds, and with another
 * error if none does before `signal` aborts.
 */
export async function connectTo(node: NodeInfo, signal: AbortSignal): Promise<RespClient> {
  const client = await RespClient.open(clientAddress(node), signal);
  return closeOnFailure(client, signal, async () => {
    if (signal.aborted) throw new Error('timed out waiting for a response');
    if (node.cluster === undefined) return client;
    const verification = verify(client, node);
    // A unix socket lies inside its cluster's directory, so a different replica can appear there only after a cluster
    // reset. The identity is therefore verified in the background, which lets commands be sent to a paused replica; on
    // a mismatch they get no response.
    if (node.socket === undefined) await verification;
    else verification.catch(() => {});
    return client;
  });
}

function verify(client: RespClient, node: NodeInfo): Promise<unknown> {
  return client.request(['HERMES', 'WHO'], (reply) => {
    const identity = reply.type === 'bulk' ? parseIdentity(utf8Text(reply.value)) : undefined;
    if (identity?.cluster === node.cluster && identity?.name === node.name) return undefined;
    const description =
      identity === undefined
        ? 'a server that is not a hermes replica'
        : describeWrongNode(identity, node);
    return new WrongNode(node.name, description);
  });
}

interface ReportedIdentity {
  readonly cluster: unknown;
  readonly name: unknown;
}

function parseIdentity(text: string): ReportedIdentity | undefined {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === 'object' && parsed !== null ? (parsed as ReportedIdentity) : undefined;
  } catch {
    return undefined;
  }
}

function describeWrongNode({ cluster, name }: ReportedIdentity, node: NodeInfo): string {
  return cluster === node.cluster ? `${String(name)} of the same cluster` : 'another cluster';
}

/** Returns the address at which local clients reach a node. */
function clientAddress(node: NodeInfo): NetConnectOpts {
  return node.socket === undefined ? { host: node.host, port: node.port } : { path: node.socket };
}

/**
 * Sends a command to a replica and returns its reply as text. Rejects with `ReplicaError` on an error reply, and with
 * another error if there is no reply.
 */
export async function sendCommand(
  node: NodeInfo,
  words: readonly string[],
  signal: AbortSignal,
): Promise<string> {
  const client = await connectTo(node, signal);
  const reply = await closeOnFailure(client, signal, () => client.request(words));
  client.close();
  return replyText(reply);
}

/** Sends a command to a replica and parses its reply as JSON. */
export async function queryJson(
  node: NodeInfo,
  words: readonly string[],
  signal: AbortSignal,
): Promise<unknown> {
  return JSON.parse(await sendCommand(node, words, signal));
}

/** Fetches a replica's status. Rejects if the replica does not respond before `signal` aborts. */
export async function fetchStatus(node: NodeInfo, signal: AbortSignal): Promise<NodeStatus> {
  return (await queryJson(node, ['HERMES', 'STATUS'], signal)) as NodeStatus;
}

function replyText(reply: Reply): string {
  if (reply.type === 'bulk') return utf8Text(reply.value);
  if (reply.type === 'simple') return reply.text;
  if (reply.type === 'error') throw new ReplicaError(reply.code, reply.message);
  throw new Error(`Unexpected reply of type ${reply.type}`);
}
