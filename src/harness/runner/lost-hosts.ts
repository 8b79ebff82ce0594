/** Machines that went away in mid-run, and the nodes that ran there: a fault that nobody planned. */
import type { NodeName } from '../../base/operation.ts';
import type { SystemEvent } from '../target.ts';

export interface LostHost {
  readonly host: string;
  readonly nodes: readonly NodeName[];
  /** Since the run began. */
  readonly timeNs: number;
  /** What ssh said. */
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

  /** Takes the end of a node's process. True: it ended because its machine went away. */
  take({ lost, node, log }: Extract<SystemEvent, { type: 'exit' }>, timeNs: number): boolean {
    if (lost === undefined) return false;
    const known = this.#hosts.get(lost) ?? { host: lost, nodes: [], timeNs, why: log.at(-1) ?? '' };
    this.#hosts.set(lost, { ...known, nodes: [...known.nodes, node] });
    return true;
  }
}

export function lostText({ host, nodes, timeNs, why }: LostHost): string {
  const when = `${(timeNs / 1e9).toFixed(1)} s into the run`;
  return `the machine ${host} was gone ${when}, and ${nodes.join(' and ')} with it (${why}); the verdict is on the others`;
}
