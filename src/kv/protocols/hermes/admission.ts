/** Admission of client requests: each is served or issued immediately, or else queued. */
import type { Result } from '../../../base/operation.ts';
import type { CommandLike } from '../../codec/borrowed-command.ts';
import { EXPIRED } from '../in-view.ts';
import { respond, respondToRead, emitRead, unavailableError, reply } from './responses.ts';
import { issueRmw, issueWrite } from './coordinator.ts';
import { track } from './deadlines.ts';
import { type UpdateCommand, evaluate } from '../evaluate.ts';
import { issueGroup } from './group-admission.ts';
import { enqueue } from './queue.ts';
import {
  type Core,
  type InstalledView,
  type KeyRecord,
  type Request,
  isOperational,
  getOrCreateRecord,
  touch,
} from './state.ts';
import { mustWaitForTurn } from './turns.ts';

export function onRequest(
  s: Core,
  id: number,
  command: CommandLike,
  deadlineUs: number,
  pipeline?: readonly CommandLike[],
): void {
  if (s.out.quiet !== true)
    s.out.event({ type: 'invoke', key: String(command.key), op: id, detail: command.f });
  if (!mayAdmit(s, command)) reply(s, id, unavailableError(s));
  else if (deadlineUs <= s.nowUs) reply(s, id, EXPIRED);
  else if (command.f === 'get') onRead(s, id, command, deadlineUs);
  else if (pipeline === undefined || s.hold !== 'none' || !issueGroup(s, id, pipeline, deadlineUs))
    onUpdate(s, id, command, deadlineUs);
}

/** Only a full member with a lease admits reads and updates. */
function mayAdmit(s: Core, command: CommandLike): boolean {
  const fullMember = s.installed?.full === true;
  if (s.bugs['complete-on-higher-val'] && command.f !== 'get') return fullMember;
  return isOperational(s);
}

function onRead(s: Core, id: number, command: CommandLike, deadlineUs: number): void {
  s.counters.reads++;
  const keyRecord = s.keys.borrow(command.key);
  if (keyRecord === undefined) respondAbsent(s, id, command, ABSENT);
  else if (keyRecord.state === 'V' || s.bugs['read-while-invalid']) respondToRead(s, keyRecord, id);
  else queueRequest(s, s.open.create(id, command, deadlineUs, keyRecord));
}

/** A key that has never been written is Valid and absent. Reading it does not create a record. */
function respondAbsent(s: Core, id: number, command: CommandLike, result: Result): void {
  if (s.out.quiet !== true) {
    const detail = { leaseLeftUs: s.leaseUntilUs - s.nowUs };
    s.out.event({ type: 'read', key: String(command.key), ts: '0', state: 'V', op: id, detail });
  }
  reply(s, id, result);
}

const ABSENT: Result = { type: 'value', value: null };

function onUpdate(s: Core, id: number, command: CommandLike, deadlineUs: number): void {
  // A full replica still admits removals, so they must not allocate records.
  const mayRemove = command.f === 'delete' || command.f === 'edit';
  if (mayRemove && s.options.skipAbsent && s.keys.borrow(command.key) === undefined) {
    const { next, result } = evaluate(command, null, s.options.maxValueBytes);
    if (next === undefined) return respondAbsent(s, id, command, result);
  }
  const keyRecord = getOrCreateRecord(s, command.key);
  const request = s.open.create(id, command, deadlineUs, keyRecord);
  const first = keyRecord.waiting === undefined || keyRecord.waiting.updates.length === 0;
  s.admitted[0] = request;
  if (
    !first ||
    s.hold !== 'none' ||
    mustWaitForTurn(s, keyRecord, request) ||
    !admit(s, s.installed as InstalledView, keyRecord, s.admitted)
  )
    queueRequest(s, request);
  else if (request.phase !== 'done') track(s, request);
}

function queueRequest(s: Core, request: Request): void {
  if (!enqueue(s, request)) return;
  track(s, request);
  touch(s, request.rec);
}

/**
 * Issues or completes an update if the key's state allows it. `clients` are the requests that the update represents; if
 * several writes are coalesced, the last one supplies the value.
 */
export function admit(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  clients: readonly Request[],
): boolean {
  const { command } = clients[clients.length - 1] as Request;
  if (command.f === 'get' || rec.pend !== undefined) return false;
  if (command.f === 'set') {
    if (rec.state !== 'V' && !s.options.x1) return false;
    issueWrite(s, installed, rec, command.value, clients);
    return true;
  }
  if (rec.state !== 'V' && !s.bugs['rmw-from-invalid']) return false;
  readModifyWrite(s, installed, rec, command as UpdateCommand, clients);
  return true;
}

/** Evaluates the command on the local value within this step. An update that writes nothing is a read. */
function readModifyWrite(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  command: UpdateCommand,
  clients: readonly Request[],
): void {
  const { next, result } = evaluate(command, rec.value, s.options.maxValueBytes);
  if (next !== undefined) {
    issueRmw(s, installed, rec, next, result, clients);
    return;
  }
  // A node without a lease gets here only with the injected bug `complete-on-higher-val`, which lets it write but not
  // read.
  const serving = isOperational(s);
  for (const client of clients) {
    if (serving) emitRead(s, rec, client.id);
    respond(s, client, serving ? result : unavailableError(s));
  }
}
