/**
 * Combines the queued read-modify-writes of a key into one update (option `batchRmws`), so that a hot key serves many
 * per round trip. The batch is a single read-modify-write to all other nodes: it commits or aborts as a whole, and no
 * client receives its result before the commit, even if its own command wrote nothing.
 */
import { evaluate, type UpdateCommand } from '../evaluate.ts';
import { DONE } from '../results.ts';
import { issueRmw } from './coordinator.ts';
import { takeUpdate } from './queue.ts';
import { emitRead, respond } from './responses.ts';
import type { Core, InstalledView, KeyRecord, KeyWaiters, Request } from './state.ts';

/** Each command may copy the value, so a batch ends at this total to keep its step short. */
const MAX_BATCH_BYTES = 1024 * 1024;

/** Returns whether the key is ready for a read-modify-write, and its queue starts with at least two. */
export function canBatch(s: Core, rec: KeyRecord, { updates }: KeyWaiters): boolean {
  return s.options.batchRmws && rec.state === 'V' && isRmw(s, updates[0]) && isRmw(s, updates[1]);
}

/** Evaluates the read-modify-writes at the front of the queue in order, each on the value that the previous one left. */
export function issueBatch(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  waiting: KeyWaiters,
): void {
  const clients: Request[] = [];
  let { value } = rec;
  let hasWritten = false;
  for (let bytes = 0; bytes < MAX_BATCH_BYTES && isRmw(s, waiting.updates[0]);) {
    const request = waiting.updates[0]?.[0] as Request;
    const command = request.command as UpdateCommand;
    const { next, result } = evaluate(command, value, s.options.maxValueBytes);
    takeUpdate(s, waiting);
    clients.push(request);
    request.result = result;
    if (next !== undefined) [value, hasWritten] = [next, true];
    bytes += value?.length ?? 0;
  }
  s.counters.coalesced += clients.length - 1;
  if (hasWritten) return issueRmw(s, installed, rec, value, DONE, clients);
  for (const client of clients) {
    emitRead(s, rec, client.id);
    respond(s, client, client.result ?? DONE);
  }
}

/** An overdue request ends the batch, so that it expires without being issued. */
function isRmw(s: Core, entry: readonly Request[] | undefined): boolean {
  const request = entry?.[0];
  return request !== undefined && request.command.f !== 'set' && request.deadlineUs > s.nowUs;
}
