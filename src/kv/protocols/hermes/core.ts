/**
 * The Hermes data path as a state machine. Each step applies the rule for one input and then serves the requests that
 * wait on the changed keys. The membership service affects the data path only through `install` and `leaseUntilUs`.
 */
import type { HermesTiming } from './timing.ts';
import type { BytesLike } from '../../../base/byte-view.ts';
import { random } from '../../../base/random.ts';
import type { NodeRef } from '../../../base/operation.ts';
import { DataLog } from '../data-log.ts';
import { type Config, NO_EFFECTS } from '../machine.ts';
import { NO_HINTS, dropMessage } from '../in-view.ts';
import { isStale } from '../transfer/mirror.ts';
import { enabledBugs } from './bugs.ts';
import { onAck, retransmit } from './coordinator.ts';
import { onDeadline } from './deadlines.ts';
import { usesEarlyValidation, recordWitness } from './early-validation.ts';
import { onInv, onVal } from './follower.ts';
import { isProbe, onProbe, onProbeAck } from './group-admission.ts';
import { GROUP_TIMER, deferIfLocked } from './group-state.ts';
import { onGroupAck, onGroupInv, onGroupTimer, onGroupVal } from './groups.ts';
import { logValidation } from './log-entries.ts';
import { type HermesMessage, ReusableMessage, retainMessage } from './messages.ts';
import { OpenRequests } from './open-requests.ts';
import { resolveOptions } from './options.ts';
import { KeyRecords } from './records.ts';
import { onReplay, onRetry, settle } from './settle.ts';
import { releaseIfStale } from './stale-keys.ts';
import {
  COUNTERS,
  type Core,
  type Counter,
  type InstalledView,
  type KeyRecord,
  STATE_NAMES,
  getOrCreateRecord,
} from './state.ts';
import { ZERO, compareTs, compareVersions, copyTs } from './timestamp.ts';
import { onTurnMessage, pollClaims } from './turns.ts';

/** Creates a node that has no keys and is not in a view. */
export function newCore(
  config: Config<HermesTiming>,
  incarnation: number,
  log = new DataLog(),
): Core {
  const bugs = enabledBugs(config);
  return {
    config,
    self: { id: config.self, inc: incarnation },
    options: resolveOptions(config),
    bugs,
    compare: bugs['no-tie-break'] ? compareVersions : compareTs,
    random: config.seed === undefined ? undefined : random(`${config.seed}/${config.self}`),
    installed: undefined,
    leaseUntilUs: 0,
    lost: false,
    log,
    gen: 0,
    awaitsSync: false,
    keys: new KeyRecords(),
    open: new OpenRequests(),
    admitted: [],
    outgoing: new ReusableMessage(),
    deadlineArmedUs: 0,
    queued: 0,
    eager: [],
    eagerRunning: 0,
    groups: undefined,
    hold: 'none',
    transfer: undefined,
    recovery: undefined,
    digests: undefined,
    unsettled: [],
    roundTripUs: config.timing.roundTripUs,
    census: STATE_NAMES.map(() => 0),
    present: 0,
    counters: Object.fromEntries(COUNTERS.map((name) => [name, 0])) as Record<Counter, number>,
    lastInv: ZERO,
    nowUs: 0,
    out: NO_EFFECTS,
    hints: NO_HINTS,
  };
}

/** Dispatches a message. `from` must be a member of the installed view. */
function handle(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: HermesMessage<BytesLike>,
): void {
  switch (m.kind) {
    case 'INV': {
      if (s.bugs['node-wide-version']) s.lastInv = copyTs(m.ts);
      const keyRecord = getOrCreateRecord(s, m.key);
      if (deferIfLocked(s, from, m, keyRecord)) return;
      if (s.transfer === undefined || releaseIfStale(s, keyRecord, m.ts, !m.re))
        onInv(s, installed, from, m, keyRecord);
      return;
    }
    case 'ACK': {
      const existingRecord = s.keys.getInUse(m.key);
      if (existingRecord !== undefined && deferIfLocked(s, from, m, existingRecord)) return;
      if (existingRecord !== undefined) onAck(s, installed, from, m, existingRecord);
      if (s.options.o3 && !m.sup) onBroadcastAck(s, installed, from, m, existingRecord);
      return;
    }
    case 'VAL': {
      if (isProbe(m.ts)) return onProbe(s, installed, from);
      const keyRecord = s.keys.getInUse(m.key);
      if (keyRecord !== undefined && onVal(s, m, keyRecord)) logValidation(s, keyRecord);
      return;
    }
    case 'RELEASE':
    case 'POLL': {
      const keyRecord = s.keys.get(m.key);
      if (keyRecord !== undefined) onTurnMessage(s, from.id, m, keyRecord);
      return;
    }
    case 'CHUNK_REQ':
    case 'CHUNK':
      // The replica routes these messages to the state transfer.
      return;
    case 'GROUP_INV':
      return onGroupInv(s, from, m);
    case 'GROUP_ACK':
      if (isProbe(m.ts)) return onProbeAck(s, from);
      onGroupAck(s, installed, from, m);
      return handleReleased(s, installed);
    case 'GROUP_VAL':
      onGroupVal(s, m);
      return handleReleased(s, installed);
  }
}

/** Handles the messages that a closed group had deferred. The requests that waited for its keys go first. */
export function handleReleased(s: Core, installed: InstalledView): void {
  if (s.groups === undefined || s.groups.released.length === 0) return;
  for (const { from, message } of s.groups.released.splice(0)) {
    settle(s);
    handle(s, installed, from, message);
  }
}

/** Handles an ACK that was broadcast under optimization O3. It may arrive before the corresponding INV. */
function onBroadcastAck(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Extract<HermesMessage, { kind: 'ACK' }>,
  existingRecord: KeyRecord | undefined,
): void {
  if (!usesEarlyValidation(s, false)) return;
  const rec = existingRecord ?? getOrCreateRecord(s, m.key);
  if (!isStale(s, rec.row)) recordWitness(s, installed, rec, m.ts, from.id);
}

/** Handles a peer's message, or drops it unless both its epoch and its sender belong to the installed view. */
export function onMessage(s: Core, from: NodeRef, m: HermesMessage<BytesLike>): void {
  const { installed } = s;
  const sender = installed === undefined ? undefined : resolveSender(s, installed, from, m);
  if (installed === undefined || sender === undefined)
    dropMessage(s, installed, from, retainMessage(m));
  else handle(s, installed, sender, m);
}

function resolveSender(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: HermesMessage<BytesLike>,
): NodeRef | undefined {
  const member = installed.members[from.id];
  if (member?.inc === from.inc && m.epoch === installed.view.epoch) return member;
  return s.bugs['epoch-not-checked'] ? from : undefined;
}

/** Handles a data path timer. Timers for keys that no longer exist are ignored. */
export function onTimer(s: Core, timer: string): void {
  if (timer === 'deadline') {
    onDeadline(s);
    return;
  }
  if (timer === GROUP_TIMER) {
    onGroupTimer(s);
    return;
  }
  const space = timer.indexOf(' ');
  const keyRecord = s.keys.get(timer.slice(space + 1));
  const { installed } = s;
  if (keyRecord === undefined || installed === undefined) return;
  KEY_TIMERS[timer.slice(0, space)]?.(s, installed, keyRecord);
}

const KEY_TIMERS: Readonly<
  Record<string, (s: Core, installed: InstalledView, rec: KeyRecord) => void>
> = {
  retransmit,
  replay: onReplay,
  retry: (s, _installed, rec) => onRetry(s, rec),
  poll: (s, _installed, rec) => pollClaims(s, rec),
};
