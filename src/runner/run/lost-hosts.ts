/** Tracks hosts that become unreachable during a run, which is an unplanned fault for their nodes. */
import type { NodeName } from '../../base/operation.ts';
import type { SystemEvent } from '../../cluster/system.ts';

export interface LostHost {
  readonly host: string;
  readonly nodes: readonly NodeName[];
  /** The time at which the host became unreachable, relative to the start of the run. */
  readonly timeNs: number;
  /** The error message from ssh. */
  readonly why: string;
}

export class LostHosts {
  readonly #hosts = new Map<string, LostHost>();

  get all(): readonly LostHost[] {
    return [...this.#hosts.values()];
  }

  get nodes(): readonly NodeName[] {
    return this.all.flatMap(({ nodes }) => nodes);
  }

  /** Handles a node's exit, and returns whether it was caused by the loss of its host. */
  take({ lost, node, log }: Extract<SystemEvent, { type: 'exit' }>, timeNs: number): boolean {
    if (lost === undefined) return false;
    const lostHost = this.#hosts.get(lost) ?? {
      host: lost,
      nodes: [],
      timeNs,
      why: log.at(-1) ?? '',
    };
    this.#hosts.set(lost, { ...lostHost, nodes: [...lostHost.nodes, node] });
    return true;
  }
}

export function lostText({ host, nodes, timeNs, why }: LostHost): string {
  const timeText = `${(timeNs / 1e9).toFixed(1)} s into the run`;
  return `the host ${host} became unreachable ${timeText}, along with ${nodes.join(' and ')} (${why}); the verdict covers the other nodes`;
}
