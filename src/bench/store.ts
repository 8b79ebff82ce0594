/** A cluster under benchmark, with its client addresses, processes and CPU limits. */
import { nodeName } from '../base/node-name.ts';
import type { NodeName } from '../base/operation.ts';
import { injectFault, manualFault, healNodeFaults } from '../cluster/supervisor/faults.ts';
import { findSupervisor, type SupervisorClient } from '../cluster/supervisor/supervisor-client.ts';
import { processRuntime } from '../cluster/local/local-runtime.ts';
import type { NodeInfo } from '../cluster/target/node-info.ts';
import type { System } from '../cluster/system.ts';
import type { Target } from '../cluster/target.ts';
import type { CpuGroup } from './cpu-limit.ts';
import type { Address } from '../cluster/driver.ts';
import { tmpfsDirectory, withStateDirectory } from './tmpfs.ts';
import { listProcessGroup } from './processes.ts';
import type { ClusterSettings, Subject } from './subject.ts';

/** A cgroup factory, or undefined if cgroups are unavailable and CPU is not limited. */
export type CpuGroupFactory = ((name: string) => CpuGroup) | undefined;

export type Victim = 'leader' | 'follower';

let clusterCount = 0;

export class Store {
  readonly subject: Subject;
  readonly nodes: readonly Address[];
  readonly #infos: readonly NodeInfo[];
  readonly #target: Target;
  readonly #system: System;
  readonly #supervisor: SupervisorClient;
  readonly #groups: readonly CpuGroup[];

  private constructor(
    subject: Subject,
    target: Target,
    infos: readonly NodeInfo[],
    system: System,
    supervisor: SupervisorClient,
    makeGroup: CpuGroupFactory,
  ) {
    this.subject = subject;
    this.nodes = infos.map(({ host, port }) => ({ host, port }));
    this.#target = target;
    this.#infos = infos;
    this.#system = system;
    this.#supervisor = supervisor;
    const groups = makeGroup && system.nodes.map((node) => makeGroup(`${supervisor.name}-${node}`));
    this.#groups = groups ?? [];
  }

  /** Starts the cluster. Its files are on tmpfs unless it must sync to disk. */
  static open(
    subject: Subject,
    cluster: ClusterSettings,
    makeGroup: CpuGroupFactory,
    signal: AbortSignal,
  ): Promise<Store> {
    const { nodes, regions } = cluster;
    const name = `bench-${process.pid}-${++clusterCount}`;
    const dir = subject.durability === 'synced to disk' ? undefined : tmpfsDirectory();
    const options = {
      name,
      nodes: Array.from({ length: nodes }, (_, id) => nodeName(id)),
      // The link proxy costs throughput, so it is used only if there are delays to apply.
      links: regions === undefined ? 'direct' : 'proxy',
      regions,
    } as const;
    return withStateDirectory(dir, async () => {
      const target = subject.target(cluster);
      const system = await processRuntime.open(target, options, () => {}, signal);
      try {
        const supervisor = await findSupervisor(name);
        if (supervisor === undefined)
          throw new Error(`Cluster ${name} exited immediately after starting.`);
        const infos = (await supervisor.call('describe', {})).nodes;
        return new Store(subject, target, infos, system, supervisor, makeGroup);
      } catch (error) {
        await system.stop();
        throw error;
      }
    });
  }

  /** Limits each node to `cores`, or removes the limit if it is undefined. Returns each node's processes. */
  async limit(cores: number | undefined): Promise<readonly (readonly number[])[]> {
    const { nodes } = await this.#supervisor.call('describe', {});
    const processes = nodes.map(({ pid }) => (pid === null ? [] : listProcessGroup(pid)));
    for (const [i, group] of this.#groups.entries()) {
      group.addProcesses(processes[i] ?? []);
      group.limit(cores);
    }
    return processes;
  }

  /** Chooses the node to kill: the leader, if there is one, or a follower. */
  async victim(role: Victim): Promise<NodeName> {
    const leader = await this.#target.leader?.(this.#infos);
    const names = this.#infos.map(({ name }) => name);
    if (role === 'leader') return leader ?? (names[0] as NodeName);
    return names.findLast((name) => name !== leader) as NodeName;
  }

  async kill(node: NodeName): Promise<void> {
    await injectFault(this.#supervisor, manualFault({ kind: 'kill', nodes: [node] }));
  }

  /** Restarts a node with its previous CPU limit. */
  async restart(node: NodeName, cores: number | undefined): Promise<void> {
    await healNodeFaults(this.#supervisor, 'kill', node);
    await this.limit(cores);
  }

  async stop(): Promise<void> {
    this.#supervisor.close();
    await this.#system.stop();
    for (const group of this.#groups) group.remove();
  }
}
