/** Delays messages and cuts links. The network only decides when messages arrive; the driver delivers them. */
import type { NodeId } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Ratio } from '../../runner/plan/sim-conditions.ts';

/** The latency model of a link. */
export interface LinkModel {
  /** The delay is uniformly distributed from `minUs` to `minUs + spanUs`. */
  readonly minUs: number;
  readonly spanUs: number;
  /** The fraction of messages that take up to `slowFactor` times longer. */
  readonly slow: Ratio;
  readonly slowFactor: number;
  /** Whether messages on a link are delivered in order, as on a TCP connection. */
  readonly ordered: boolean;
}

/** Decides when messages arrive. */
export interface NetworkModel {
  /** Returns a message's arrival time in true µs, or undefined if it is lost. It is called once per message. */
  arrival(from: NodeId, to: NodeId, nowUs: number, message: unknown): number | undefined;
  /** Returns the arrival time of a duplicate, if there is one. It is called immediately after `arrival`. */
  repeatArrival?(from: NodeId, to: NodeId, nowUs: number): number | undefined;
  /**
   * Returns false if a message that arrives on this link now should be dropped. If this method is missing, no message
   * is dropped on arrival.
   */
  passes?(from: NodeId, to: NodeId): boolean;
}

export class Network implements NetworkModel {
  readonly #model: LinkModel;
  readonly #nodes: number;
  readonly #random: Random;
  /** The number of faults that currently cut each link. */
  readonly #cuts: Uint8Array;
  readonly #lastArrival: Float64Array;

  constructor(nodes: number, model: LinkModel, random: Random) {
    this.#nodes = nodes;
    this.#model = model;
    this.#random = random;
    this.#cuts = new Uint8Array(nodes * nodes);
    this.#lastArrival = new Float64Array(nodes * nodes);
  }

  /** Cuts one direction of a link. Cuts are counted, so each needs its own `heal`. */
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
    const model = this.#model;
    let delay = model.minUs + (model.spanUs > 0 ? this.#random.below(model.spanUs) : 0);
    if (occurs(this.#random, model.slow)) delay *= 1 + this.#random.below(model.slowFactor);
    const arrivalUs = nowUs + delay;
    if (!model.ordered) return arrivalUs;
    const link = from * this.#nodes + to;
    const orderedArrivalUs = Math.max(arrivalUs, this.#lastArrival[link] as number);
    this.#lastArrival[link] = orderedArrivalUs;
    return orderedArrivalUs;
  }
}

export function occurs(random: Random, [numerator, denominator]: Ratio): boolean {
  return numerator > 0 && random.chance(numerator, denominator);
}

/** Returns a message's type, which is one of the `kinds` of its protocol's codec. */
export function getMessageType(message: unknown): string {
  return (message as { readonly kind: string }).kind;
}
