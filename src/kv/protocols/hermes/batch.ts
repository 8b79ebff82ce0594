/**
 * Combines the queued updates of a key into one (options `batchRmws` and `batchWrites`), so that a hot key serves many
 * per round trip. The batch is a single update to all other nodes: it commits or aborts as a whole, and no client
 * receives its result before the commit, even if its own command wrote nothing.
 */
import { type CommandLike, retainCommand } from '../../codec/borrowed-command.ts';
import { Evaluator, type UpdateCommand } from '../evaluate.ts';
import { DONE } from '../results.ts';
import { issueRmw, issueWrite } from './coordinator.ts';
import { isWrite, takeUpdates } from './queue.ts';
import { emitRead, respond } from './responses.ts';
import type { Core, InstalledView, KeyRecord, KeyWaiters, Request } from './state.ts';

/** Each command may copy the value, so a batch ends at this total to keep its step short. */
const MAX_BATCH_BYTES = 1024 * 1024;

/** Returns whether the queue starts with at least two entries of a batch, and the key's state admits the first. */
export function canBatch(s: Core, rec: KeyRecord, { updates }: KeyWaiters): boolean {
  const isBlind = isWrite(updates[0]);
  if (!(isBlind ? s.options.batchWrites : s.options.batchRmws)) return false;
  if (rec.state !== 'V' && !(isBlind && s.options.x1)) return false;
  // The option `coalesce` decides whether two writes are combined.
  return mayJoin(s, updates[0], isBlind) && mayJoin(s, updates[1], false);
}

/**
 * Evaluates the updates at the front of the queue in order, each on the value that the previous one left. A batch that
 * starts with a write does not depend on the key's value, so it is issued as a write, which cannot abort.
 */
export function issueBatch(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  waiting: KeyWaiters,
): void {
  const { updates } = waiting;
  const isBlind = isWrite(updates[0]);
  const evaluator = new Evaluator(rec.value, s.options.maxValueBytes);
  const clients: Request[] = [];
  let count = 0;
  for (let bytes = 0; bytes < MAX_BATCH_BYTES && mayJoin(s, updates[count], isBlind); count++) {
    const entry = updates[count] as Request[];
    // Until this code is optimized, `for … of` would allocate an iterator for each entry.
    for (let i = 0; i < entry.length; i++) {
      const request = entry[i] as Request;
      request.result = evaluator.apply(toUpdate(request.command));
      clients.push(request);
    }
    // The leading write does not count, or large writes would starve the read-modify-writes behind them.
    if (!isBlind || count > 0) bytes += evaluator.size;
  }
  takeUpdates(s, waiting, count);
  s.counters.coalesced += count - 1;
  if (isBlind) return issueWrite(s, installed, rec, evaluator.value, clients);
  if (evaluator.hasWritten) return issueRmw(s, installed, rec, evaluator.value, DONE, clients);
  for (const client of clients) {
    emitRead(s, rec, client.id);
    respond(s, client, client.result ?? DONE);
  }
}

/** Evaluation ignores the key, so only a borrowed value has to be copied. */
function toUpdate(command: CommandLike): UpdateCommand {
  return (command.f === 'set' ? retainCommand(command) : command) as UpdateCommand;
}

/** A write never joins a batch that can abort. An overdue request ends the batch, so that it expires without being issued. */
function mayJoin(s: Core, entry: readonly Request[] | undefined, isBlind: boolean): boolean {
  if (entry === undefined || (isWrite(entry) && !isBlind)) return false;
  for (let i = 0; i < entry.length; i++) if (entry[i]!.deadlineUs <= s.nowUs) return false;
  return true;
}
