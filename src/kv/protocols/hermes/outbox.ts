/**
 * Builds and sends the messages about one key. Each builder overwrites the node's one outgoing message, so its result must
 * be sent before the next is built. A server encodes that object at once, and every other host receives a copy.
 */
import type { BytesLike } from '../../../base/byte-view.ts';
import type { KeyLike } from '../../../base/key-view.ts';
import { MAX_NODES } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import {
  type HermesMessage,
  type KeyMessage,
  type ReusableMessage,
  retainMessage,
} from './messages.ts';
import type { Core, InstalledView, KeyRecord, PendingUpdate } from './state.ts';
import type { Ts } from './timestamp.ts';

type Outgoing = KeyMessage<BytesLike>;

/** The list of recipients that consists of one node, by id. */
const ONLY = Array.from({ length: MAX_NODES }, (_, id) => [id]);

/** Builds the INV of a pending update, or of the key's current version if `update` is undefined. */
export function buildInv(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  update: PendingUpdate | undefined,
  rmw: boolean,
  re: boolean,
): Outgoing {
  const m = build(s, installed, 'INV', s.keys.borrowKey(rec), update?.ts ?? rec.ts);
  m.rmw = rmw;
  m.value = update?.value === undefined ? rec.borrowValue() : update.value;
  m.re = re;
  return m;
}

export function buildAck(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  inv: Outgoing,
  sup: boolean,
): Outgoing {
  const m = build(s, installed, 'ACK', inv.key, inv.ts);
  m.sup = sup;
  m.claim = rec.turns?.own;
  return m;
}

export function buildVal(s: Core, installed: InstalledView, rec: KeyRecord, ts: Ts): Outgoing {
  return build(s, installed, 'VAL', s.keys.borrowKey(rec), ts);
}

function build(
  { outgoing }: Core,
  installed: InstalledView,
  kind: Outgoing['kind'],
  key: KeyLike,
  ts: Ts,
): ReusableMessage {
  outgoing.kind = kind;
  outgoing.key = key;
  outgoing.epoch = installed.view.epoch;
  outgoing.ts = ts;
  return outgoing;
}

export function send(s: Core, to: NodeId, message: Outgoing): void {
  sendToAll(s, ONLY[to] as NodeId[], message);
}

/** Sends a message to all other members. */
export function broadcast(s: Core, installed: InstalledView, message: Outgoing): void {
  sendToAll(s, installed.others, message);
}

function sendToAll(s: Core, to: readonly NodeId[], message: Outgoing): void {
  const { out } = s;
  const after = s.log.isEnabled ? commitFor(s, message.kind) : 0;
  if (out.sendBorrowed !== undefined) return out.sendBorrowed(to, message as HermesMessage, after);
  const copy = retainMessage(message);
  for (const id of to) out.send(id, copy, after);
}

/** P-2: returns the log position that a message must wait for. It must be called after the changes that the message reveals. */
export function commitFor(s: Core, kind: HermesMessage['kind']): number {
  const { log, bugs } = s;
  const lastLsn = log.lsn;
  const after = log.commit(s.out);
  if (after === 0 || kind === 'VAL') return 0;
  if (bugs['inv-before-sync'] && kind === 'INV') return 0;
  return bugs['second-ack-before-sync'] && kind === 'ACK' && after === lastLsn ? 0 : after;
}
