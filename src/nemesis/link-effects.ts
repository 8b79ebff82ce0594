/**
 * Defines the effects of a fault on one direction of a link. On real clusters the link proxy applies them to frames and
 * the kernel to packets. The simulator implements both itself.
 */
import type { NodeName } from '../base/operation.ts';
import type { Random } from '../base/random.ts';
import { random } from '../base/random.ts';
import type { Delay } from './distribution.ts';
import type { FaultFields } from './selection.ts';

/** An effect on the frames of a link. */
export type Effect =
  /** Drops every frame and refuses new connections. */
  | { readonly kind: 'cut' }
  /** Drops protocol frames in this direction but passes link control frames. */
  | { readonly kind: 'mute' }
  /** Delays every frame, preserving order. */
  | ({ readonly kind: 'delay' } & Delay)
  /** Limits the throughput. Frames queue in order. */
  | { readonly kind: 'rate'; readonly bytesPerMs: number }
  /** These effects drop, duplicate or hold back individual protocol frames. */
  | { readonly kind: 'lose'; readonly percent: number }
  | { readonly kind: 'repeat'; readonly percent: number; readonly delayMs: number }
  | ({
      readonly kind: 'hold';
      readonly counter: 'messagesDelayed' | 'messagesReordered';
      readonly percent: number;
    } & Delay);

/** An effect on the packets of a link. `percent` is in the range (0, 100]. */
export type PacketEffect =
  /** Drops every packet. */
  | { readonly type: 'cut' }
  /** Drops a share of the packets in bursts of `burst`. A burst of 1 means independent losses. */
  | { readonly type: 'lose'; readonly percent: number; readonly burst: number }
  /** Delays packets. Those with different delays may overtake each other. */
  | ({ readonly type: 'delay' } & Delay)
  /** Limits the rate to `kbit` per second. Packets queue, and are dropped when the queue is full. */
  | { readonly type: 'rate'; readonly kbit: number }
  /** Holds back a share of the packets while the others pass. */
  | { readonly type: 'reorder'; readonly percent: number; readonly delayMs: number }
  /** Sends a share of the packets twice. */
  | { readonly type: 'duplicate'; readonly percent: number }
  /** Flips one bit in a share of the packets. TCP and UDP detect this by checksum and drop them. */
  | { readonly type: 'corrupt'; readonly percent: number };

/** An effect that is active on one direction of a link, with its random generator and counters. */
export interface ActiveEffect<E = Effect> {
  readonly id: number;
  readonly effect: E;
  readonly random: Random;
  /** The counters are shared by all links of the fault. */
  readonly counters: Record<string, number>;
}

/** Activates an effect on one direction of a link. Its generator is seeded from the fault and the link. */
export function activate<E>(
  fault: Pick<FaultFields, 'id' | 'params'>,
  effect: E,
  link: readonly [NodeName, NodeName],
  counters: Record<string, number>,
): ActiveEffect<E> {
  const seed = `${fault.params['seed'] ?? 0}/${fault.id}/${link.join('>')}`;
  return { id: fault.id, effect, random: random(seed), counters };
}

/** Increments one of a fault's counters. */
export function count(active: ActiveEffect<unknown>, name: string, by = 1): void {
  active.counters[name] = (active.counters[name] ?? 0) + by;
}
