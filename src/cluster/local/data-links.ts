/**
 * Lets processes outside a cluster's mount namespace, such as the one that runs the target's code, reach the mounted data
 * directories under the same paths as the nodes. The real directories move to a subdirectory, which the namespace mounts
 * over their parent. Outside, symbolic links lead into the namespace through `/proc`.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeName } from '../../base/operation.ts';
import { makeTraversable } from '../state/data-directory.ts';

const REAL = '.real';
/** A link passes through this name, which exists only inside. `realpath` drops the part in `/proc`, and would otherwise loop. */
const INSIDE = '.inside';

export class DataLinks {
  readonly #dataRoot: string;
  readonly #pid: number | undefined;
  #parent: string | undefined;

  /** `pid` is a process in the namespace. */
  constructor(dataRoot: string, pid: number | undefined) {
    this.#dataRoot = dataRoot;
    this.#pid = pid;
  }

  /** Replaces the directories with links. It must follow `exposeDataDirectory`, and precede the first start. */
  async create(bindMount: (source: string, target: string) => Promise<void>): Promise<void> {
    const parent = (this.#parent = realpathSync(this.#dataRoot));
    const nodes = readdirSync(parent);
    makeTraversable(join(parent, REAL));
    symlinkSync('.', join(parent, REAL, INSIDE));
    for (const node of nodes) {
      renameSync(join(parent, node), join(parent, REAL, node));
      this.add(node);
    }
    await bindMount(join(parent, REAL), parent);
  }

  /** Links the directory of a node that was created later. */
  add(node: NodeName): void {
    if (this.#parent === undefined) return;
    symlinkSync(
      join(`/proc/${this.#pid}/root`, this.#parent, INSIDE, node),
      join(this.#parent, node),
    );
  }

  /** Returns the directory beneath a node's mount. Unlike the mount, it never blocks its reader during a fault. */
  getBackingDirectory(node: NodeName): string {
    return join(this.#dataRoot, REAL, node);
  }
}

/** Replaces any links with copies of the directories, whose metadata exists only while they are mounted. The nodes must be down. */
export function copyMountedData(dataRoot: string): void {
  if (!existsSync(join(dataRoot, REAL))) return;
  const copy = join(dataRoot, '.copy');
  for (const entry of readdirSync(dataRoot, { withFileTypes: true })) {
    const link = join(dataRoot, entry.name);
    // The link of a removed node dangles.
    if (!entry.isSymbolicLink() || !existsSync(link)) continue;
    rmSync(copy, { recursive: true, force: true });
    execFileSync('cp', ['-a', '--', `${link}/.`, copy], { stdio: 'pipe' });
    rmSync(link);
    renameSync(copy, link);
    rmSync(join(dataRoot, REAL, entry.name), { recursive: true });
  }
}
