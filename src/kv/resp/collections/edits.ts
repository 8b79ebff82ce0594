/**
 * Commands that change a collection, as a protocol carries them: the value of an `edit` is a row of them, and its result
 * the row of their replies. Rows are joined by putting one behind the other.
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

/** A row ends when its replies are this long: with the last one and the value they fit into a frame. */
const REPLY_BYTES = 512 * 1024;

/** An entry may be this much longer than the argument that it is made of: a score, a sum, an ID. */
const SLACK = 20;

interface Edit extends Circumstances {
  readonly command: CollectionCommand;
  /** Those behind the key. */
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
 * Carries out the first edits of a row, at least one, and as many as take little time. `next` is undefined if they
 * change nothing. `maxBytes` bounds what the value may grow to.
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
    // What was emptied is gone, and may begin again as another kind.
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

/** The replies in the result of an `edit`, each in RESP. */
export function repliesOf(result: Bytes): Bytes[] {
  const r = new Reader(result);
  const replies: Bytes[] = [];
  while (r.at < r.end && !r.failed) replies.push(r.bytes());
  return replies;
}
