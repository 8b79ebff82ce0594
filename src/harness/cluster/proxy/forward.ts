/** Forwards a connection unchanged to the first of several destinations that accepts it. */
import { connect, type NetConnectOpts, type Socket } from 'node:net';

/** An address, or a function that opens the connection. */
type Destination = NetConnectOpts | (() => Socket);

/** Closes `incoming` if no destination accepts the connection. */
export function forward(near: Socket, destinations: readonly Destination[]): void {
  near.on('error', () => near.destroy());
  near.pause();
  attempt(near, destinations, 0);
}

function attempt(near: Socket, destinations: readonly Destination[], at: number): void {
  const destination = destinations[at];
  if (destination === undefined || near.destroyed) {
    near.destroy();
    return;
  }
  const far = typeof destination === 'function' ? destination() : connect(destination);
  const next = (): void => attempt(near, destinations, at + 1);
  far.once('error', next);
  far.once('connect', () => {
    far.off('error', next);
    far.on('error', () => near.destroy());
    far.on('close', () => near.destroySoon());
    near.on('close', () => far.destroySoon());
    near.pipe(far);
    far.pipe(near);
  });
}
