/** Serializes the groups of a node, as part of its state. */
import type { Reader, Writer } from '../../../base/bytes.ts';
import { BOOL, UINT, list, map, struct } from '../../codec/codecs.ts';
import { readList, readMaybe, writeList, writeMaybe } from '../../codec/compound.ts';
import { BYTES, framedCodec } from '../message-codec.ts';
import { REF } from '../view-codec.ts';
import type { SerialRange } from './closed-groups.ts';
import { TS, hermesCodec } from './codec.ts';
import {
  type DeferredMessage,
  type Group,
  type Groups,
  getGroups,
  openGroup,
} from './group-state.ts';
import { loadWrites } from './groups.ts';
import type { Core, Request } from './state.ts';

const HEADER = struct<Omit<Groups, 'open' | 'closed' | 'released'>>({
  lastSerial: UINT,
  agreed: list(UINT),
  hasProbed: BOOL,
  isTimerArmed: BOOL,
});

const GROUP = struct<Omit<Group, 'records' | 'client'>>({
  ts: TS,
  serial: UINT,
  writes: BYTES,
  missing: list(UINT),
  superseded: UINT,
  age: UINT,
  deferred: list(struct<DeferredMessage>({ from: REF, message: framedCodec(hermesCodec) })),
});

const CLOSED = map(UINT, list(struct<SerialRange>({ first: UINT, last: UINT })));

export function writeGroups(w: Writer, s: Core, requests: readonly Request[]): void {
  const groups = getGroups(s);
  HEADER.write(w, groups);
  if (s.options.closedGroups) CLOSED.write(w, groups.closed);
  writeList(w, groups.open, (_, group) => {
    GROUP.write(w, group);
    writeMaybe(w, group.client && requests.indexOf(group.client), UINT.write);
  });
}

export function readGroups(r: Reader, s: Core, requests: readonly Request[]): void {
  Object.assign(getGroups(s), HEADER.read(r));
  if (s.options.closedGroups) getGroups(s).closed = CLOSED.read(r);
  readList(r, () => {
    const saved = GROUP.read(r);
    const client = readMaybe(r, () => requests[r.uint()]);
    const group = openGroup(s, saved, saved.writes, loadWrites(s, saved.writes));
    return Object.assign(group, saved, { client });
  });
}
