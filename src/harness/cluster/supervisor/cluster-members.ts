/**
 * Changes the membership of a real cluster through its target. Each change is tried again until it succeeds or the
 * time is up.
 */
import { nodeId } from '../../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../../base/operation.ts';
import { COME_WITHIN_MS, GO_WITHIN_MS } from '../../nemesis/kinds/member.ts';
import type { Members } from '../../nemesis/place.ts';
import { promised, type Work } from '../../nemesis/work.ts';
import type { MemberChanges, NodeInfo, Target } from '../../target.ts';
import { infoOf } from '../info-of.ts';
import type { ClusterNodes } from './cluster-nodes.ts';
import { until } from './until.ts';

const AGAIN_MS = 100;

type View = Pick<NodeStatus, 'epoch' | 'members'>;

export interface MembersReach {
  target(): Promise<Target>;
  nodes(): ClusterNodes;
  /** Undefined: the target reports none. */
  statuses(): Promise<readonly NodeStatus[] | undefined>;
  /** Aborted when the cluster is being stopped. */
  readonly signal: AbortSignal;
}

export class ClusterMembers implements Members {
  readonly #reach: MembersReach;

  constructor(reach: MembersReach) {
    this.#reach = reach;
  }

  view(): Work<View> {
    return promised(async () => {
      await this.#changes();
      return this.#view();
    });
  }

  comes(node: NodeName): Work<boolean> {
    return this.#until(COME_WITHIN_MS, async (signal) => {
      await (await this.#changes()).join(this.#info(node), signal);
      return true;
    });
  }

  goes(node: NodeName): Work<boolean> {
    return this.#until(GO_WITHIN_MS, async (signal) => {
      await (await this.#changes()).leave(this.#info(node), signal);
      return true;
    });
  }

  has(node: NodeName, wanted: boolean): Work<boolean> {
    return this.#until(GO_WITHIN_MS, async () => {
      const { members } = await this.#view();
      return members.some(({ id }) => id === nodeId(node)) === wanted;
    });
  }

  add(): Work<NodeName> {
    return promised(async () => {
      const { name } = await this.#reach.nodes().add(await this.#reach.target());
      return name;
    });
  }

  remove(node: NodeName): Work<void> {
    return promised(() => this.#reach.nodes().remove(node));
  }

  async #changes(): Promise<MemberChanges> {
    const { name, members } = await this.#reach.target();
    if (members === undefined) throw new Error(`the members of ${name} are fixed`);
    return members;
  }

  async #view(): Promise<View> {
    const said = (await this.#reach.statuses()) ?? [];
    return said.reduce<View>((a, b) => (b.epoch > a.epoch ? b : a), { epoch: 0, members: [] });
  }

  #info(node: NodeName): NodeInfo {
    return infoOf(this.#reach.nodes().infos, node);
  }

  /** Repeats `attempt` until it succeeds. False: it did not in time, or the cluster is being stopped. */
  #until(ms: number, attempt: (signal: AbortSignal) => Promise<boolean>): Work<boolean> {
    return promised(() => {
      const signal = AbortSignal.any([this.#reach.signal, AbortSignal.timeout(ms)]);
      return until(signal, AGAIN_MS, () => attempt(signal));
    });
  }
}
