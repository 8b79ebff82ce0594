/** The per-connection state that `CLIENT` reports. */
import type { RespVersion } from '../../cluster/wire/resp.ts';
import type { ClientAccess } from './client-access.ts';

export interface ClientSession {
  readonly id: number;
  readonly address: string;
  readonly sinceMs: number;
  readonly access: ClientAccess;
  isAuthenticated: boolean;
  version: RespVersion;
  name: string;
  libName: string;
  libVersion: string;
  /** Whether a rejected `MULTI` is still open. Until `EXEC` or `DISCARD`, all commands are rejected. */
  inRejectedTransaction: boolean;
  /** Whether commands take effect in the order in which they were sent. `HERMES ORDER` changes it. */
  isOrdered: boolean;
  /** The time at which the client last sent data. */
  lastActiveMs: number;
  /** Resolves when the client has disconnected, or has closed its direction. */
  readonly ended: PromiseWithResolvers<void>;
  /** Returns the buffered bytes of unparsed requests and of unread replies. */
  held(): { readonly requests: number; readonly replies: number };
}

export function newSession(id: number, address: string, access: ClientAccess): ClientSession {
  const now = performance.now();
  return {
    id,
    address,
    sinceMs: now,
    access,
    isAuthenticated: !access.hasPassword,
    version: 2,
    name: '',
    libName: '',
    libVersion: '',
    inRejectedTransaction: false,
    isOrdered: true,
    lastActiveMs: now,
    ended: Promise.withResolvers(),
    held: () => ({ requests: 0, replies: 0 }),
  };
}

/**
 * Formats a line of `CLIENT LIST` with all of Redis's fields, because some libraries require them. There are no
 * transactions or subscriptions (`multi=-1`, `sub=0`).
 */
export function describeSession(s: ClientSession): string {
  const seconds = (sinceMs: number): number => Math.floor((performance.now() - sinceMs) / 1000);
  const { requests, replies } = s.held();
  return [
    `id=${s.id} addr=${s.address} name=${s.name} age=${seconds(s.sinceMs)}`,
    `idle=${seconds(s.lastActiveMs)} flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 watch=0`,
    `qbuf=${requests} qbuf-free=0 argv-mem=0 obl=${replies} oll=0 omem=${replies}`,
    `tot-mem=${requests + replies} user=default redir=-1`,
    `resp=${s.version} lib-name=${s.libName} lib-ver=${s.libVersion}`,
  ].join(' ');
}
