/**
 * The `SCAN` command. A key keeps its row for as long as it exists, so a cursor is the next row and needs no state. The
 * rows supply only candidates: a write may be pending, so each is read through the protocol to learn whether it exists.
 */
import { randomBytes } from 'node:crypto';
import { latin1Bytes, latin1Text } from '../../base/encodings.ts';
import type { Key } from '../../base/operation.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import { readKind } from '../codec/value-kind.ts';
import type { ListedTable } from '../protocols/listed-table.ts';
import { array, CommandError, lowerCaseArg, parseIntegerArg } from '../resp/collections/action.ts';
import { Glob } from '../resp/glob.ts';
import { asReply } from '../resp/resp-results.ts';
import { toReply } from '../resp/resp-write.ts';
import { error, type HostRequest, type HostResult, notServing } from './host-command.ts';

/** These limits end a page after a few milliseconds, whatever its `COUNT`, so that the lease is renewed. */
export const MAX_PAGE_KEYS = 1000;
export const MAX_PAGE_ROWS = 16_384;
/** The work of a page is the length of its keys plus the steps of the pattern. */
const MAX_PAGE_WORK = 256 * 1024;
/** A page cannot end within a key, so one match may take this many steps, or about 100 ms. */
const MAX_MATCH_STEPS = 8_000_000;
const DEFAULT_COUNT = 10;

interface ScanOptions {
  count: number;
  glob: Glob;
  type?: string;
}

/**
 * Returns the number that one incarnation adds to a row to form a cursor. It is random, so a cursor from elsewhere is
 * valid only with a probability of rows / 2^52. Cursors stay below 2^53, because some clients parse them as doubles.
 */
export function drawCursorBase(): number {
  return Number(randomBytes(8).readBigUInt64LE() >> 12n);
}

export function scan({ replica, args, words }: HostRequest): HostResult {
  const table = replica.keyTable();
  if (table === undefined) return error('SCAN is supported only by the protocols hermes and craq');
  try {
    const cursor = parseCursor(words[0] as string);
    const options = parseOptions(args);
    const state = replica.state();
    if (state !== 'serving') return notServing(state);
    const start = cursor === 0 ? 0 : toRow(cursor, replica.cursorBase, table);
    const { keys, end } = listPage(table, start, options);
    return readPage(keys, end === table.rowCount ? 0 : replica.cursorBase + end, options);
  } catch (thrown) {
    if (!(thrown instanceof CommandError)) throw thrown;
    return error(thrown.message);
  }
}

function parseCursor(word: string): number {
  if (!/^([+-]?\d+)?$/.test(word) || Number(word) >= 2 ** 64)
    throw new CommandError('invalid cursor');
  return Number(word);
}

function parseOptions(args: readonly Uint8Array[]): ScanOptions {
  const options: ScanOptions = { count: DEFAULT_COUNT, glob: new Glob('*') };
  for (let at = 1; at < args.length; at += 2) {
    const name = lowerCaseArg(args[at]);
    const value = args[at + 1];
    if (value === undefined) throw new CommandError('syntax error');
    if (name === 'count') options.count = Number(parseIntegerArg(value));
    else if (name === 'match') options.glob = new Glob(latin1Text(value));
    else if (name === 'type') options.type = lowerCaseArg(value);
    else throw new CommandError('syntax error');
    if (options.count < 1) throw new CommandError('syntax error');
  }
  return options;
}

function toRow(cursor: number, base: number, { rowCount }: ListedTable): number {
  if (cursor > base && cursor < base + rowCount) return cursor - base;
  throw new CommandError(
    'invalid cursor: it is not from this replica, or the replica has restarted; start again with 0',
  );
}

/** Returns the matching keys in the rows from `start`, and the first row that was not examined. */
function listPage(
  table: ListedTable,
  start: number,
  { count, glob }: ScanOptions,
): { keys: Key[]; end: number } {
  const keys: Key[] = [];
  const lastEnd = Math.min(table.rowCount, start + MAX_PAGE_ROWS);
  let keysLeft = Math.min(count, MAX_PAGE_KEYS);
  let keyBytes = 0;
  let end = start;
  while (end < lastEnd && keysLeft > 0 && keyBytes + glob.steps < MAX_PAGE_WORK) {
    const key = table.keyAt(end++);
    if (key === undefined) continue;
    keysLeft--;
    keyBytes += key.length;
    const isMatch = glob.matches(key, MAX_MATCH_STEPS);
    if (isMatch === undefined)
      throw new CommandError(`the pattern is too slow to match a key of ${key.length} bytes`);
    if (isMatch) keys.push(key);
  }
  return { keys, end };
}

function readPage(keys: readonly Key[], cursor: number, { type }: ScanOptions): HostResult {
  const toPage = (values: readonly (Uint8Array | null)[]): Reply => {
    const found = keys.filter((_, i) => hasType(values[i] ?? null, type));
    return { type: 'array', items: [toReply(String(cursor)), array(found.map(latin1Bytes))] };
  };
  if (keys.length === 0) return toPage([]);
  return { commands: keys.map((key) => ({ f: 'get', key })), write: asReply(toPage) };
}

function hasType(value: Uint8Array | null, type: string | undefined): boolean {
  return value !== null && (type === undefined || type === (readKind(value) ?? 'string'));
}
