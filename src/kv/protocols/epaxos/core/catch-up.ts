/** EP-18: a node that lacks committed instances of a key fetches them, or the key's summary if they are collected. */
import type { NodeId } from '../../../../base/operation.ts';
import { resend } from '../../machine.ts';
import {
  type Decision,
  type InstanceId,
  type Vector,
  contains,
  isRead,
  isSameId,
  union,
} from './instance.ts';
import type { Summary } from './messages.ts';
import { type ActiveKey, type Context, WINDOW, broadcast } from './state.ts';

/** Fetches at once if `deps` includes an instance that this node has never heard of. */
export function fetchIfMissing(c: Context, k: ActiveKey, deps: Vector): void {
  const known = k.instances.filter(({ id }) => contains(deps, id));
  if (known.length < countMissing(k.summary.executed, deps)) fetchCommitted(c, k);
}

/** Returns the number of instances in `wanted` that are not in `executed`. */
function countMissing(executed: Vector, wanted: Vector): number {
  return wanted.reduce((sum, last, owner) => sum + Math.max(0, last - executed[owner]!), 0);
}

export function fetchCommitted(c: Context, k: ActiveKey, isRetry = false): void {
  if (k.fetchedUs !== null && c.nowUs - k.fetchedUs < c.config.timing['retransmitUs']!) return;
  k.fetchedUs = c.nowUs;
  broadcast(
    c,
    { kind: 'FETCH', key: k.key, executed: k.summary.executed },
    [],
    isRetry ? `FETCH ${k.key}` : undefined,
  );
}

/** Sends everything committed that a peer has not executed. */
export function onFetch(c: Context, k: ActiveKey, to: NodeId, executed: Vector): void {
  const { key, summary } = k;
  const isNeeded = ({ id }: { id: InstanceId }): boolean => !contains(executed, id);
  const missing = countMissing(executed, summary.executed);
  // A peer that is close behind gets the instances, because a summary would hide the results of its own commands.
  const isClose = missing > 0 && missing <= maxInstances(c);
  const retained = isClose ? c.core.retained.filter((r) => r.key === key && isNeeded(r)) : [];
  const isComplete = retained.length === missing;
  if (!isComplete) resendSummary(c, k, to);
  const committed = k.instances.filter((i) => i.phase === 'committed' && isNeeded(i));
  for (const { id, value } of isComplete ? [...retained, ...committed] : committed)
    resendCommit(c, k, to, id, value);
}

/** A peer also asks for a commit that is merely delayed, so the response counts as a retransmission. */
export function resendCommit(
  c: Context,
  { key }: ActiveKey,
  to: NodeId,
  id: InstanceId,
  value: Decision,
): void {
  resend(c.out, to, { kind: 'COMMIT', key, id, value }, `COMMIT ${id.owner} ${id.number} ${key}`);
}

function resendSummary(c: Context, { key, summary }: ActiveKey, to: NodeId): void {
  resend(c.out, to, { kind: 'SNAPSHOT', key, summary }, `SNAPSHOT ${key}`);
}

/** Returns the number of instances of one key beyond which a lagging node accepts only those that it needs next. */
export function maxInstances({ config }: Context): number {
  return 4 * WINDOW * config.members.length;
}

/** Responds to a request about an instance that has been collected. */
export function sendCollected(c: Context, k: ActiveKey, to: NodeId, id: InstanceId): void {
  const retained = c.core.retained.findLast((r) => r.key === k.key && isSameId(r.id, id));
  if (retained === undefined) resendSummary(c, k, to);
  else resendCommit(c, k, to, id, retained.value);
}

/** Merges a summary into the local one. Updates execute in one order, so the higher version includes the lower. */
export function install(c: Context, k: ActiveKey, other: Summary): void {
  const { key, summary: own } = k;
  if (countMissing(own.executed, other.executed) === 0) return;
  const { version, state } = other.version > own.version ? other : own;
  const summary = {
    executed: union(own.executed, other.executed),
    commands: union(own.commands, other.commands),
    updates: union(own.updates, other.updates),
    readDeps: union(own.readDeps, other.readDeps),
    seq: Math.max(own.seq, other.seq),
    version,
    state,
  };
  k.summary = summary;
  c.core.summaries.set(key, summary);
  if (!c.isReplay) {
    c.core.counters.snapshots++;
    c.core.appended++;
    c.out.append({ kind: 'summary', key, summary });
  }
  if (version > own.version) c.app.installed?.(c.host, key, state, own.state);
  if (c.out.quiet !== true) c.out.event({ type: 'snapshot', key });
  const covered = k.instances.filter(({ id }) => contains(summary.executed, id));
  k.instances = k.instances.filter(({ id }) => !contains(summary.executed, id));
  for (const { ticket, initial, value } of covered) {
    if (ticket === null) continue;
    const { command } = (initial ?? value)!;
    if (isRead(command)) k.queue.unshift({ ticket, command });
    else c.app.skipped(c.host, ticket, command);
  }
}
