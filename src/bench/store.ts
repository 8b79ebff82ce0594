/** A cluster under benchmark, with its client addresses, processes and CPU limits. */
import { nodeName } from '../base/node-name.ts';
import type { NodeName } from '../base/operation.ts';
import { inflict, lastingFault, relieve } from '../harness/cluster/supervisor/faults.ts';
import { findHolder, type HolderClient } from '../harness/cluster/supervisor/holder-client.ts';
import { processRuntime } from '../harness/cluster/runtimes.ts';
import type { NodeInfo, System, Target } from '../harness/target.ts';
import type { CpuGroup } from './cpu-limit.ts';
import type { Address } from '../harness/cluster/testbed/network.ts';
import { memoryFolder, withState } from './memory-folder.ts';
import { groupOf } from './processes.ts';
import type { Subject } from './subject.ts';

/** A cgroup factory, or undefined if cgroups are unavailable and CPU is not limited. */
export type MakeGroup = ((name: string) => CpuGroup) | undefined;

export type Victim = 'leader' | 'follower';

let opened = 0;

export class Store {
  readonly subject: Subject;
  readonly nodes: readonly Address[];
  readonly #infos: readonly NodeInfo[];
  readonly #target: Target;
  readonly #system: System;
  readonly #holder: HolderClient;
  readonly #groups: readonly CpuGroup[];

  private constructor(
    subject: Subject,
    target: Target,
    infos: readonly NodeInfo[],
    system: System,
    holder: HolderClient,
    makeGroup: MakeGroup,
  ) {
    this.subject = subject;
    this.nodes = infos.map(({ host, port }) => ({ host, port }));
    this.#target = target;
    this.#infos = infos;
    this.#system = system;
    this.#holder = holder;
    const groups = makeGroup && system.nodes.map((node) => makeGroup(`${holder.name}-${node}`));
    this.#groups = groups ?? [];
  }

  /** Starts the cluster. Its files are on tmpfs unless it must sync to disk. */
  static open(
    subject: Subject,
    nodes: number,
    makeGroup: MakeGroup,
    signal: AbortSignal,
    timeScale = 1,
  ): Promise<Store> {
    const name = `bench-${process.pid}-${++opened}`;
    const folder = subject.durability === 'synced to disk' ? undefined : memoryFolder();
    const options = {
      name,
      nodes: Array.from({ length: nodes }, (_, id) => nodeName(id)),
      links: 'direct',
    } as const;
    return withState(folder, async () => {
      const target = subject.target(timeScale);
      const system = await processRuntime.open(target, options, () => {}, signal);
      try {
        const holder = await findHolder(name);
        if (holder === undefined)
          throw new Error(`Cluster ${name} exited immediately after starting.`);
        const infos = (await holder.call('describe', {})).nodes;
        return new Store(subject, target, infos, system, holder, makeGroup);
      } catch (error) {
        await system.stop();
        throw error;
      }
    });
  }

  /** Limits each node to `cores`, or removes the limit if it is undefined. Returns each node's processes. */
  async limit(cores: number | undefined): Promise<readonly (readonly number[])[]> {
    const { nodes } = await this.#holder.call('describe', {});
    const processes = nodes.map(({ pid }) => (pid === null ? [] : groupOf(pid)));
    for (const [i, group] of this.#groups.entries()) {
      group.take(processes[i] ?? []);
      group.limit(cores);
    }
    return processes;
  }

  /** Chooses the node to kill: the leader, if there is one, or a follower. */
  async victim(who: Victim): Promise<NodeName> {
    const leader = await this.#target.leader?.(this.#infos);
    const names = this.#infos.map(({ name }) => name);
    if (who === 'leader') return leader ?? (names[0] as NodeName);
    return names.findLast((name) => name !== leader) as NodeName;
  }

  async kill(node: NodeName): Promise<void> {
    await inflict(this.#holder, lastingFault({ kind: 'kill', nodes: [node] }));
  }

  /** Restarts a node with its previous CPU limit. */
  async revive(node: NodeName, cores: number | undefined): Promise<void> {
    await relieve(this.#holder, 'kill', node);
    await this.limit(cores);
  }

  async stop(): Promise<void> {
    this.#holder.close();
    await this.#system.stop();
    for (const group of this.#groups) group.remove();
  }
}
