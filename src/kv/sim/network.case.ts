/** Network models for tests. */
import type { NodeId } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type NetworkModel, occurs, type LinkModel, Network } from './network.ts';
import type { Ratio } from '../../runner/plan/sim-conditions.ts';

export interface LossyLinkModel extends LinkModel {
  readonly loss: Ratio;
  /** The fraction of messages that are duplicated. Each copy has its own delay. */
  readonly repeat: Ratio;
}

/** A reliable, ordered link with a delay of 100 µs. */
export const RELIABLE_LINK: LossyLinkModel = {
  minUs: 100,
  spanUs: 0,
  slow: [0, 1],
  slowFactor: 1,
  loss: [0, 1],
  repeat: [0, 1],
  ordered: true,
};

interface Link {
  readonly law: LossyLinkModel;
  readonly calm: Network;
}

/** A network that also loses and duplicates messages, with a separate model for each link. */
export class LossyNetwork implements NetworkModel {
  readonly #nodes: number;
  readonly #random: Random;
  readonly #links: readonly Link[];

  /** The model of the link from `from` to `to` is at index `from · nodes + to`. */
  constructor(nodes: number, models: readonly LossyLinkModel[], random: Random) {
    this.#nodes = nodes;
    this.#random = random;
    this.#links = models.map((model) => ({ law: model, calm: new Network(1, model, random) }));
  }

  cut(from: NodeId, to: NodeId): void {
    this.#link(from, to).calm.cut(0, 0);
  }

  heal(from: NodeId, to: NodeId): void {
    this.#link(from, to).calm.heal(0, 0);
  }

  arrival(from: NodeId, to: NodeId, nowUs: number): number | undefined {
    const { law: model, calm } = this.#link(from, to);
    const isLost = calm.isCut(0, 0) || occurs(this.#random, model.loss);
    return isLost ? undefined : calm.arrival(0, 0, nowUs);
  }

  repeatArrival(from: NodeId, to: NodeId, nowUs: number): number | undefined {
    const { law: model, calm } = this.#link(from, to);
    return occurs(this.#random, model.repeat) ? calm.arrival(0, 0, nowUs) : undefined;
  }

  #link(from: NodeId, to: NodeId): Link {
    return this.#links[from * this.#nodes + to]!;
  }
}
