/** Forwards a connection unchanged to the first of several destinations that accepts it. */
import { connect, type NetConnectOpts, type Socket } from 'node:net';

/** A destination for forwarding: an address, or a function that opens the connection. */
type Destination = NetConnectOpts | (() => Socket);

/** Forwards `incoming` to the first destination that accepts the connection, or closes it if none does. */
export function forward(incoming: Socket, [destination, ...others]: readonly Destination[]): void {
  // A client may close its side after its last request, and still wait for the response.
  incoming.allowHalfOpen = true;
  incoming.on('error', () => incoming.destroy()).pause();
  if (destination === undefined || incoming.destroyed) return void incoming.destroy();
  const outgoing = typeof destination === 'function' ? destination() : connect(destination);
  const next = (): void => forward(incoming, others);
  outgoing.once('error', next);
  outgoing.once('connect', () => {
    outgoing.off('error', next);
    outgoing.on('error', () => incoming.destroy());
    outgoing.on('close', () => incoming.destroySoon());
    incoming.on('close', () => outgoing.destroySoon());
    incoming.pipe(outgoing);
    outgoing.pipe(incoming);
  });
}
