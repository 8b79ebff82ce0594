/** Locks on etcd: a lock is a key that is attached to the lease of its owner. */
import { Definite, type Op } from '../../src/cluster/target-api.ts';
import { encodeValue, type Gateway, keyName, LEASE_NOT_FOUND } from './client.ts';

/** The lease TTL in seconds, which is the minimum under etcd's default election timeout. */
const LEASE_TTL_SECONDS = 2;

/** The IDs of the leases granted to each run. Teardown needs them because leases have no names. */
const leasesByRun = new Map<string, string[]>();

/** The locks of one client. If its keepalives are late, the client loses them without being notified. */
export class LeaseLocks {
  readonly #gateway: Gateway;
  #lease: string | undefined;
  #keepalive: NodeJS.Timeout | undefined;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /**
   * Acquires or releases a lock. Throws `Definite('held')` if another client holds it, and `Definite('not held')` if a
   * release finds that the lock was lost.
   */
  async invoke({ f, key: lock }: Op, signal: AbortSignal): Promise<null> {
    const lease = (this.#lease ??= await this.#grant(signal));
    const key = keyName(this.#gateway.node, lock);
    const owner = encodeValue(lease);
    const request =
      f === 'acquire'
        ? {
            compare: [{ key, target: 'CREATE', create_revision: 0 }],
            success: [{ request_put: { key, value: owner, lease } }],
          }
        : {
            compare: [{ key, target: 'VALUE', value: owner }],
            success: [{ request_delete_range: { key } }],
          };
    const { succeeded } = await this.#gateway
      .call('kv/txn', request, signal)
      .catch((error: Error) => {
        // The lease has expired, so the next operation needs a new one.
        if (error.message === LEASE_NOT_FOUND) this.close();
        throw error;
      });
    if (succeeded !== true) throw new Definite(f === 'acquire' ? 'held' : 'not held');
    return null;
  }

  close(): void {
    clearInterval(this.#keepalive);
    this.#lease = undefined;
  }

  async #grant(signal: AbortSignal): Promise<string> {
    const { ID = '' } = await this.#gateway.call('lease/grant', { TTL: LEASE_TTL_SECONDS }, signal);
    const { run } = this.#gateway.node;
    leasesByRun.set(run, [...(leasesByRun.get(run) ?? []), ID]);
    const renew = (): void =>
      void this.#gateway
        .call('lease/keepalive', { ID }, AbortSignal.timeout(1_000))
        .catch(() => {});
    this.#keepalive = setInterval(renew, (LEASE_TTL_SECONDS * 1_000) / 4);
    return ID;
  }
}

/** Revokes the leases of the node's run that have not expired yet. */
export async function revokeLeases(gateway: Gateway, signal: AbortSignal): Promise<void> {
  const { node } = gateway;
  for (const ID of leasesByRun.get(node.run) ?? [])
    await gateway.call('lease/revoke', { ID }, signal).catch((error: Error) => {
      if (error.message !== LEASE_NOT_FOUND) throw error;
    });
  leasesByRun.delete(node.run);
}
