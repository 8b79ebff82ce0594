/**
 * An unreplicated RESP server that uses the replica's parser and writes once per event-loop turn. Its throughput is an
 * upper bound for a replica in Node.
 *
 *     node bench/resp-ceiling.ts PORT
 */
import { latin1Text } from '../src/base/encodings.ts';
import { copyBytes } from '../src/base/memory.ts';
import { createServer } from 'node:net';
import { Writer } from '../src/base/bytes.ts';
import { RequestParser } from '../src/kv/resp/resp-request.ts';
import { writeBulk, writeNull, writeOk, writeReply } from '../src/kv/resp/resp-write.ts';

const data = new Map<string, Uint8Array>();

const server = createServer((socket) => {
  const parser = new RequestParser();
  const out = new Writer(1024);
  socket.setNoDelay(true);
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Uint8Array) => {
    parser.push(chunk);
    for (let args = parser.next(); args !== undefined; args = parser.next()) respond(args, out);
    socket.write(Buffer.from(out.view()));
    out.reset();
  });
});

function respond(args: readonly Uint8Array[], out: Writer): void {
  const [name, key, value] = args as [Uint8Array, Uint8Array | undefined, Uint8Array | undefined];
  switch (latin1Text(name).toUpperCase()) {
    case 'SET':
      data.set(latin1Text(key as Uint8Array), copyBytes(value as Uint8Array));
      return writeOk(out);
    case 'GET': {
      const found = data.get(latin1Text(key as Uint8Array));
      return found === undefined ? writeNull(out, 2) : writeBulk(out, found);
    }
    default:
      return writeReply(out, { type: 'array', items: [] }, 2);
  }
}

server.listen(Number(process.argv[2]), '127.0.0.1');
