/**
 * Sizes the streams in an account that requires `max_bytes`, and keeps them from filling up. A full stream of NATS 2.9
 * drops its oldest messages even under the discard policy `new`, which would look like lost writes.
 */
import { Definite, type Op } from '../../src/cluster/target-api.ts';

interface Account {
  readonly storage: number;
  readonly limits: {
    readonly max_storage: number;
    readonly storage_max_stream_bytes?: number;
    readonly max_bytes_required?: boolean;
  };
}

/** The response to `$JS.API.INFO`. An account with tiers has separate limits for each replication factor. */
export interface AccountInfo extends Account {
  readonly tiers?: Readonly<Record<string, Account>>;
}

interface Capacity {
  readonly maxBytes: number;
  usedBytes: number;
  /** The largest message of each subject, if the stream keeps only the last one. */
  readonly sizes: Map<string, number> | undefined;
}

/** The server reserves a stream's size at once, so it is modest even in an unlimited account. */
const MAX_STREAM_BYTES = 64 * 2 ** 20;
/** The three streams reserve a quarter of the free storage, and leave the rest to other runs and applications. */
const STREAM_SHARE = 1 / 12;
/** This exceeds what the server stores with a message besides its subject and its value. */
const OVERHEAD_BYTES = 128;
/** A workload may fill only this share of a stream, because the final write must succeed on a healthy cluster. */
const WORKLOAD_SHARE = 0.75;
/** Only the initial check and the final write use keys from this one on. */
const FIRST_FRESH_KEY = 1_000_000_000;

/** The capacity of each stream that has a size, by its name. All clients of a stream are in this process. */
export const capacities = new Map<string, Capacity>();

/** Returns the size of a new stream, or undefined if the account requires none. */
export function chooseMaxBytes(info: AccountInfo, replicas: number): number | undefined {
  const { storage, limits } = info.tiers?.[`R${replicas}`] ?? info;
  if (limits.max_bytes_required !== true) return undefined;
  const { max_storage: total, storage_max_stream_bytes: perStream = 0 } = limits;
  const share = total > 0 ? ((total - storage) / replicas) * STREAM_SHARE : Infinity;
  const bytes = Math.min(share, perStream > 0 ? perStream : Infinity, MAX_STREAM_BYTES);
  return Math.max(1, Math.floor(bytes));
}

/**
 * Counts a message before it is sent. Throws `Definite` if the stream might not have space for it. A dequeue releases
 * no space, because even a confirmed acknowledgement does not show that every replica has removed the message.
 */
export function reserveSpace(stream: string, subject: string, { key, value }: Op): void {
  const capacity = capacities.get(stream);
  if (capacity === undefined) return;
  const bytes = Buffer.byteLength(subject + JSON.stringify(value)) + OVERHEAD_BYTES;
  const growth = bytes - (capacity.sizes?.get(subject) ?? 0);
  if (growth <= 0) return;
  if (
    capacity.usedBytes + growth >
    capacity.maxBytes * (key < FIRST_FRESH_KEY ? WORKLOAD_SHARE : 1)
  )
    throw new Definite("not sent: hermes' own write limit, derived from the account, is reached");
  capacity.usedBytes += growth;
  capacity.sizes?.set(subject, bytes);
}
