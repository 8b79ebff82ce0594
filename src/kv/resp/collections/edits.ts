/**
 * Encodes collection updates for replication. The value of an `edit` command is a batch of edits, and its result is the
 * batch of their replies. Batches can be merged by concatenating them.
 */
import { Reader, Writer } from '../../../base/bytes.ts';
import { copyBytes } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import { writeReply } from '../resp-write.ts';
import { parseErrorReply, type Reply } from '../../../cluster/wire/resp.ts';
import type { CommandContext } from './action.ts';
import {
  executeCommand,
  COLLECTION_COMMANDS,
  type CollectionCommand,
  openEntries,
  MAX_WORK,
  estimateWork,
  WRONG_TYPE_REPLY,
} from './collections.ts';
import { ENTRY_BYTES, type Entries } from './entries.ts';

/**
 * The maximum total size of the replies to one batch of edits, chosen so that they fit into one frame together with the
 * last reply and the value.
 */
const REPLY_BYTES = 512 * 1024;

/**
 * The maximum number of bytes by which a stored entry may be longer than the argument that it came from, as with an
 * encoded score, a sum or a stream ID.
 */
const MAX_ENTRY_GROWTH = 20;

interface Edit extends CommandContext {
  readonly command: CollectionCommand;
  /** The arguments that follow the key. */
  readonly args: readonly Bytes[];
}

export function packEdit(name: string, args: readonly Bytes[], context: CommandContext): Bytes {
  const w = new Writer(64);
  w.latin1(name);
  for (const number of [context.version, context.nowMs, context.seed, args.length]) w.uint(number);
  for (const arg of args) w.bytes(arg);
  return w.view();
}

export function unpackEdit(packed: Bytes): Edit {
  return readEdit(new Reader(packed));
}

function readEdit(r: Reader): Edit {
  const command = COLLECTION_COMMANDS.get(r.latin1()) as CollectionCommand;
  const version = r.uint() as 2 | 3;
  const nowMs = r.uint();
  const seed = r.uint();
  const args = Array.from({ length: r.uint() }, () => r.bytes());
  return { command, args, version, nowMs, seed };
}

/**
 * Applies the first edits of a batch: at least one, and as many as fit the work limit. `next` is undefined if they
 * change nothing. `maxBytes` limits the size of the value.
 */
export function applyEdits(
  batch: Bytes,
  value: Bytes | null,
  maxBytes: number,
): { next: Bytes | null | undefined; replies: Bytes } {
  const r = new Reader(batch);
  const replies = new Writer(256);
  const reply = new Writer(64);
  let entries: Entries | undefined;
  let changedEntries: Entries | undefined;
  let steps = 0;
  while (r.at < r.end && steps < MAX_WORK && replies.length < REPLY_BYTES) {
    const edit = readEdit(r);
    const { kind } = edit.command;
    // An emptied collection is deleted, so the key may be recreated with another type.
    if (entries === undefined || entries.count === 0)
      entries = openEntries(kind, changedEntries === undefined ? value : null);
    const matchingEntries = entries?.kind === kind ? entries : undefined;
    if (matchingEntries !== undefined) steps += estimateWork(matchingEntries, edit.args);
    reply.reset();
    writeReply(
      reply,
      matchingEntries ? applyEdit(edit, matchingEntries, maxBytes) : WRONG_TYPE_REPLY,
      edit.version,
    );
    replies.bytes(reply.view());
    if (entries?.changed === true) changedEntries = entries;
  }
  return { next: changedEntries?.value(), replies: copyBytes(replies.view()) };
}

function applyEdit(edit: Edit, entries: Entries, maxBytes: number): Reply {
  const { command, args } = edit;
  const maxSize = args.reduce(
    (sum, { length }) => sum + length + ENTRY_BYTES,
    entries.size + MAX_ENTRY_GROWTH,
  );
  if (command.does === 'adds' && maxSize > maxBytes)
    return parseErrorReply(`ERR a collection holds at most ${maxBytes} bytes here`);
  return executeCommand(command, entries, args, edit);
}

/** Splits the result of an `edit` into its RESP-encoded replies. */
export function splitReplies(result: Bytes): Bytes[] {
  const r = new Reader(result);
  const replies: Bytes[] = [];
  while (r.at < r.end && !r.failed) replies.push(r.bytes());
  return replies;
}
