/** Decides which clients a replica serves. */
import { hash, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import { isOpenedBy, OTHER_USER_ERROR } from '../../cluster/local/socket-owner.ts';

export interface AccessOptions {
  readonly password?: string | undefined;
  /** Whether a replica without a password serves only loopback and unix sockets. The default is true. */
  readonly protectedMode?: boolean | undefined;
  /** The only user apart from root who may connect over loopback. By default, all users may. */
  readonly owner?: number | undefined;
}

const LOOPBACK = /^(?:::1$|(?:::ffff:)?127\.)/;
const PROTECTED_MODE_ERROR =
  'DENIED this replica has no password, so it serves only loopback and unix sockets (protected mode). Restart it with --password-file or HERMES_PASSWORD, or with --no-protected-mode if every client that can reach it is trusted';

export class ClientAccess {
  readonly servesRemoteClients: boolean;
  /** Digests have equal lengths, so the time of a comparison reveals nothing. */
  readonly #digest: Buffer | undefined;
  readonly #owner: number | undefined;

  constructor({ password, protectedMode = true, owner }: AccessOptions = {}) {
    this.#digest = password ? hash('sha256', password, 'buffer') : undefined;
    this.servesRemoteClients = this.hasPassword || !protectedMode;
    this.#owner = owner;
  }

  get hasPassword(): boolean {
    return this.#digest !== undefined;
  }

  /** As in Redis, the only user is `default`, who may give any password if there is none. */
  acceptsLogin(user: string | undefined, password: Uint8Array): boolean {
    if (user !== 'default') return false;
    return !this.#digest || timingSafeEqual(this.#digest, hash('sha256', password, 'buffer'));
  }

  /** Returns the error with which a TCP connection must be rejected, if any. */
  async findRejection(socket: Socket): Promise<string | undefined> {
    const isFromLoopback = LOOPBACK.test(socket.remoteAddress ?? '');
    if (!isFromLoopback && !this.servesRemoteClients) return PROTECTED_MODE_ERROR;
    // A local client may connect to loopback from another address, and a connection that was reset has none.
    const isLocal = isFromLoopback || LOOPBACK.test(socket.localAddress ?? '::1');
    if (!isLocal || this.#owner === undefined) return undefined;
    return (await isOpenedBy(socket, [this.#owner])) ? undefined : OTHER_USER_ERROR;
  }
}
