/** Passes a reusable buffer to a socket without copying it. */
import type { Socket } from 'node:net';
import { Writer } from '../../base/bytes.ts';

const INITIAL_BYTES = 1024;

export function newSendBuffer(): Writer {
  return new Writer(INITIAL_BYTES);
}

/**
 * Writes the contents of `w`, and returns an empty buffer for the next write. That is `w` itself, unless it has grown
 * beyond `maxBytes`, or the socket still refers to it because the kernel did not accept everything at once.
 */
export function flushBuffer(socket: Socket, w: Writer, maxBytes: number): Writer {
  socket.write(w.view());
  if (socket.writableLength > 0 || w.buffer.length > maxBytes) return newSendBuffer();
  w.reset();
  return w;
}
