/** Adds members to a simulated cluster and removes them. */
import { nodeId } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus, Result } from '../../base/operation.ts';
import { COME_WITHIN_MS, GO_WITHIN_MS } from '../../harness/nemesis/kinds/member.ts';
import type { Members } from '../../harness/nemesis/place.ts';
import { now, told, type Work } from '../../harness/nemesis/work.ts';
import type { Driver } from './driver.ts';
import type { FaultyNetwork } from './faulty-network.ts';
import type { SimulatedNodes } from './simulated-nodes.ts';

/** The polling interval, and the time after which a command without a response is repeated, in µs. */
const LOOK_US = 20_000;
const SAY_AGAIN_US = 1_000_000;

type Done = (did: boolean) => void;

export class SimulatedMembers implements Members {
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;
  /** The response callbacks of admin commands, by command id. */
  readonly #answers = new Map<number, (result: Result) => void>();

  constructor(driver: Driver<FaultyNetwork>, nodes: SimulatedNodes) {
    this.#driver = driver;
    this.#nodes = nodes;
    driver.ordered = (id, result) => {
      this.#answers.get(id)?.(result);
      this.#answers.delete(id);
    };
  }

  view(): Work<Pick<NodeStatus, 'epoch' | 'members'>> {
    return now(() => this.#view());
  }

  comes(node: NodeName): Work<boolean> {
    const serves = ({ state }: NodeStatus): boolean => state === 'serving';
    return told((done) => this.#change(node, 'JOIN', serves, COME_WITHIN_MS * 1000, done));
  }

  goes(node: NodeName): Work<boolean> {
    const left = ({ state }: NodeStatus): boolean => state === 'left';
    return told((done) => this.#change(node, 'LEAVE', left, GO_WITHIN_MS * 1000, done));
  }

  /** A serving node is already in the view, so only a removal has to be waited for. */
  has(node: NodeName, wanted: boolean): Work<boolean> {
    const isIn = (): boolean => this.#view().members.some(({ id }) => id === nodeId(node));
    return told((done) => {
      if (wanted) done(isIn());
      else this.#until(GO_WITHIN_MS * 1000, () => !isIn(), done);
    });
  }

  add(): Work<NodeName> {
    return now(() => {
      const name = this.#nodes.add();
      if (name === undefined)
        throw new Error('Cannot add a node: the cluster has reached its maximum size');
      return name;
    });
  }

  remove(node: NodeName): Work<void> {
    return now(() => this.#nodes.remove(node));
  }

  /** Sends a command until it has taken effect, repeating it after a rejection or a restart of the node. */
  #change(
    name: NodeName,
    word: string,
    isTrue: (status: NodeStatus) => boolean,
    withinUs: number,
    done: Done,
  ): void {
    const { world } = this.#driver;
    const id = nodeId(name) as NodeId;
    let saidUs = -Infinity;
    let life = -1;
    const say = (): void => {
      const number = world.stepId + 1;
      saidUs = world.atUs;
      life = world.hosts[id]?.incarnation ?? 0;
      this.#answers.set(number, (result) => {
        if (result.type === 'error') saidUs = Math.min(saidUs, world.atUs - SAY_AGAIN_US + 100_000);
      });
      world.admin(id, [word]);
    };
    this.#until(
      withinUs,
      () => {
        const status = this.#nodes.status(name);
        if (status === undefined) return false;
        if (saidUs > -Infinity && isTrue(status)) return true;
        if (world.atUs - saidUs >= SAY_AGAIN_US || life !== status.incarnation) say();
        return false;
      },
      done,
    );
  }

  #until(withinUs: number, isTrue: () => boolean, done: Done): void {
    const { world } = this.#driver;
    const endUs = world.atUs + withinUs;
    const look = (): void => {
      if (isTrue()) done(true);
      else if (world.atUs >= endUs) done(false);
      else this.#driver.at(world.atUs + LOOK_US, look);
    };
    look();
  }

  /** Returns the latest view that any node reports. */
  #view(): Pick<NodeStatus, 'epoch' | 'members'> {
    const none: Pick<NodeStatus, 'epoch' | 'members'> = { epoch: 0, members: [] };
    return this.#nodes.statuses().reduce((a, b) => (b.epoch > a.epoch ? b : a), none);
  }
}
