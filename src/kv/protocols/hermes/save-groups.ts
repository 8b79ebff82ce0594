/** Serializes the groups of a node, as part of its state. */
import type { Reader, Writer } from '../../../base/bytes.ts';
import { BOOL, UINT, list, struct } from '../../codec/codecs.ts';
import { readList, readMaybe, writeList, writeMaybe } from '../../codec/compound.ts';
import { BYTES, framedCodec } from '../message-codec.ts';
import { REF } from '../view-codec.ts';
import { TS, hermesCodec } from './codec.ts';
import {
  type DeferredMessage,
  type Group,
  type Groups,
  getGroups,
  openGroup,
} from './group-state.ts';
import { loadWrites } from './groups.ts';
import { CLOSED_RANGES } from './log-entries.ts';
import type { Core, Request } from './state.ts';

const HEADER = struct<Omit<Groups, 'open' | 'closed' | 'released'>>({
  lastSerial: UINT,
  agreed: list(UINT),
  hasProbed: BOOL,
  isTimerArmed: BOOL,
});

const GROUP = struct<Omit<Group, 'records' | 'client' | 'lsn'>>({
  ts: TS,
  serial: UINT,
  writes: BYTES,
  missing: list(UINT),
  superseded: UINT,
  age: UINT,
  deferred: list(struct<DeferredMessage>({ from: REF, message: framedCodec(hermesCodec) })),
});

export function writeGroups(w: Writer, s: Core, requests: readonly Request[]): void {
  const groups = getGroups(s);
  HEADER.write(w, groups);
  if (s.options.closedGroups) CLOSED_RANGES.write(w, groups.closed);
  writeList(w, groups.open, (_, group) => {
    GROUP.write(w, group);
    if (s.log.isEnabled) w.uint(group.lsn);
    writeMaybe(w, group.client && requests.indexOf(group.client), UINT.write);
  });
}

export function readGroups(r: Reader, s: Core, requests: readonly Request[]): void {
  const header = HEADER.read(r);
  if (s.options.closedGroups) getGroups(s).closed = CLOSED_RANGES.read(r);
  readList(r, () => {
    const saved = GROUP.read(r);
    const lsn = s.log.isEnabled ? r.uint() : 0;
    const client = readMaybe(r, () => requests[r.uint()]);
    const group = openGroup(s, saved, saved.writes, loadWrites(s, saved.writes));
    return Object.assign(group, saved, { client, lsn });
  });
  Object.assign(getGroups(s), header);
}
