/**
 * Changes the membership of a real cluster through its target. Each change is retried until it succeeds or times out.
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
  /** Returns the nodes' statuses, or undefined if the target does not report any. */
  statuses(): Promise<readonly NodeStatus[] | undefined>;
  /** Aborts when the cluster is stopping. */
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
    if (members === undefined) throw new Error(`${name} does not support membership changes`);
    return members;
  }

  async #view(): Promise<View> {
    const said = (await this.#reach.statuses()) ?? [];
    return said.reduce<View>((a, b) => (b.epoch > a.epoch ? b : a), { epoch: 0, members: [] });
  }

  #info(node: NodeName): NodeInfo {
    return infoOf(this.#reach.nodes().infos, node);
  }

  /** Retries `attempt` until it succeeds. Yields false on timeout or when the cluster is stopping. */
  #until(ms: number, attempt: (signal: AbortSignal) => Promise<boolean>): Work<boolean> {
    return promised(() => {
      const signal = AbortSignal.any([this.#reach.signal, AbortSignal.timeout(ms)]);
      return until(signal, AGAIN_MS, () => attempt(signal));
    });
  }
}
