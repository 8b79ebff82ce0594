/** Implements `hermes cluster restart`. */
import { capitalize, duration, plural } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import { sleep } from '../../base/timers.ts';
import { UserError } from '../../base/user-error.ts';
import { withStartCheck } from '../../cluster/after-start.ts';
import { clientNodes } from '../../cluster/find-node.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import {
  fetchStatus,
  requireNode,
  withSupervisor,
} from '../../cluster/supervisor/with-supervisor.ts';
import { restoreTarget } from '../../cluster/target/restore-target.ts';
import type { Target } from '../../cluster/target.ts';
import { untilResponds, watchRetries } from '../../cluster/until-ready.ts';
import {
  describePhase,
  POLL_INTERVAL_MS,
  progressKey,
  type ProgressObserver,
  restartNode,
  STALL_TIMEOUT_MS,
} from './members.ts';
import type { NodeCommandResult } from './nodes.ts';
import { selectNodes } from './select-nodes.ts';
import { explainLostState, findProtocol } from './protocol-text.ts';
import { nameFlag } from './status-text.ts';
import { formatTransfer } from './view-text.ts';
import { fetchVoters } from './voters.ts';

const RESPONSE_TIMEOUT_MS = 30_000;
/** Restarted nodes report a configuration from before they joined, until they have applied their logs. */
const APPLY_TIMEOUT_MS = 5_000;

export async function restartNodes(
  cluster: string,
  words: readonly string[],
  observer: ProgressObserver,
): Promise<NodeCommandResult> {
  return withSupervisor(cluster, async (supervisor, before) => {
    const nodes = selectNodes(before, words);
    const running = nodes.find((node) => requireNode(before, node).state !== 'down');
    if (running !== undefined)
      throw new UserError(
        `${running} is already running.`,
        `To restart it, kill it first: hermes cluster kill ${running}${nameFlag(cluster)}`,
      );
    await Promise.all(nodes.map((node) => restartNode(supervisor, node)));
    observer.onState(
      `the restart continues. To follow it: hermes cluster status --watch${nameFlag(cluster)}`,
    );
    const description = await supervisor.call('describe', {});
    const restored = await restoreTarget(description.target);
    const target = restored && withStartCheck(restored, supervisor);
    const lines: string[] = [];
    for (const node of nodes)
      lines.push(`${node} restarted${await waitUntilServing(description, target, node, observer)}`);
    return { nodes, lines };
  });
}

/** Waits while a restarted node makes progress, and describes it. Throws a `UserError` unless it serves or has left. */
async function waitUntilServing(
  description: ClusterDescription,
  target: Target | undefined,
  name: NodeName,
  { onPhase, signal }: ProgressObserver,
): Promise<string> {
  const flag = nameFlag(description.name);
  const [node] = clientNodes([requireNode(description, name)]);
  if (target === undefined || node === undefined) return '';
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]);
  watchRetries(deadline, (reason) => onPhase(`${name}: starting`, reason));
  await untilResponds(target, node, deadline).catch(({ message }: Error) => {
    throw new UserError(
      `${name} was restarted but does not respond.`,
      `${message}. See its log: hermes cluster logs ${name}${flag}`,
    );
  });
  if (target.status === undefined) return '';
  const startMs = performance.now();
  const stallMs = STALL_TIMEOUT_MS * Math.max(1, description.timeScale ?? 1);
  let lastProgress = '';
  let lastProgressMs = startMs;
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    signal.throwIfAborted();
    const status = await fetchStatus(target, node);
    if (status?.state === 'serving') {
      const view = status.epoch === 0 ? '' : ` in view ${status.epoch}`;
      return `, incarnation ${status.incarnation}: serving${view} with ${plural(status.keys['all'] ?? 0, 'key')}`;
    }
    if (status?.state === 'lost') {
      const { problem, remedy } = explainLostState(findProtocol(description.target), name, flag);
      throw new UserError(`${name} was restarted, but ${problem} (LOST).`, capitalize(remedy));
    }
    const hasLeft =
      status?.state === 'left' &&
      performance.now() - startMs > APPLY_TIMEOUT_MS &&
      !(await fetchVoters(description, target)).members.includes(name);
    if (hasLeft)
      return `, incarnation ${status.incarnation}: it has left the cluster; to rejoin: hermes cluster join --node ${name}${flag}`;
    // A busy node may miss a status request, which is no progress.
    if (status !== undefined && progressKey(status) !== lastProgress) {
      lastProgress = progressKey(status);
      lastProgressMs = performance.now();
    }
    if (status !== undefined) onPhase(`${name}: ${describePhase(status)}`, formatTransfer(status));
    if (performance.now() - lastProgressMs <= stallMs) continue;
    const down = description.nodes.filter(
      (each) => each.state === 'down' && !description.left.includes(each.name),
    );
    const names = down.map((each) => each.name).join(' ');
    throw new UserError(
      `${name} is running, but does not serve: no progress for ${duration(stallMs)} while ${describePhase(status)}.`,
      names === ''
        ? `To see why: hermes cluster status${flag}`
        : `It may need the nodes that are down: hermes cluster restart ${names}${flag}`,
    );
  }
}
