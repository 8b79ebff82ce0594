/** Delays messages and cuts links. The network says only when messages arrive; the driver delivers them. */
import type { NodeId } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Ratio } from '../../harness/plan/sim-conditions.ts';

/** How links treat messages. */
export interface LinkLaw {
  /** Delay: from `minUs`, evenly over `spanUs` more. */
  readonly minUs: number;
  readonly spanUs: number;
  /** This part of the messages takes up to `slowFactor` times longer. */
  readonly slow: Ratio;
  readonly slowFactor: number;
  /** True: messages of a link never overtake each other, as on one TCP connection. */
  readonly ordered: boolean;
}

/** Decides when messages arrive. */
export interface Carrier {
  /** When it arrives (true time, µs), or undefined: it is lost. Asked once for each message. */
  arrival(from: NodeId, to: NodeId, nowUs: number, message: unknown): number | undefined;
  /** When a second copy of the same message arrives, or undefined: there is none. Asked right after. */
  repeatArrival?(from: NodeId, to: NodeId, nowUs: number): number | undefined;
  /** False: what arrives now on this link is lost after all. Absent: it never is. */
  passes?(from: NodeId, to: NodeId): boolean;
}

export class Network implements Carrier {
  readonly #law: LinkLaw;
  readonly #nodes: number;
  readonly #random: Random;
  /** How many faults cut each link; 0: it is open. */
  readonly #cuts: Uint8Array;
  readonly #lastArrival: Float64Array;

  constructor(nodes: number, law: LinkLaw, random: Random) {
    this.#nodes = nodes;
    this.#law = law;
    this.#random = random;
    this.#cuts = new Uint8Array(nodes * nodes);
    this.#lastArrival = new Float64Array(nodes * nodes);
  }

  /** Cuts one direction. Cuts of one link add up: each needs its own `heal`. */
  cut(from: NodeId, to: NodeId): void {
    this.#cuts[from * this.#nodes + to]! += 1;
  }

  heal(from: NodeId, to: NodeId): void {
    if (this.isCut(from, to)) this.#cuts[from * this.#nodes + to]! -= 1;
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts[from * this.#nodes + to]! > 0;
  }

  arrival(from: NodeId, to: NodeId, nowUs: number): number | undefined {
    if (this.isCut(from, to)) return undefined;
    const law = this.#law;
    let delay = law.minUs + (law.spanUs > 0 ? this.#random.below(law.spanUs) : 0);
    if (happens(this.#random, law.slow)) delay *= 1 + this.#random.below(law.slowFactor);
    const at = nowUs + delay;
    if (!law.ordered) return at;
    const link = from * this.#nodes + to;
    const ordered = Math.max(at, this.#lastArrival[link] as number);
    this.#lastArrival[link] = ordered;
    return ordered;
  }
}

export function happens(random: Random, [numerator, denominator]: Ratio): boolean {
  return numerator > 0 && random.chance(numerator, denominator);
}
