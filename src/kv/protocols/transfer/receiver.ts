/**
 * The receiver of a state transfer. A shadow copies from any full member while updates continue, and an heir from the members
 * that `heir.ts` selects.
 *
 * A shadow's copy is complete because requests and chunks carry the epoch, so the source is in an epoch that includes the
 * shadow. It can no longer acknowledge updates of earlier epochs, and every later one needs the shadow's acknowledgement.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { DataPath } from '../in-view.ts';
import type { Effects } from '../machine.ts';
import type { View } from '../membership.ts';
import { advanceDigests } from './digests.ts';
import type { Chunk, ChunkRequest } from './messages.ts';
import { Mirror } from './mirror.ts';
import { POSITIONS } from './row-hash.ts';
import type { TransferRules } from './rules.ts';
import type { Transfer } from './state.ts';

export const TRANSFER_TIMER = 'transfer';

/** A request has twice as many digests as the last chunk has used, within these limits. */
const MIN_WINDOW = 64;
const MAX_WINDOW = 4096;

export function newTransfer(): Transfer {
  return {
    start: 0,
    lastKey: null,
    window: MIN_WINDOW,
    done: false,
    keys: 0,
    of: 0,
    skipped: 0,
    timeouts: 0,
    stale: undefined,
    lowered: [],
  };
}

export function markAllStale(rules: TransferRules, core: DataPath, transfer: Transfer): void {
  transfer.stale = new Uint8Array(rules.getTable(core).rowCount).fill(1);
}

/** Starts, continues or ends the transfer of a node that has just installed a view. */
export function updateTransfer(rules: TransferRules, core: DataPath, view: View): void {
  endIfComplete(rules, core);
  if (rules.listSources(core).ids.length === 0) return;
  const transfer = (core.transfer ??= newTransfer());
  transfer.skipped = transfer.timeouts = 0;
  requestChunk(rules, core, view);
}

/** Handles a chunk at a node that has installed its view. */
export function onChunk(
  rules: TransferRules,
  core: DataPath,
  view: View,
  from: NodeRef,
  m: Chunk,
): void {
  if (applyChunk(rules, core, view, from, m)) {
    rules.endCopy(core);
    if (rules.getPosition(core)?.full === false) {
      core.log.markComplete(view.epoch);
      core.hints.caughtUp();
    }
  }
  endIfComplete(rules, core);
}

/** A shadow keeps its finished transfer until it is promoted. */
function endIfComplete(rules: TransferRules, core: DataPath): void {
  if (core.transfer === undefined || rules.getPosition(core)?.full !== true) return;
  if (!core.transfer.done && rules.listSources(core).ids.length > 0) return;
  endTransfer(core);
  core.digests = undefined;
}

export function endTransfer(core: DataPath): void {
  if (core.transfer !== undefined) core.out.cancelTimer(TRANSFER_TIMER);
  core.transfer = undefined;
}

/** Repeats an unanswered request, and after several sends it to the next source. */
export function retryRequest(rules: TransferRules, core: DataPath, view: View): void {
  const { transfer } = core;
  if (transfer === undefined) return;
  if (core.recovery === undefined) {
    const { ids, attempts } = rules.listSources(core);
    transfer.timeouts = (transfer.timeouts + 1) % attempts;
    if (transfer.timeouts === 0) transfer.skipped = (transfer.skipped + 1) % (ids.length || 1);
  }
  requestChunk(rules, core, view);
}

/** P-12: the first heir examines all other members in turn, and every other heir mirrors the member before it. */
export function findSource(rules: TransferRules, core: DataPath): NodeId | undefined {
  const { recovery, self, transfer } = core;
  if (recovery === undefined) return rules.listSources(core).ids[transfer?.skipped ?? 0];
  const order = rules.orderMembers(recovery.view);
  return order[0] === self.id ? order[recovery.examined + 1] : order[order.indexOf(self.id) - 1];
}

/** The request waits for the log position `after`, so that a copy cannot outrun the local disk. */
export function requestChunk(
  rules: TransferRules,
  core: DataPath,
  { epoch }: View,
  after = core.log.commit(core.out),
): void {
  const { transfer, config } = core;
  const source = findSource(rules, core);
  if (transfer === undefined || transfer.done || source === undefined) return;
  const { start, window, lastKey } = transfer;
  const own = advanceDigests(rules, core);
  const first = Math.floor(start / (own?.width ?? POSITIONS));
  const request: ChunkRequest = {
    kind: 'CHUNK_REQ',
    epoch,
    start,
    bits: own?.bits ?? 0,
    digests: [...(own?.digests.subarray(first, first + window) ?? [])],
    lastKey,
    isPrevious: false,
  };
  (core.out as Effects<ChunkRequest, never>).send(source, request, after);
  core.out.setTimer(TRANSFER_TIMER, config.timing['retransmitUs'] as number);
}

export function isNextChunk({ done, start, lastKey }: Transfer, m: Chunk): boolean {
  return !done && (m.keyRange === null ? m.start === start : m.keyRange.after === lastKey);
}

/** Applies the next chunk, and requests another unless it is the last. Returns true if the transfer has succeeded. */
export function applyChunk(
  rules: TransferRules,
  core: DataPath,
  view: View,
  from: NodeRef,
  m: Chunk,
): boolean {
  const transfer = core.transfer as Transfer;
  // The next chunk may be in transit while this one is synced.
  const after = core.log.commit(core.out);
  const mirror = new Mirror(rules, core, view, transfer);
  const own = m.matches.length > 0 ? advanceDigests(rules, core) : undefined;
  // A node that was restored from a saved state must compute its digests again.
  if (m.matches.length > 0 && own === undefined) return false;
  for (const range of m.matches) if (own !== undefined) mirror.confirm(own, range);
  const isLast = m.end === POSITIONS;
  const isMirror = transfer.stale !== undefined;
  if (!m.items.every((item) => mirror.apply(item)) || (isLast && !mirror.finish())) {
    keepConflictingLog(core);
    return false;
  }
  if (core.recovery !== undefined) {
    core.recovery.isChanged ||= core.log.hasChanges || m.groups.length > 0;
    if (isLast && isMirror) rules.endMirror(core, view, m.dataEpoch);
  }
  rules.adoptGroups(core, from, m.groups);
  advance(transfer, m, own?.width ?? POSITIONS);
  core.counters.chunksReceived++;
  if (isLast) core.out.cancelTimer(TRANSFER_TIMER);
  else requestChunk(rules, core, view, after);
  return isLast;
}

function advance(transfer: Transfer, m: Chunk, width: number): void {
  if (m.keyRange === null) transfer.start = m.end;
  else transfer.lastKey = m.keyRange.last;
  const used = Math.ceil((m.end - m.start) / width);
  transfer.window = Math.min(Math.max(2 * used, MIN_WINDOW), MAX_WINDOW);
  transfer.done = m.end === POSITIONS;
  transfer.of = m.of;
  transfer.timeouts = 0;
}

/** P-15: the next incarnation neither offers the log nor joins, so the others remove this one. */
function keepConflictingLog(core: DataPath): void {
  const { log, out } = core;
  log.setStatus({ ...log.status, condition: 'conflicting' });
  out.event({ type: 'log-conflicts' });
  out.reborn();
}
