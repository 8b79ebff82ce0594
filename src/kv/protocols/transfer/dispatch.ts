/** Routes the messages and the timer of a state transfer, which also reach an heir that has not installed its view. */
import type { NodeRef } from '../../../base/operation.ts';
import { type DataPath, dropMessage } from '../in-view.ts';
import { type View, isMember } from '../membership.ts';
import { onChunkAtHeir } from './heir.ts';
import type { TransferMessage } from './messages.ts';
import { isNextChunk, onChunk, retryRequest } from './receiver.ts';
import type { TransferRules } from './rules.ts';
import { onChunkRequest } from './source.ts';

export function onTransferMessage(
  rules: TransferRules,
  core: DataPath,
  from: NodeRef,
  m: TransferMessage,
): void {
  const { transfer, recovery, config } = core;
  const view = findView(rules, core);
  const ignoresEpoch =
    config.bugs.has('chunk-from-old-epoch') || config.bugs.has('epoch-not-checked');
  if (view === undefined || !(ignoresEpoch || (m.epoch === view.epoch && isMember(view, from))))
    return dropMessage(core, view && { view, full: false }, from, m);
  if (m.kind === 'CHUNK_REQ') return onChunkRequest(rules, core, view, from, m);
  if (transfer === undefined || !isNextChunk(transfer, m)) return;
  if (recovery === undefined) onChunk(rules, core, view, from, m);
  else onChunkAtHeir(rules, core, recovery, from, m);
}

export function onTransferTimer(rules: TransferRules, core: DataPath): void {
  const view = findView(rules, core);
  if (view !== undefined) retryRequest(rules, core, view);
}

function findView(rules: TransferRules, core: DataPath): View | undefined {
  return core.recovery?.view ?? rules.getPosition(core)?.view;
}
