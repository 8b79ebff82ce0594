/**
 * Reconciles the logs of heirs before they install their view (P-12). An heir acknowledges nothing until then, so no update
 * completes meanwhile.
 */
import type { NodeRef } from '../../../base/operation.ts';
import type { DataPath } from '../in-view.ts';
import type { View } from '../membership.ts';
import type { Chunk } from './messages.ts';
import {
  applyChunk,
  endTransfer,
  findSource,
  markAllStale,
  newTransfer,
  requestChunk,
} from './receiver.ts';
import type { TransferRules } from './rules.ts';
import type { Recovery, Transfer } from './state.ts';
import { sendEmptyChunk } from './source.ts';

/** Starts the recovery, or starts it again in a later view, whose members may differ. */
export function beginRecovery(rules: TransferRules, core: DataPath, view: View): void {
  const isChanged = core.recovery?.isChanged === true;
  core.recovery = { view, examined: 0, hasSource: false, isChanged };
  examineNext(rules, core, core.recovery);
}

function examineNext(rules: TransferRules, core: DataPath, recovery: Recovery): void {
  if (findSource(rules, core) === undefined) return completeRecovery(rules, core, recovery);
  if (recovery.isChanged) core.digests = undefined;
  recovery.isChanged = false;
  core.transfer = newTransfer();
  requestChunk(rules, core, recovery.view);
}

/** An heir ignores a log of an earlier epoch than its own, merges one of the same, and mirrors one of a later. */
export function onChunkAtHeir(
  rules: TransferRules,
  core: DataPath,
  recovery: Recovery,
  from: NodeRef,
  m: Chunk,
): void {
  const { log } = core;
  const transfer = core.transfer as Transfer;
  if (from.id !== findSource(rules, core)) return;
  const isServing = m.dataEpoch >= m.epoch;
  const order = isServing ? 1 : rules.ordersAllVersions ? 0 : m.dataEpoch - log.status.epoch;
  if (order >= 0) {
    if (order > 0 && transfer.stale === undefined) markAllStale(rules, core, transfer);
    if (!applyChunk(rules, core, recovery.view, from, m)) return;
    recovery.hasSource = true;
  }
  if (isServing) return completeRecovery(rules, core, recovery);
  if (order > 0) log.setStatus({ ...log.status, epoch: m.dataEpoch });
  recovery.examined++;
  examineNext(rules, core, recovery);
}

function completeRecovery(
  rules: TransferRules,
  core: DataPath,
  { view, hasSource, isChanged }: Recovery,
): void {
  // The next incarnation does not offer a damaged log, so the cluster reports that it cannot recover.
  if (core.log.status.condition === 'damaged' && !hasSource) return core.out.reborn();
  const order = rules.orderMembers(view);
  const next = order[order.indexOf(core.self.id) + 1];
  if (isChanged || next === undefined) core.digests = undefined;
  core.recovery = undefined;
  endTransfer(core);
  rules.install(core, view);
  // The next heir would otherwise wait for its timer.
  if (next !== undefined) sendEmptyChunk(rules, core, view, next, 0);
}
