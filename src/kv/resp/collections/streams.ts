/** Streams are stored as one entry per item: the two parts of its ID, then its fields and values. IDs only increase. */
import { Reader, Writer } from '../../../base/bytes.ts';
import { latin1Bytes } from '../../../base/encodings.ts';
import { firstWhere } from '../../../base/first-where.ts';
import type { Bytes } from '../../../base/operation.ts';
import type { Reply } from '../../../cluster/wire/resp.ts';
import {
  type Actions,
  array,
  bulk,
  sizeAction,
  parseIntegerArg,
  NIL,
  CommandError,
  lowerCaseArg,
  wrongArguments,
} from './action.ts';

type Id = readonly [ms: number, sequence: number];

export const STREAMS: Actions = {
  xadd: {
    arity: -5,
    does: 'adds',
    summary: 'Appends an item to a stream; the ID * is generated automatically.',
    run(stream, [idArg, ...fields], { nowMs }) {
      const word = lowerCaseArg(idArg);
      if (/^(nomkstream|maxlen|minid)$/.test(word))
        throw new CommandError('XADD has no options here');
      const last: Id = stream.count === 0 ? [0, 0] : readId(stream.at(stream.count - 1));
      const id = newId(word, last, nowMs);
      if (fields.length % 2 !== 0) throw wrongArguments('xadd');
      validateId(id, last);
      const item = new Writer(64);
      for (const number of id) item.uint(number);
      for (const field of fields) item.bytes(field);
      stream.splice(stream.count, 0, [item.view()]);
      return idReply(id);
    },
  },
  xlen: sizeAction('Returns the number of items in a stream.'),
  xrange: {
    arity: -4,
    does: 'reads',
    summary: 'Returns the items of a stream within a range of IDs, up to COUNT.',
    returnsArray: () => true,
    run(stream, [start, end, ...options]) {
      const low = parseBound(lowerCaseArg(start), 0);
      const high = parseBound(lowerCaseArg(end), Infinity);
      const limit = parseCountOption(options);
      if (limit <= 0 && stream.count > 0) return NIL;
      const id = (index: number): Id => readId(stream.at(index));
      const from = firstWhere(stream.count, (index) => !isBefore(id(index), low));
      const to = firstWhere(stream.count, (index) => isBefore(high, id(index)));
      return {
        type: 'array',
        items: stream.slice(from, Math.min(to, from + limit)).map(itemReply),
      };
    },
  },
};

/**
 * Resolves an ID. `*` uses the current time, but not less than the last item's; `MS-*` uses the next sequence number.
 */
function newId(word: string, last: Id, nowMs: number): Id {
  if (!/^(\d+-)?\*$/.test(word)) return parseId(word, 0);
  const ms = word === '*' ? Math.max(nowMs, last[0]) : parseInt(word, 10);
  return [ms, ms === last[0] ? last[1] + 1 : 0];
}

function validateId(id: Id, last: Id): void {
  if (!id.every(Number.isSafeInteger))
    throw new CommandError('the numbers of an ID end at 2^53 here');
  if (!isBefore([0, 0], id))
    throw new CommandError('The ID specified in XADD must be greater than 0-0');
  if (!isBefore(last, id))
    throw new CommandError(
      'The ID specified in XADD is equal or smaller than the target stream top item',
    );
}

/**
 * Parses a range bound. `sequence` is the default sequence number, which is 0 for the start. A leading `(` makes it
 * exclusive.
 */
function parseBound(word: string, sequence: number): Id {
  if (word === '-' || word === '+') return word === '-' ? [0, 0] : [Infinity, 0];
  if (!word.startsWith('(')) return parseId(word, sequence);
  const [ms, sequencePart] = parseId(word.slice(1), sequence);
  return [ms, sequencePart + (sequence === 0 ? 1 : -1)];
}

function parseId(word: string, sequence: number): Id {
  const [, ms, sequencePart = sequence] = /^(\d+)(?:-(\d+))?$/.exec(word) ?? [];
  if (ms === undefined)
    throw new CommandError('Invalid stream ID specified as stream command argument');
  return [Number(ms), Number(sequencePart)];
}

function parseCountOption(options: readonly Bytes[]): number {
  if (options.length === 0) return Infinity;
  if (options.length !== 2 || lowerCaseArg(options[0]) !== 'count')
    throw new CommandError('syntax error');
  return Number(parseIntegerArg(options[1]));
}

function isBefore(a: Id, b: Id): boolean {
  return a[0] === b[0] ? a[1] < b[1] : a[0] < b[0];
}

function readId(entry: Bytes, r = new Reader(entry)): Id {
  return [r.uint(), r.uint()];
}

function itemReply(entry: Bytes): Reply {
  const r = new Reader(entry);
  const id = readId(entry, r);
  const fields: Bytes[] = [];
  while (r.at < r.end && !r.failed) fields.push(r.bytes());
  return { type: 'array', items: [idReply(id), array(fields)] };
}

function idReply(id: Id): Reply {
  return bulk(latin1Bytes(id.join('-')));
}
