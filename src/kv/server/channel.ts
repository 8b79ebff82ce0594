/**
 * Reads and writes a socket without Node.js streams, which cost more than the system calls for small messages. Node.js has
 * no public interface for this on accepted sockets, so a socket without the expected handle uses the stream instead.
 */
import { writeSync } from 'node:fs';
import {
  type BoundSocket,
  connect,
  Socket,
  type SocketConstructorOpts,
  type TcpNetConnectOpts,
} from 'node:net';
import { Writer } from '../../base/bytes.ts';

const INITIAL_BYTES = 1024;
/** All sockets read into this buffer, and each chunk is copied out before the next read. */
const READ_BUFFER = Buffer.allocUnsafeSlow(64 * 1024);

type SocketInternals = { _handle?: { readonly fd?: number } | null };

export function newSendBuffer(): Writer {
  return new Writer(INITIAL_BYTES);
}

export class Channel {
  readonly socket: Socket;
  #fd: number | undefined;

  /** Takes over an accepted socket that has not been read from, or connects to an address. */
  constructor(source: Socket | TcpNetConnectOpts, onData: (chunk: Uint8Array) => void) {
    const callback = (length: number): boolean => {
      const chunk = Buffer.allocUnsafe(length);
      READ_BUFFER.copy(chunk, 0, 0, length);
      onData(chunk);
      return true;
    };
    const onread = { buffer: READ_BUFFER, callback };
    this.socket =
      source instanceof Socket ? reopen(source, { onread }) : connect({ ...source, onread });
    this.socket.setNoDelay(true).on('data', onData).resume();
  }

  /**
   * Writes the contents of `w`, and returns an empty buffer for the next write. That is `w` itself, unless it has grown
   * beyond `maxBytes`, or the socket still refers to it because the kernel did not accept everything at once.
   */
  flush(w: Writer, maxBytes: number): Writer {
    const written = this.#tryWrite(w);
    if (written < w.length) this.socket.write(w.buffer.subarray(written, w.length));
    if (written < w.length || w.buffer.length > maxBytes) return newSendBuffer();
    w.reset();
    return w;
  }

  /** Returns the number of bytes that the kernel accepted. The stream retries the rest, and reports any error. */
  #tryWrite({ buffer, length }: Writer): number {
    const { socket } = this;
    // The descriptor of a destroyed socket may already belong to another file.
    if (!socket.writable || socket.connecting || socket.writableLength > 0) return 0;
    this.#fd ??= (socket as SocketInternals)._handle?.fd ?? -1;
    try {
      return this.#fd < 0 ? 0 : writeSync(this.#fd, buffer, 0, length);
    } catch {
      return 0;
    }
  }
}

/** Moves the connection to a new socket with these options. The server counts the old one until the new one closes. */
function reopen(accepted: Socket, options: SocketConstructorOpts): Socket {
  const internals = accepted as SocketInternals;
  const handle = internals._handle;
  if (handle?.fd === undefined || accepted.pending) return accepted;
  internals._handle = null;
  // Node accepts the handle of any socket, but its types list only a `BoundSocket`.
  const socket = new Socket({ ...options, handle: handle as unknown as BoundSocket });
  return socket.on('close', () => accepted.destroy());
}
