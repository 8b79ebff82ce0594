/** Implements `hermes cluster join|leave|replace`. */
import { duration, plural } from '../../base/figures.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo, Target } from '../../harness/target.ts';
import type { HolderClient } from '../../harness/cluster/supervisor/holder-client.ts';
import type { Description } from '../../harness/cluster/supervisor/holder-config.ts';
import { relieve } from '../../harness/cluster/supervisor/faults.ts';
import { nameFlag } from './status-text.ts';
import { acceptorsText, latest, majorityOf, transferText, viewOf, viewText } from './view-text.ts';
import {
  type ChangeableTarget,
  changeableTarget,
  nodeOf,
  statusOf,
  withHolder,
} from '../../harness/cluster/supervisor/with-holder.ts';

const LOOK_MS = 100;
/** How long to wait for a node that makes no progress. */
const STUCK_MS = 15_000;

/** Lets a caller follow the progress of a membership change and cancel it. */
export interface Watch {
  /** Reports the current step. `detail` is for display only and may change often. */
  readonly onPhase: (phase: string, detail?: string) => void;
  /** Reports what would be left unfinished if the change were cancelled now, and how to continue. */
  readonly onState: (text: string) => void;
  readonly signal: AbortSignal;
}

export interface Changed {
  readonly node: NodeName;
  readonly epoch: number;
  readonly members: readonly NodeName[];
  readonly ms: number;
  readonly lines: readonly string[];
}

/** Adds a new node to the cluster or, if `name` is given, rejoins that node. */
export async function joinNode(
  cluster: string,
  name: NodeName | undefined,
  watch: Watch,
): Promise<Changed & { readonly address: string; readonly keys: number }> {
  return withHolder(cluster, async (holder, description) => {
    const began = performance.now();
    const { founders } = description;
    watch.onPhase('starting the node');
    const target = await changeableTarget(description.target);
    const node =
      name === undefined
        ? await holder.call('add', {})
        : await known(holder, description, target, name);
    watch.onState(goesOn(node.name, cluster));
    const status = await untilMember(target, node, cluster, watch);
    const ms = Math.round(performance.now() - began);
    const keys = status.keys['all'] ?? 0;
    const address = `${node.host}:${node.port}`;
    const lines = [
      `✔ ${node.name} has joined: ${viewText(viewOf(status))}   ${plural(keys, 'key')}   ${address}   ${duration(ms)}`,
    ];
    if (status.acceptors !== undefined && !founders.includes(node.name))
      lines.push(
        `  it stores all data but does not vote on views; the voters are still ${founders.join(' ')}`,
      );
    return { ...changed(node.name, status, ms, lines), address, keys };
  });
}

/** Returns the named node, after starting it if it is down. */
async function known(
  holder: HolderClient,
  { nodes }: Description,
  target: Target,
  name: NodeName,
): Promise<NodeInfo> {
  const node = nodes.find((each) => each.name === name);
  if (node === undefined) {
    throw new UserError(
      `unknown node ${name}.`,
      `Nodes: ${nodes.map((each) => each.name).join(', ')}. Omit --node to add a new one.`,
    );
  }
  if (node.state === 'paused')
    throw new UserError(`${name} is paused.`, `Resume it with: hermes cluster resume ${name}`);
  if (node.state === 'down') await startAgain(holder, name);
  else if ((await statusOf(target, node))?.state === 'serving')
    throw new UserError(
      `${name} is already a member.`,
      'List the members with: hermes cluster status',
    );
  return node;
}

/** Restarts a node that is down, whether it was killed or exited on its own. */
export async function startAgain(holder: HolderClient, name: NodeName): Promise<void> {
  const ended = await relieve(holder, 'kill', name);
  const failed = ended.find(({ error }) => error !== undefined);
  if (failed?.error !== undefined) throw new UserError(`${failed.error}.`);
  if (ended.length === 0) await holder.call('restart', { node: name });
}

