/**
 * CQ-13: a joining node copies all keys from the tail while it receives new versions through the chain.
 *
 * CQ-15: if the tail does not respond, another full member sends a *draft*. Its dirty versions may be committed, so they
 * must be kept, but the tail may lack them, so they must not be read. They stay *unconfirmed* until the node has been
 * promoted and has asked its predecessor, or has become the head (CQ-16).
 */
import type { Key, NodeId, NodeRef } from '../../../base/operation.ts';
import { advanceTransfer, nextChunk, sendChunk } from '../state-transfer.ts';
import type { Chain } from './chain.ts';
import { logChange } from './log-entries.ts';
import type { CopiedKey, Copy, CopyRequest, Draft, DraftedKey } from './messages.ts';
import { type Core, cleanVersion, newestVersion } from './state.ts';
import { acceptUpdate } from './updates.ts';
import { type Update, compareVersions, formatKeyVersion } from './version.ts';

export const COPY_TIMER = 'copy';

/** The maximum number of keys in one chunk of a state transfer. */
const CHUNK_KEYS = 512;
/** A draft may have to be copied a second time, so a tail that is merely busy gets several attempts. */
export const COPY_ATTEMPTS = 3;

/** Starts, continues or ends the state transfer after a view change. */
export function updateTransfer(s: Core, chain: Chain): void {
  if (chain.head === s.self.id) adoptUnconfirmed(s);
  const mustCopy = chain.full ? s.unconfirmed.size > 0 : chain.order.at(-1) === s.self.id;
  if (!mustCopy) return endTransfer(s);
  if (s.copying === undefined || (chain.full && s.copying.done))
    s.copying = { cursor: null, done: false, keys: 0, of: 0, skipped: 0, timeouts: 0 };
  Object.assign(s.copying, { skipped: 0, timeouts: 0 });
  requestChunk(s);
}

function endTransfer(s: Core): void {
  s.copying = undefined;
  for (const key of s.unconfirmed.keys()) dropUnconfirmed(s, key);
  s.out.cancelTimer(COPY_TIMER);
}

function dropUnconfirmed(s: Core, key: Key): void {
  if (s.unconfirmed.delete(key)) logChange(s, { kind: 'confirmed', key });
}

/** Repeats an unanswered request, and after several sends it to the next member up the chain. */
export function onCopyTimer(s: Core): void {
  const { copying, chain, config } = s;
  const attempts = Number(config.options['copyAttempts'] ?? COPY_ATTEMPTS);
  if (copying !== undefined && chain?.full === false && attempts > 0) {
    copying.timeouts = (copying.timeouts + 1) % attempts;
    if (copying.timeouts === 0) copying.skipped = (copying.skipped + 1) % chain.view.full.length;
  }
  requestChunk(s);
}

/** The request waits for the log position `after`, so that a copy cannot outrun the local disk. */
function requestChunk(s: Core, after = s.log.commit(s.out)): void {
  const { chain, copying } = s;
  if (chain === undefined || copying === undefined || copying.done) return;
  const source = chain.order[chain.order.indexOf(s.self.id) - 1 - copying.skipped] as NodeId;
  s.out.send(source, { kind: 'COPY_REQ', epoch: chain.view.epoch, cursor: copying.cursor }, after);
  s.out.setTimer(COPY_TIMER, s.config.timing.retransmitUs);
}

export function onCopyRequest(s: Core, from: NodeRef, { epoch, cursor }: CopyRequest): void {
  const { chain } = s;
  if (chain?.full !== true) return;
  const request = { epoch, cursor, most: CHUNK_KEYS };
  const isConfirmed = s.unconfirmed.size === 0;
  if (chain.tail === s.self.id && isConfirmed) {
    // The newest versions are sent even if they are dirty, because the previous tail may have committed them.
    const chunk = nextChunk(s, s.store, request, (key): CopiedKey => {
      const { version, value } = newestVersion(s, key);
      return { key, version, value };
    });
    sendChunk<Copy>(s, from.id, { kind: 'COPY', epoch, ...chunk });
  } else if (isConfirmed || !chain.view.full.some(({ id }) => id === from.id)) {
    const chunk = nextChunk(s, s.store, request, (key) => draftKey(s, key));
    sendChunk<Draft>(s, from.id, { kind: 'DRAFT', epoch, ...chunk });
  }
}

function draftKey(s: Core, key: Key): DraftedKey {
  const { version, value } = cleanVersion(s, key);
  const updates = [...(s.dirty.get(key)?.updates ?? []), ...listUnconfirmed(s, key)];
  return { key, version, value, updates };
}

export function onCopy(s: Core, _from: NodeRef, m: Copy | Draft): void {
  const { copying, chain } = s;
  if (copying === undefined || copying.done || m.cursor !== copying.cursor) return;
  // The next chunk may be in transit while this one is synced.
  const after = s.log.commit(s.out);
  for (const item of m.items) {
    storeClean(s, item);
    if ('updates' in item) (chain?.full === true ? confirmKey : keepUnconfirmed)(s, item);
  }
  advanceTransfer(copying, m);
  s.counters.chunksReceived++;
  copying.timeouts = 0;
  if (chain?.full === true && (m.done || s.unconfirmed.size === 0)) return endTransfer(s);
  if (!m.done) return requestChunk(s, after);
  s.out.cancelTimer(COPY_TIMER);
  s.hints.caughtUp();
}

function storeClean(s: Core, { key, version, value }: CopiedKey): void {
  if (compareVersions(version, newestVersion(s, key).version) <= 0) return;
  s.store.set(key, { version, value });
  logChange(s, { kind: 'stored', key, version, value });
  if (s.out.quiet !== true)
    s.out.event({ type: 'take', key, ts: formatKeyVersion(version), detail: { version, value } });
}

function keepUnconfirmed(s: Core, { key, version, value, updates }: DraftedKey): void {
  if (updates.length === 0) return;
  // A key that is absent from the store would be missing from this node's own drafts.
  if (!s.store.has(key)) {
    s.store.set(key, { version, value });
    logChange(s, { kind: 'stored', key, version, value });
  }
  s.unconfirmed.set(key, { base: version, updates });
  logChange(s, { kind: 'unconfirmed', key, base: version, updates });
}

/** The predecessor holds every committed version, so its dirty ones replace those of the first draft. */
function confirmKey(s: Core, { key, updates }: DraftedKey): void {
  dropUnconfirmed(s, key);
  for (const update of updates) acceptUpdate(s, key, update);
}

/** CQ-16: no other node can tell the head which of the versions were committed, so it commits them all. */
function adoptUnconfirmed(s: Core): void {
  for (const key of [...s.unconfirmed.keys()].toSorted()) {
    for (const update of listUnconfirmed(s, key)) acceptUpdate(s, key, update);
    dropUnconfirmed(s, key);
  }
}

/** Lists the unconfirmed versions that follow the newest one. There are none if another head has written the key since. */
function listUnconfirmed(s: Core, key: Key): readonly Update[] {
  const draft = s.unconfirmed.get(key);
  if (draft === undefined) return [];
  const newest = newestVersion(s, key).version;
  const versions = [draft.base, ...draft.updates.map(({ version }) => version)];
  const position = versions.findIndex((version) => compareVersions(version, newest) === 0);
  return position < 0 ? [] : draft.updates.slice(position);
}
