/**
 * The requests that wait for a pending update. They form a linked list, because an array would cost every write two more
 * cache misses.
 */
import type { PendingUpdate, Request } from './state.ts';

export function setClients(pending: PendingUpdate, clients: readonly Request[]): void {
  let next: Request | undefined;
  for (let i = clients.length - 1; i >= 0; i--) {
    const client = clients[i] as Request;
    client.nextClient = next;
    next = client;
  }
  pending.firstClient = next;
}

export function listClients(pending: PendingUpdate): Request[] {
  const clients: Request[] = [];
  for (let client = pending.firstClient; client !== undefined; client = client.nextClient)
    clients.push(client);
  return clients;
}

export function removeClient(pending: PendingUpdate, request: Request): void {
  setClients(
    pending,
    listClients(pending).filter((client) => client !== request),
  );
}
