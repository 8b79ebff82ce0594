import { connect } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { encodeRequest, type Reply, ReplyParser } from '../../cluster/wire/resp.ts';
import type { Replica } from './host-command.ts';
import { handleHostCommand } from './client-commands.ts';
import { ClientServer } from './client-server.ts';

/** A stub with only the replica methods that these commands use. */
const replica = { status: () => ({ version: '1.0.0' }) } as Replica;
/** The keys that were written, in order. */
let written: string[] = [];
let server: ClientServer;

beforeAll(async () => {
  server = new ClientServer({
    onRequest: ({ id, command }) => {
      written.push(String(command.key));
      server.reply(id, { type: 'done' });
    },
    onGone: () => {},
    handleHostCommand: (session, name, args) => handleHostCommand(replica, session, name, args),
    wake: () => setImmediate(() => server.flush()),
  });
  await server.listen({ host: '127.0.0.1', port: 0 });
});
afterAll(() => server.close());
beforeEach(() => {
  written = [];
});

/** Sends the lines in one write and returns the replies: an error's message, or `ok` for anything else. */
function sendLines(lines: readonly string[], inline = false): Promise<string[]> {
  const socket = connect(server.port as number, '127.0.0.1');
  const parser = new ReplyParser();
  const got: Reply[] = [];
  socket.write(
    inline
      ? lines.map((line) => `${line}\r\n`).join('')
      : Buffer.concat(lines.map((line) => encodeRequest(line.split(' ')))),
  );
  return new Promise((resolve) => {
    socket.on('data', (piece: Buffer) => {
      parser.push(piece);
      for (let reply = parser.next(); reply !== undefined; reply = parser.next()) got.push(reply);
      if (got.length < lines.length) return;
      socket.destroy();
      resolve(got.map((r) => (r.type === 'error' ? `${r.code} ${r.message}` : 'ok')));
    });
  });
}

describe.each([
  ['arrays', false],
  ['inline commands', true],
])('a transaction from %s', (_name, inline) => {
  test.each(['RESP2', 'RESP3'])('is rejected as a whole (%s)', async (version) => {
    const lines = ['SET a 1', 'MULTI', 'SET b 2', 'PING', 'NOPE', 'SET c', 'EXEC', 'SET d 4'];
    const [, ...replies] = await sendLines([`HELLO ${version.at(-1)}`, ...lines], inline);
    expect(written).toEqual(['a', 'd']);
    expect(replies).toEqual([
      'ok',
      expect.stringMatching(/^ERR transactions are not supported.*without MULTI.*pipeline/),
      ...Array.from({ length: 4 }, () =>
        expect.stringMatching(/^ERR command not executed.*DISCARD/),
      ),
      expect.stringMatching(/^EXECABORT no command was executed.*without MULTI/),
      'ok',
    ]);
  });
});

test('DISCARD and RESET end a rejected transaction, a second MULTI does not, and WATCH suggests an alternative', async () => {
  const replies = await sendLines([
    'MULTI',
    'SET a 1',
    'MULTI',
    'SET b 1',
    'DISCARD',
    'SET c 1',
    'multi',
    'SET d 1',
    'RESET',
    'SET e 1',
    'EXEC',
    'DISCARD',
    'WATCH k',
    'UNWATCH',
  ]);
  expect(written).toEqual(['c', 'e']);
  expect(replies.slice(-4)).toEqual([
    'ERR EXEC without MULTI',
    'ERR DISCARD without MULTI',
    expect.stringMatching(/IFEQ/),
    'ok',
  ]);
});

test('executes a write only outside a rejected MULTI, for any sequence of commands', async () => {
  const word = fc.constantFrom('SET', 'SET', 'MULTI', 'EXEC', 'DISCARD', 'WATCH k', 'EXEC x');
  await fc.assert(
    fc.property(fc.array(word, { minLength: 1, maxLength: 30 }), async (words) => {
      written = [];
      const lines = words.map((w, i) => (w === 'SET' ? `SET k${i} v` : w));
      const replies = await sendLines(lines);
      let open = false;
      const due: string[] = [];
      for (const [i, w] of words.entries()) {
        if (w === 'SET' && !open) due.push(`k${i}`);
        if (w === 'SET') expect(replies[i] === 'ok').toBe(!open);
        if (w === 'MULTI') open = true;
        else if (w === 'EXEC' || w === 'DISCARD') open = false;
      }
      expect(written).toEqual(due);
    }),
    { numRuns: 60 },
  );
});
