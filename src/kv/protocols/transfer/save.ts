/** Serializes a node's transfer so that equal states have equal bytes. The digests are computed again after a load. */
import type { Reader, Writer } from '../../../base/bytes.ts';
import { BOOL, LATIN1, UINT, list, optional, struct } from '../../codec/codecs.ts';
import type { DataPath } from '../in-view.ts';
import { VIEW } from '../view-codec.ts';
import { KEY_OR_NULL } from './messages.ts';
import type { TransferRules } from './rules.ts';
import type { Recovery, Transfer } from './state.ts';

const RECOVERY = optional(
  struct<Recovery>({ view: VIEW, examined: UINT, hasSource: BOOL, isChanged: BOOL }),
);

const PROGRESS = optional(
  struct<Omit<Transfer, 'stale' | 'lowered'>>({
    start: UINT,
    lastKey: KEY_OR_NULL,
    window: UINT,
    done: BOOL,
    keys: UINT,
    of: UINT,
    skipped: UINT,
    timeouts: UINT,
  }),
);

const STALE_KEYS = optional(list(LATIN1));

export function saveTransfer(rules: TransferRules, core: DataPath, w: Writer): void {
  const { transfer } = core;
  RECOVERY.write(w, core.recovery);
  PROGRESS.write(w, transfer);
  if (transfer === undefined) return;
  const table = rules.getTable(core);
  const staleKeys =
    transfer.stale &&
    [...transfer.stale].flatMap((mark, row) => (mark === 1 ? (table.keyAt(row) ?? []) : []));
  STALE_KEYS.write(w, staleKeys?.sort());
  list(rules.item).write(w, transfer.lowered);
}

export function loadTransfer(rules: TransferRules, core: DataPath, r: Reader): void {
  core.recovery = RECOVERY.read(r);
  const progress = PROGRESS.read(r);
  if (progress === undefined) return;
  const staleKeys = STALE_KEYS.read(r);
  const stale = staleKeys && new Uint8Array(rules.getTable(core).rowCount);
  for (const key of staleKeys ?? []) (stale as Uint8Array)[rules.findRow(core, key)] = 1;
  core.transfer = { ...progress, stale, lowered: list(rules.item).read(r) };
}
