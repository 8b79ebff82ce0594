/**
 * Finds all processes of a node on Linux, including the daemons, which have left its process tree. A process belongs to
 * the node if it or an ancestor has the node's marker, or runs in the node's network namespace.
 */
import { statSync } from 'node:fs';
import { hasMarker, listPids, listProc, readStat } from './process-tree.ts';

export class NodeCensus {
  readonly #namespace: string | undefined;
  /**
   * The processes that are older than the node need not be examined, which would be too slow for a throttle fault. A
   * process that reuses the pid of one gets another inode in /proc.
   */
  readonly #older = new Map(listPids().map((pid) => [pid, readInode(`/proc/${pid}`)]));

  /** It must be created before the node first starts. `namespace` is the file of the node's own network namespace. */
  constructor(namespace: string | undefined) {
    this.#namespace = namespace;
  }

  list(marker: string): number[] {
    const pids = listPids().filter((pid) => this.#older.get(pid) !== readInode(`/proc/${pid}`));
    const parents = new Map(pids.map((pid) => [pid, readStat(pid).parent]));
    const descendsFrom = (pid: number | undefined, roots: readonly number[]): boolean =>
      pid !== undefined && (roots.includes(pid) || descendsFrom(parents.get(pid), roots));
    const namespace = this.#namespace && readInode(this.#namespace);
    // This process also runs tools such as iptables in the namespace, and they remain its descendants.
    const isOrphanInNamespace = (pid: number): boolean =>
      namespace !== undefined &&
      readInode(`/proc/${pid}/ns/net`) === namespace &&
      !descendsFrom(pid, [process.pid]);
    const roots = pids.filter((pid) => hasMarker(pid, marker) || isOrphanInNamespace(pid));
    return pids.filter((pid) => descendsFrom(pid, roots) && !isZombie(pid));
  }
}

/** A process whose main thread has exited has the same state as a zombie. */
function isZombie(pid: number): boolean {
  return readStat(pid).state === 'Z' && listProc(`${pid}/task`).length <= 1;
}

/** Returns undefined if the process has just exited, or belongs to another user. */
function readInode(path: string): number | undefined {
  try {
    return statSync(path).ino;
  } catch {
    return undefined;
  }
}
