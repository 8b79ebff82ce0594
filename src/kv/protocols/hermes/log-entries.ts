/** Writes the log entries of the data path (P-1). Each states its outcome, so that `storage.ts` can redo it unconditionally. */
import type { Writer } from '../../../base/bytes.ts';
import { type Codec, UINT, list, map, struct } from '../../codec/codecs.ts';
import { BYTES } from '../message-codec.ts';
import type { ClosedGroups, SerialRange } from './closed-groups.ts';
import { TS } from './codec.ts';
import type { GroupId, GroupWrites } from './group-messages.ts';
import type { Core, KeyRecord } from './state.ts';

/** The first byte of each entry. These numbers are a stored format. */
export const ENTRY = {
  version: 0,
  validation: 1,
  group: 2,
  closedGroup: 3,
  generation: 4,
  closedRanges: 5,
  mirror: 6,
} as const;

/** The flags of a version. */
export const RMW = 1;
export const VALID = 2;

export const CLOSED_RANGES: Codec<ClosedGroups> = map(
  UINT,
  list(struct<SerialRange>({ first: UINT, last: UINT })),
);

export function writeVersion(s: Core, w: Writer, rec: KeyRecord): void {
  w.u8(ENTRY.version);
  w.key(s.keys.borrowKey(rec));
  TS.write(w, rec.ts);
  w.u8((rec.rmw ? RMW : 0) | (rec.state === 'V' ? VALID : 0));
  w.maybeBytes(rec.borrowValue());
}

/** `adopted` is the bitmask of the writes that have replaced the version of their key. */
export function writeGroup(w: Writer, group: GroupWrites, adopted: number, isOpen: boolean): void {
  w.u8(ENTRY.group);
  TS.write(w, group.ts);
  w.uint(group.serial);
  BYTES.write(w, group.writes);
  w.uint(adopted);
  w.bool(isOpen);
}

export function writeGeneration(w: Writer, entry: number, gen: number): void {
  w.u8(entry);
  w.uint(gen);
}

export function logVersion(s: Core, rec: KeyRecord): void {
  if (s.log.isEnabled) writeVersion(s, s.log.beginChange(), rec);
}

export function logGroup(s: Core, group: GroupWrites, adopted: number, isOpen: boolean): void {
  if (s.log.isEnabled && (adopted !== 0 || isOpen))
    writeGroup(s.log.beginChange(), group, adopted, isOpen);
}

/** Without this entry, recovery would replay the key. */
export function logValidation(s: Core, rec: KeyRecord): void {
  if (!s.log.isEnabled) return;
  const w = s.log.beginNote();
  w.u8(ENTRY.validation);
  w.key(s.keys.borrowKey(rec));
  TS.write(w, rec.ts);
}

export function logClosedGroup(s: Core, { ts, serial }: GroupId, superseded: number): void {
  if (!s.log.isEnabled) return;
  const w = s.log.beginNote();
  w.u8(ENTRY.closedGroup);
  TS.write(w, ts);
  w.uint(serial);
  w.uint(superseded);
}
