/**
 * Queues the edits of a collection while an earlier edit of its key is in flight, and then submits them as one batch.
 * Hermes sends the whole value with every update, so a long list would otherwise be sent once per element.
 */
import { concatBytes } from '../../base/memory.ts';
import type { Bytes, Command, Key, Result } from '../../base/operation.ts';
import { packEdit, splitReplies } from '../resp/collections/edits.ts';
import type { InterpretedRequest } from '../resp/resp-interpret.ts';
import type { RespVersion } from '../../cluster/wire/resp.ts';
import type { ClientRequest } from './client-request.ts';
import { toRejection } from './sequencer.ts';

/** The maximum size in bytes of a batch of collection edits. A single edit may be larger. */
const MAX_BATCH_BYTES = 1024 * 1024;

export function toEditCommand(
  { name, key, args }: InterpretedRequest & { kind: 'edit' },
  version: RespVersion,
): Command & { f: 'edit' } {
  const seed = Math.floor(Math.random() * 2 ** 32);
  return {
    f: 'edit',
    key,
    value: packEdit(name, args, { version, nowMs: Date.now(), seed }),
  };
}

export class EditBatcher {
  /** The number of pending edits. */
  size = 0;
  /**
   * The pending edits of each key, in arrival order. The edits at the front of each list form the batch that is in
   * flight.
   */
  readonly #edits = new Map<Key, ClientRequest[]>();
  readonly #submit: (batch: ClientRequest) => void;

  constructor(submit: (batch: ClientRequest) => void) {
    this.#submit = submit;
  }

  add(edit: ClientRequest): void {
    const key = String(edit.command.key);
    this.size++;
    if (this.#edits.get(key)?.push(edit) === undefined) this.#submitNext(key, [edit]);
  }

  #submitNext(key: Key, edits: ClientRequest[]): void {
    if (edits.length === 0) return void this.#edits.delete(key);
    this.#edits.set(key, edits);
    const batch = nextBatch(edits);
    const take = (result: Result): void => {
      // The state machine may have applied only a prefix of the batch, and the remaining edits stay at the front of the
      // queue. An error applies to the whole batch, and the edits behind it must not overtake it.
      const results =
        result.type === 'error'
          ? edits.map((_, i) => (i < batch.length ? result : toRejection(result)))
          : splitResults((result as Result & { type: 'value' }).value);
      this.size -= results.length;
      for (const [i, edit] of edits.splice(0, results.length).entries())
        edit.take(results[i] as Result);
      this.#submitNext(key, edits);
    };
    const command: Command = { f: 'edit', key, value: concatBytes(batch) };
    this.#submit({ kind: 'request', id: 0, deadlineUs: 0, command, take });
  }
}

function nextBatch(edits: readonly ClientRequest[]): Bytes[] {
  const batch: Bytes[] = [];
  let bytes = 0;
  for (const { command } of edits) {
    const { value } = command as Command & { f: 'edit' };
    bytes += value.length;
    if (batch.length > 0 && bytes > MAX_BATCH_BYTES) break;
    batch.push(value);
  }
  return batch;
}

function splitResults(replies: Bytes | null): Result[] {
  return splitReplies(replies as Bytes).map((value) => ({ type: 'value', value }));
}
