/**
 * A port on this machine that leads to a member. It is closed while the member is down, because a client can conclude
 * that its request had no effect only if its connection is refused.
 */
import { once } from 'node:events';
import type { Server } from 'node:net';
import { waitUntil } from '../../base/timers.ts';
import { LOOPBACK, portOf } from '../ports.ts';
import { guardsBlock } from './client-ports.ts';

const POLLING = { intervalMs: 5, maxIntervalMs: 50 };

export class ForwardedPort {
  readonly #server: Server;
  readonly #port: number;
  #isUsed = false;
  #closings = 0;

  constructor(server: Server) {
    this.#server = server.once('connection', () => (this.#isUsed = true));
    this.#port = portOf(server);
  }

  /** A closed port is not reserved, so it stays open if no client uses it or if it keeps other clusters out of a block. */
  close(): void {
    this.#closings += 1;
    if (this.#isUsed && !guardsBlock(this.#port)) this.#server.close();
  }

  /** Opens the port once the member listens, unless it is closed again first. Rejects if another process has taken it. */
  async reopen(isListening: (port: number) => Promise<boolean>): Promise<void> {
    const closings = this.#closings;
    const isObsolete = (): boolean => this.#server.listening || this.#closings !== closings;
    await waitUntil(() => isObsolete() || isListening(this.#port), POLLING);
    if (isObsolete()) return;
    const address = { host: LOOPBACK, port: this.#port, exclusive: true };
    await once(this.#server.listen(address), 'listening');
  }
}
