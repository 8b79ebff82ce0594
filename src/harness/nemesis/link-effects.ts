/**
 * What a fault can do to one direction of a link. With real replicas the link proxy does it to frames and the kernel
 * to packets; the simulator does both itself.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { random } from '../../base/random.ts';
import type { Delay } from './distribution.ts';
import type { Struck } from './strike.ts';

/** Shares are in percent, times in milliseconds. */
export type Effect =
  /** Every frame is swallowed and new connections are refused. */
  | { readonly kind: 'cut' }
  /** Protocol frames of this direction are swallowed; link control passes. */
  | { readonly kind: 'mute' }
  /** Every frame comes later, in order. */
  | ({ readonly kind: 'delay' } & Delay)
  /** No more than so many bytes in a millisecond; frames wait, in order. */
  | { readonly kind: 'rate'; readonly bytesPerMs: number }
  /** Single protocol frames: lost, sent again a little later, held while others pass. */
  | { readonly kind: 'lose'; readonly percent: number }
  | { readonly kind: 'repeat'; readonly percent: number; readonly delayMs: number }
  | ({
      readonly kind: 'hold';
      readonly counter: 'messagesDelayed' | 'messagesReordered';
      readonly percent: number;
    } & Delay);

/** What can be done to the packets of a link. `percent` is above 0 and at most 100; times are in ms. */
export type PacketEffect =
  /** Every packet is dropped. */
  | { readonly type: 'cut' }
  /** A share is dropped, in runs of `burst` packets (1: independent). */
  | { readonly type: 'lose'; readonly percent: number; readonly burst: number }
  /** `uniform`: up to `jitterMs` more. Packets that are delayed by different times overtake each other. */
  | ({ readonly type: 'delay' } & Delay)
  /** No more than `kbit` in a second: packets wait, and are dropped when too many do. */
  | { readonly type: 'rate'; readonly kbit: number }
  /** A share is held for so long while the others pass. */
  | { readonly type: 'reorder'; readonly percent: number; readonly delayMs: number }
  /** A share is sent twice. */
  | { readonly type: 'duplicate'; readonly percent: number }
  /** One bit is flipped in a share of the packets. TCP and UDP notice by the checksum, and drop them. */
  | { readonly type: 'corrupt'; readonly percent: number };

/** An effect on one direction of a link, with its random generator and what it has done so far. */
export interface ActiveEffect<E = Effect> {
  readonly id: number;
  readonly effect: E;
  readonly random: Random;
  /** Shared by all directions of the fault. */
  readonly counters: Record<string, number>;
}

/** Begins an effect on one direction of a link. The seed of its generator depends on fault and link. */
export function activate<E>(
  fault: Pick<Struck, 'id' | 'params'>,
  effect: E,
  link: readonly [NodeName, NodeName],
  counters: Record<string, number>,
): ActiveEffect<E> {
  const seed = `${fault.params['seed'] ?? 0}/${fault.id}/${link.join('>')}`;
  return { id: fault.id, effect, random: random(seed), counters };
}

/** Adds to one of the counters of a fault. */
export function count(active: ActiveEffect<unknown>, name: string, by = 1): void {
  active.counters[name] = (active.counters[name] ?? 0) + by;
}
