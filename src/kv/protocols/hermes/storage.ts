/** The checkpoints and the recovery of the data path (P-8, P-11), and the work that waits for its disk (P-3). */
import { ByteView } from '../../../base/byte-view.ts';
import type { Reader, Writer } from '../../../base/bytes.ts';
import { KeyView } from '../../../base/key-view.ts';
import { toDataView } from '../../../base/memory.ts';
import type { NodeRef } from '../../../base/operation.ts';
import type { DataStorage } from '../recovery.ts';
import { TS } from './codec.ts';
import { completeIfAcknowledged } from './coordinator.ts';
import { handleReleased } from './core.ts';
import { validateEarly } from './early-validation.ts';
import { onVal } from './follower.ts';
import { WRITES } from './group-messages.ts';
import { getGroups, openGroup } from './group-state.ts';
import { adoptWrite, commitIfSynced, loadWrites, onGroupVal } from './groups.ts';
import { discardData } from './install.ts';
import {
  CLOSED_RANGES,
  ENTRY,
  RMW,
  VALID,
  writeGeneration,
  writeGroup,
  writeVersion,
} from './log-entries.ts';
import { inKeyOrder } from './records.ts';
import { settle } from './settle.ts';
import { type Core, getOrCreateRecord, setState, setValue } from './state.ts';
import { adoptGeneration, enterGeneration } from './sweep.ts';

/** The approximate size of a version without its key and value. */
const VERSION_BYTES = 10;
/** No view has this member, so an heir replays its Invalid keys without waiting for a request. */
const UNKNOWN_WRITER: NodeRef = { id: 0, inc: 0 };

const KEY = new KeyView();
const VALUE = new ByteView();

export const HERMES_STORAGE: DataStorage<Core> = {
  getTable: ({ keys }) => keys,
  countBytes: ({ keys }) => keys.dataBytes + keys.deletedBytes + VERSION_BYTES * keys.size,
  writeRow(s, w, row) {
    const rec = s.keys.borrowRow(row);
    if (rec !== undefined && rec.v > 0) writeVersion(s, w, rec);
  },
  writeState,
  redo,
  discard(s) {
    // The keys that the injected bug `keep-entries` has inherited belong to no generation.
    if (s.gen !== 0) discardData(s);
  },
  onDurable,
};

function writeState({ gen, groups }: Core, w: Writer): void {
  writeGeneration(w, ENTRY.generation, gen);
  if (groups === undefined) return;
  w.u8(ENTRY.closedRanges);
  w.uint(groups.lastSerial);
  CLOSED_RANGES.write(w, groups.closed);
  for (const group of groups.open) writeGroup(w, group, 0, true);
}

function redo(s: Core, r: Reader): void {
  const data = toDataView(r.buffer);
  while (r.at < r.end && !r.failed) redoEntry(s, r, data);
  settle(s);
  // Recovery arms no timer.
  if (s.groups !== undefined) s.groups.isTimerArmed = false;
}

function redoEntry(s: Core, r: Reader, data: DataView): void {
  switch (r.u8()) {
    case ENTRY.version:
      return redoVersion(s, r, data);
    case ENTRY.validation: {
      const rec = s.keys.get(readView(r, data, KEY, r.uint()));
      const ts = TS.read(r);
      if (rec !== undefined) onVal(s, { ts }, rec);
      return;
    }
    case ENTRY.group:
      return redoGroup(s, r);
    case ENTRY.closedGroup:
      return onGroupVal(s, { ts: TS.read(r), serial: r.uint(), superseded: r.uint() });
    case ENTRY.generation:
      // Only the keys that are in use may be loaded, as in the step that swept.
      settle(s);
      return enterGeneration(s, r.uint());
    case ENTRY.mirror:
      return adoptGeneration(s, r.uint());
    case ENTRY.closedRanges:
      getGroups(s).lastSerial = r.uint();
      getGroups(s).closed = CLOSED_RANGES.read(r);
      return;
    default:
      r.failed = true;
  }
}

function readView<V extends ByteView>(r: Reader, data: DataView, view: V, length: number): V {
  const start = r.at;
  r.at += length;
  return view.moveTo(data, start, length);
}

function redoVersion(s: Core, r: Reader, data: DataView): void {
  const rec = getOrCreateRecord(s, readView(r, data, KEY, r.uint()));
  rec.ts = TS.read(r);
  const flags = r.u8();
  const length = r.uint() - 1;
  setValue(s, rec, length < 0 ? null : readView(r, data, VALUE, length));
  rec.rmw = (flags & RMW) !== 0;
  rec.lastWriter = UNKNOWN_WRITER;
  setState(s, rec, (flags & VALID) === 0 ? 'I' : 'V', undefined);
  s.keys.mayBeIdle(rec);
}

function redoGroup(s: Core, r: Reader): void {
  const group = { epoch: 0, ts: TS.read(r), serial: r.uint(), writes: WRITES.read(r) };
  const adopted = r.uint();
  const records = loadWrites(s, group.writes);
  for (const [index, rec] of records.entries())
    if ((adopted & (1 << index)) !== 0) adoptWrite(s, UNKNOWN_WRITER, group, index, rec);
  if (r.bool()) openGroup(s, group, group.writes, records);
}

/** Few updates wait for the local disk alone, except on a lone replica, where all do. The loaded keys are therefore searched. */
function onDurable(s: Core): void {
  const { installed } = s;
  if (!s.awaitsSync || installed === undefined) return;
  s.awaitsSync = false;
  for (const group of s.groups?.open.slice() ?? []) commitIfSynced(s, installed, group);
  const waiting = s.keys
    .loaded()
    .filter(({ pend, tally }) => pend !== undefined || tally !== undefined);
  for (const rec of inKeyOrder(waiting)) {
    if (rec.pend !== undefined) completeIfAcknowledged(s, installed, rec, rec.pend);
    if (rec.tally !== undefined) validateEarly(s, installed, rec, rec.tally);
  }
  handleReleased(s, installed);
}
