/**
 * State transfer: a shadow copies all keys in chunks while writes go on (paper §3.4 "Recovery").
 * Any full member of the installed view is a source; it may change between chunks, and what
 * was copied stays good over view changes.
 *
 * Why that suffices: request and answer carry the epoch, so the source is in an epoch that counts the
 * shadow. It can acknowledge nothing any more in an epoch that did not; whatever commits from then on
 * needs the shadow's own acknowledgement.
 */
import type { NodeRef } from '../../../base/operation.ts';
import { goOn, partAfter } from '../copying.ts';
import { note } from './answers.ts';
import type { Chunk, ChunkItem, ChunkRequest } from './messages.ts';
import {
  type Core,
  type Installed,
  type KeyRec,
  type Transfer,
  become,
  hold,
  recordOf,
  touch,
} from './state.ts';
import { ZERO } from './timestamp.ts';

export const TRANSFER_TIMER = 'transfer';

/** After each view: a shadow goes on copying, a full member has no business with it. */
export function arrangeTransfer(s: Core, installed: Installed): void {
  if (installed.full) {
    s.transfer = undefined;
    s.out.cancelTimer(TRANSFER_TIMER);
    return;
  }
  s.transfer ??= { cursor: null, done: false, keys: 0, of: 0, attempts: 0 };
  if (!s.transfer.done) ask(s, installed, s.transfer);
}

/** No answer came: the next source is asked. */
export function onTransferTimer(s: Core): void {
  const { installed, transfer } = s;
  if (installed === undefined || transfer === undefined || transfer.done) return;
  transfer.attempts++;
  ask(s, installed, transfer);
}

function ask(s: Core, installed: Installed, transfer: Transfer): void {
  const sources = installed.view.full;
  const source = sources[transfer.attempts % sources.length] as NodeRef;
  const epoch = installed.view.epoch;
  s.out.send(source.id, { kind: 'CHUNK_REQ', epoch, cursor: transfer.cursor }, 0);
  s.out.setTimer(TRANSFER_TIMER, s.config.timing.retransmitUs);
}

/** A shadow asks for the keys after `cursor`. */
export function onChunkRequest(
  s: Core,
  installed: Installed,
  from: NodeRef,
  { cursor }: ChunkRequest,
): void {
  if (!installed.full) return;
  const { epoch } = installed.view;
  s.counters.chunks++;
  const part = partAfter(s, s.keys, { epoch, cursor, most: s.options.chunkKeys }, (key) => {
    const rec = s.keys.get(key);
    return rec === undefined || s.compare(rec.ts, ZERO) === 0 ? undefined : itemOf(rec);
  });
  s.out.send(from.id, { kind: 'CHUNK', epoch, ...part }, 0);
}

function itemOf(rec: KeyRec): ChunkItem {
  const { key, ts, value, rmw, lastWriter } = rec;
  return { key, ts, value, rmw, valid: rec.state === 'V', lastWriter };
}

/** A chunk: merged by maximum, whatever order chunks and INVs come in. */
export function onChunk(s: Core, installed: Installed, _from: NodeRef, m: Chunk): void {
  const { transfer } = s;
  if (installed.full || transfer === undefined || transfer.done || m.cursor !== transfer.cursor)
    return;
  for (const item of m.items) merge(s, item);
  goOn(transfer, m);
  if (!m.done) return ask(s, installed, transfer);
  s.out.cancelTimer(TRANSFER_TIMER);
  s.hints.caughtUp();
}

function merge(s: Core, item: ChunkItem): void {
  const rec = recordOf(s, item.key);
  const order = s.compare(item.ts, rec.ts);
  if (order > 0) adopt(s, rec, item);
  else if (order === 0 && item.valid && rec.state !== 'V') {
    become(s, rec, 'V', undefined);
    note(s, 'validate', rec);
    touch(s, rec);
  }
}

function adopt(s: Core, rec: KeyRec, item: ChunkItem): void {
  rec.ts = item.ts;
  hold(s, rec, item.value);
  rec.rmw = item.rmw;
  rec.lastWriter = item.lastWriter;
  become(s, rec, item.valid ? 'V' : 'I', undefined);
  note(s, 'adopt', rec);
  touch(s, rec);
}
