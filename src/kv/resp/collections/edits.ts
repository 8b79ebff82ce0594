/**
 * Encodes collection updates for replication. The value of an `edit` command is a batch of edits, and its result is the
 * batch of their replies. Batches can be merged by concatenating them.
 */
import { Reader, Writer } from '../../../base/bytes.ts';
import { keep } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import { writeReply } from '../resp-write.ts';
import { errorOf, type Reply } from '../../../harness/wire/resp.ts';
import type { Circumstances } from './action.ts';
import {
  carryOut,
  COLLECTION_COMMANDS,
  type CollectionCommand,
  entriesOf,
  MOST_STEPS,
  stepsOf,
  WRONG_TYPE,
} from './collections.ts';
import { ENTRY_BYTES, type Entries } from './entries.ts';

/**
 * A batch ends once its replies reach this size, so that they fit into a frame together with the last reply and the
 * value.
 */
const REPLY_BYTES = 512 * 1024;

/** The maximum number of bytes by which an entry may exceed its argument, as with a score, a sum or an ID. */
const SLACK = 20;

interface Edit extends Circumstances {
  readonly command: CollectionCommand;
  /** The arguments that follow the key. */
  readonly args: readonly Bytes[];
}

export function packEdit(name: string, args: readonly Bytes[], at: Circumstances): Bytes {
  const w = new Writer(64);
  w.latin1(name);
  for (const number of [at.version, at.nowMs, at.chance, args.length]) w.uint(number);
  for (const arg of args) w.bytes(arg);
  return w.view();
}

function readEdit(r: Reader): Edit {
  const command = COLLECTION_COMMANDS.get(r.latin1()) as CollectionCommand;
  const [version, nowMs, chance] = [r.uint() as 2 | 3, r.uint(), r.uint()];
  const args = Array.from({ length: r.uint() }, () => r.bytes());
  return { command, args, version, nowMs, chance };
}

/**
 * Applies the first edits of a batch: at least one, and as many as fit the work limit. `next` is undefined if they
 * change nothing. `maxBytes` limits the size of the value.
 */
export function applyEdits(
  row: Bytes,
  value: Bytes | null,
  maxBytes: number,
): { next: Bytes | null | undefined; replies: Bytes } {
  const [r, replies, reply] = [new Reader(row), new Writer(256), new Writer(64)];
  let entries: Entries | undefined;
  let changed: Entries | undefined;
  let steps = 0;
  while (r.at < r.end && steps < MOST_STEPS && replies.length < REPLY_BYTES) {
    const edit = readEdit(r);
    const { kind } = edit.command;
    // An emptied collection is deleted, so the key may be recreated with another type.
    if (entries === undefined || entries.count === 0)
      entries = entriesOf(kind, changed === undefined ? value : null);
    const fitting = entries?.kind === kind ? entries : undefined;
    if (fitting !== undefined) steps += stepsOf(fitting, edit.args);
    reply.reset();
    writeReply(reply, fitting ? applyEdit(edit, fitting, maxBytes) : WRONG_TYPE, edit.version);
    replies.bytes(reply.view());
    if (entries?.changed === true) changed = entries;
  }
  return { next: changed?.value(), replies: keep(replies.view()) };
}

function applyEdit(edit: Edit, entries: Entries, maxBytes: number): Reply {
  const { command, args } = edit;
  const most = args.reduce((sum, { length }) => sum + length + ENTRY_BYTES, entries.size + SLACK);
  if (command.does === 'adds' && most > maxBytes)
    return errorOf(`ERR a collection holds at most ${maxBytes} bytes here`);
  return carryOut(command, entries, args, edit);
}

/** Splits the result of an `edit` into its RESP-encoded replies. */
export function repliesOf(result: Bytes): Bytes[] {
  const r = new Reader(result);
  const replies: Bytes[] = [];
  while (r.at < r.end && !r.failed) replies.push(r.bytes());
  return replies;
}
