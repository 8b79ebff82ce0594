import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** A stream that stands for a TCP socket offers that socket's method for a reset. */
export type Resettable = Duplex & { resetAndDestroy?(): unknown };

/** Destroys a connection so that its peer gets ECONNRESET. A Unix socket has no reset, and is closed. */
export function resetConnection(stream: Resettable): void {
  const isUnix = stream instanceof Socket && stream.remotePort === undefined;
  // Resetting a socket that is shutting down makes Node spin at exit.
  if (!isUnix && !stream.writableEnded && !stream.destroyed) stream.resetAndDestroy?.();
  stream.destroy();
}