/** Resolves when the node is serving as a member. Throws a `UserError` with the reason if the join stalls. */
async function untilMember(
  target: ChangeableTarget,
  node: NodeInfo,
  cluster: string,
  { onPhase, signal }: Watch,
): Promise<NodeStatus> {
  const stop = new AbortController();
  const either = AbortSignal.any([signal, stop.signal]);
  let reason = 'no response';
  let joined = false;
  const asking = (async () => {
    while (!either.aborted && !joined) {
      await target.members.join(node, either).then(
        () => (joined = true),
        (error: Error) => (reason = either.aborted ? reason : error.message),
      );
    }
  })();
  let mark = '';
  let movedMs = performance.now();
  for (;;) {
    const status = await statusOf(target, node);
    if (joined && status !== undefined) return status;
    const now = markOf(status);
    if (now !== mark) movedMs = performance.now();
    mark = now;
    onPhase(phaseOf(status), status === undefined ? '' : transferText(status));
    const lost = status?.state === 'lost';
    if (signal.aborted || lost || performance.now() - movedMs > STUCK_MS) {
      stop.abort();
      await asking;
      if (signal.aborted) throw signal.reason;
      throw notJoined(node.name, cluster, reason, lost);
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/** Returns a string that changes whenever the node makes progress. */
function markOf(status: NodeStatus | undefined): string {
  return status === undefined
    ? ''
    : `${status.state} ${status.epoch} ${status.incarnation} ${status.transfer?.keys}`;
}

function phaseOf(status: NodeStatus | undefined): string {
  switch (status?.state) {
    case undefined:
      return 'waiting for the node to respond';
    case 'joining':
      return 'copying the data';
    case 'no-lease':
      return 'waiting for its lease';
    case 'serving':
      return 'serving';
    default:
      return 'waiting for a view that includes the node';
  }
}

function notJoined(name: NodeName, cluster: string, reason: string, lost: boolean): UserError {
  const flag = nameFlag(cluster);
  return lost
    ? new UserError(
        `${name} cannot join: no node has the data any longer (LOST).`,
        `Restart with an empty store: hermes cluster reset${flag}`,
      )
    : new UserError(`${name} has not joined: ${reason}.`, goesOn(name, cluster));
}

function goesOn(name: NodeName, cluster: string): string {
  const flag = nameFlag(cluster);
  return `${name} is running and still trying to join. To check: hermes cluster status${flag}. To cancel: hermes cluster leave ${name}${flag}`;
}

/** Removes a member gracefully and stops its process. An acceptor's process is stopped only if `stop` is set. */
export async function leaveNode(
  cluster: string,
  name: NodeName,
  stop: boolean,
  { onPhase, onState, signal }: Watch,
): Promise<Changed & { readonly stopped: boolean }> {
  return withHolder(cluster, async (holder, description) => {
    const began = performance.now();
    const node = nodeOf(description, name);
    const target = await changeableTarget(description.target);
    if (node.state !== 'running') {
      throw new UserError(
        `${name} is ${node.state}, so it cannot leave gracefully.`,
        node.state === 'paused'
          ? `Resume it with: hermes cluster resume ${name}${nameFlag(cluster)}`
          : `The other nodes remove it from the view automatically. To replace it: hermes cluster replace ${name}${nameFlag(cluster)}`,
      );
    }
    onPhase('waiting for a view without the node');
    onState(
      `${name} is still leaving. To check: hermes cluster status${nameFlag(cluster)}. To cancel: hermes cluster join --node ${name}${nameFlag(cluster)}`,
    );
    const late = AbortSignal.any([signal, AbortSignal.timeout(STUCK_MS)]);
    await target.members.leave(node, late).catch((error: Error) => {
      if (signal.aborted) throw signal.reason;
      throw new UserError(
        `${name} has not left: ${error.message}.`,
        `Check the cluster with: hermes cluster status${nameFlag(cluster)}`,
      );
    });
    const votes = description.founders.includes(name);
    const stopped = stop || !votes;
    if (stopped) await holder.call('retire', { node: name });
    const others = description.nodes.filter((each) => each.name !== name);
    const status = latest(await Promise.all(others.map((each) => statusOf(target, each))));
    const ms = Math.round(performance.now() - began);
    const back = `hermes cluster join --node ${name}${nameFlag(cluster)}`;
    const lines = [
      `✔ ${name} has left${status === undefined ? '' : `: ${viewText(viewOf(status))}`}   ${duration(ms)}`,
      stopped
        ? `  its process has stopped; to rejoin: ${back}`
        : `  its process keeps running because it votes on views (use --stop to stop it); to rejoin: ${back}`,
    ];
    return { ...changed(name, status, ms, lines), stopped };
  });
}

/**
 * Replaces a node with a new one. If the old node is still running, it leaves gracefully after the new one has joined.
 * Its process and data are then removed.
 */
export async function replaceNode(
  cluster: string,
  name: NodeName,
  watch: Watch,
): Promise<Changed & { readonly replaced: NodeName; readonly acceptors: readonly NodeName[] }> {
  return withHolder(cluster, async (holder, description) => {
    const began = performance.now();
    const { founders, nodes } = description;
    const old = nodeOf(description, name);
    const target = await changeableTarget(description.target);
    const gone = founders.filter((each) => !nodes.some((node) => node.name === each));
    refuseLastMajority(name, founders, gone, cluster);
    watch.onPhase('starting a new node');
    const node = await holder.call('add', {});
    watch.onState(`${goesOn(node.name, cluster)}. ${name} is unchanged`);
    await untilMember(target, node, cluster, watch);
    watch.onPhase(`waiting for a view without ${name}`);
    const late = AbortSignal.any([watch.signal, AbortSignal.timeout(STUCK_MS)]);
    if (old.state === 'running') await target.members.leave(old, late).catch(() => {});
    await holder.call('remove', { node: name });
    const status = await untilWithout(() => statusOf(target, node), old, late);
    const ms = Math.round(performance.now() - began);
    const lines = [
      `✔ ${node.name} has replaced ${name}${status === undefined ? '' : `: ${viewText(viewOf(status))}`}   ${node.host}:${node.port}   ${duration(ms)}`,
    ];
    const lost = [...gone, ...(founders.includes(name) ? [name] : [])];
    if (lost.length > 0) lines.push(`  ${acceptorsText(founders, lost)}`);
    const acceptors = founders.filter((each) => !lost.includes(each));
    return { ...changed(node.name, status, ms, lines), replaced: name, acceptors };
  });
}

/**
 * Rejects a removal that would leave fewer than a majority of the initial members, since no view could be committed
 * afterwards.
 */
function refuseLastMajority(
  name: NodeName,
  founders: readonly NodeName[],
  gone: readonly NodeName[],
  cluster: string,
): void {
  const left = founders.length - gone.length - 1;
  if (!founders.includes(name) || left >= majorityOf(founders)) return;
  throw new UserError(
    `removing ${name} would leave ${left} of ${founders.length} voters and lose quorum permanently.`,
    `Restart it on its existing disk instead: hermes cluster restart ${name}${nameFlag(cluster)}`,
  );
}

/** Polls a node until its view no longer contains `old`, and returns its status. */
async function untilWithout(
  ask: () => Promise<NodeStatus | undefined>,
  old: NodeInfo,
  signal: AbortSignal,
): Promise<NodeStatus | undefined> {
  for (;;) {
    const status = await ask();
    const inView = status?.members.some(({ id }) => nodeName(id) === old.name) ?? true;
    if (!inView || signal.aborted) return status;
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

function changed(
  node: NodeName,
  status: NodeStatus | undefined,
  ms: number,
  lines: readonly string[],
): Changed {
  const members = (status?.members ?? []).map(({ id }) => nodeName(id));
  return { node, epoch: status?.epoch ?? 0, members, ms, lines };
}
