import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { retainCommand } from '../codec/borrowed-command.ts';
import { ReusableCommand } from './resp-fast-path.ts';
import { interpret } from './resp-interpret.ts';
import { RequestParser } from './resp-request.ts';
import { encodeRequest, RespError } from '../../cluster/wire/resp.ts';

/** Returns the requests in a stream and how it ends. `plain` enables the fast path. */
function parseStream(chunks: readonly Buffer[], plain: boolean): unknown[] {
  const parser = new RequestParser();
  const reused = new ReusableCommand();
  const found: unknown[] = [];
  try {
    for (const piece of chunks) {
      parser.push(piece);
      for (;;) {
        const command = plain && parser.nextFast(reused) ? reused.command : undefined;
        const args = command === undefined ? parser.next() : undefined;
        if (command === undefined && args === undefined) break;
        found.push(command ? retainCommand(command) : meaning(args as Buffer[]));
      }
    }
  } catch (error) {
    if (!(error instanceof RespError)) throw error;
    found.push(error.message);
  }
  return found;
}

function meaning(args: Buffer[]): unknown {
  const one = interpret(args);
  return one.kind === 'one' ? one.command : one.kind;
}

function cut(bytes: Buffer, cutPoints: readonly number[]): Buffer[] {
  const ends = [...cutPoints.map((position) => position % (bytes.length + 1)), bytes.length];
  let start = 0;
  return ends
    .toSorted((a, b) => a - b)
    .map((end) => bytes.subarray(start, (start = end)))
    .filter((piece) => piece.length > 0);
}

const name = fc.constantFrom(
  'GET',
  'get',
  'SET',
  'set',
  'Set',
  'DEL',
  'PING',
  'STRLEN',
  'GEX',
  'INCR',
  'incr',
  'INCX',
);
const word = fc.oneof(
  fc.string({ unit: 'binary-ascii', maxLength: 5 }),
  fc.constant('v'.repeat(300)),
);
const request = fc
  .tuple(name, fc.array(word, { maxLength: 3 }))
  .map(([first, rest]) => encodeRequest([first, ...rest]));
const cutPoints = fc.array(fc.nat(), { maxLength: 6 });

test('the fast path yields the same requests however the stream is split', async () => {
  await fc.assert(
    fc.property(fc.array(request), cutPoints, (requests, at) => {
      const bytes = Buffer.concat(requests);
      expect(parseStream(cut(bytes, at), true)).toEqual(parseStream([bytes], false));
    }),
  );
});

test('the fast path fails on an invalid stream exactly like the general parser', async () => {
  const corrupted = fc.tuple(fc.array(request, { minLength: 1 }), fc.nat(), fc.nat(255));
  await fc.assert(
    fc.property(corrupted, ([requests, at, byte]) => {
      const bytes = Buffer.concat(requests);
      bytes[at % bytes.length] = byte;
      expect(parseStream([bytes], true)).toEqual(parseStream([bytes], false));
    }),
  );
});
