/** The data of a connection, which `CLIENT` shows. */
import type { RespVersion } from '../../harness/wire/resp.ts';

export interface ClientSession {
  readonly id: number;
  readonly address: string;
  readonly sinceMs: number;
  version: RespVersion;
  name: string;
  libName: string;
  libVersion: string;
  /** True: `MULTI` was refused, and neither `EXEC` nor `DISCARD` has followed. Until then no command is carried out. */
  refusesAll: boolean;
  /** When bytes last came from the client. */
  heardMs: number;
  /** Bytes of requests that have not arrived in full, and of replies that the client has not taken. */
  held(): { readonly requests: number; readonly replies: number };
}

export function newSession(id: number, address: string): ClientSession {
  const now = performance.now();
  return {
    id,
    address,
    sinceMs: now,
    version: 2,
    name: '',
    libName: '',
    libVersion: '',
    refusesAll: false,
    heardMs: now,
    held: () => ({ requests: 0, replies: 0 }),
  };
}

/**
 * A line of `CLIENT LIST`. It has all fields of Redis, since some libraries need each of them. There are no
 * transactions and no subscriptions (`multi=-1`, `sub=0`).
 */
export function describeSession(s: ClientSession): string {
  const seconds = (sinceMs: number): number => Math.floor((performance.now() - sinceMs) / 1000);
  const { requests, replies } = s.held();
  return [
    `id=${s.id} addr=${s.address} name=${s.name} age=${seconds(s.sinceMs)}`,
    `idle=${seconds(s.heardMs)} flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 watch=0`,
    `qbuf=${requests} qbuf-free=0 argv-mem=0 obl=${replies} oll=0 omem=${replies}`,
    `tot-mem=${requests + replies} user=default redir=-1`,
    `resp=${s.version} lib-name=${s.libName} lib-ver=${s.libVersion}`,
  ].join(' ');
}
