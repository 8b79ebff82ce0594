/**
 * Corrects the replies to collection commands where they differ from those of Redis. The replica that received the
 * command does this, because the size of the replicated replies limits a batch of edits, and so must be the same in all
 * releases.
 */
import type { Writer } from '../../../base/bytes.ts';
import { latin1Bytes } from '../../../base/encodings.ts';
import type { Bytes } from '../../../base/operation.ts';
import { type Reply, ReplyParser, type RespVersion } from '../../../cluster/wire/resp.ts';
import { formatDouble, writeReply } from '../resp-write.ts';
import { type CollectionCommand, executeCommand } from './collections.ts';
import { unpackEdit } from './edits.ts';
import { Entries } from './entries.ts';
import { parseScore } from './scores.ts';

const NULL_ARRAY = latin1Bytes('*-1\r\n');
const MINUS = 45;

export function writeCollectionReply(
  w: Writer,
  reply: Reply,
  {
    command,
    args,
    version,
  }: { command: CollectionCommand; args: readonly Bytes[]; version: RespVersion },
): void {
  if (reply.type === 'null' && version === 2 && command.returnsArray?.(args) === true)
    return w.raw(NULL_ARRAY);
  // Redis validates the arguments before the type of the key, as it does for an absent key.
  const onAbsentKey =
    reply.type === 'error' && reply.code === 'WRONGTYPE'
      ? executeCommand(command, new Entries(command.kind, null), args, {
          version,
          nowMs: 1,
          seed: 0,
        })
      : undefined;
  writeReply(w, onAbsentKey?.type === 'error' ? onAbsentKey : reply, version, formatScore);
}

/** Writes the encoded reply to a packed edit. Only an error, a null or a score can need a correction. */
export function writeEditReply(w: Writer, encoded: Bytes, name: string, packedEdit: Bytes): void {
  const hasScores = name.startsWith('zpop');
  if (!hasScores && encoded[0] !== MINUS && encoded[1] !== MINUS) return w.raw(encoded);
  const parser = new ReplyParser();
  parser.push(encoded);
  const reply = parser.next() as Reply;
  writeCollectionReply(w, hasScores ? restoreScores(reply) : reply, unpackEdit(packedEdit));
}

/** RESP2 encodes each score as a string that follows its member. */
function restoreScores(reply: Reply): Reply {
  if (reply.type !== 'array') return reply;
  const items = reply.items.map((item, i): Reply =>
    i % 2 === 1 && item.type === 'bulk' ? { type: 'double', value: parseScore(item.value) } : item,
  );
  return { type: 'array', items };
}

/** Redis switches to an exponent at 18 digits, and JavaScript only at 22. */
function formatScore(score: number): string {
  return Number.isFinite(score) && Math.abs(score) >= 1e17
    ? score.toExponential()
    : formatDouble(score);
}
