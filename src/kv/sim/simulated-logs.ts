/** Damages the logs of simulated nodes. Such a log consists of records, so it can lose them but has no bits to flip. */
import type { NodeId, NodeName } from '../../base/operation.ts';
import { nodeId } from '../../base/node-name.ts';
import { random } from '../../base/random.ts';
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';
import type { DiskInjector } from '../../nemesis/fault-site.ts';
import { fromSync, type Work } from '../../nemesis/work.ts';
import type { World } from './world.ts';

export class SimulatedLogs implements DiskInjector {
  readonly dataFiles = undefined;
  readonly hasFaultPoints = true;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  request(node: NodeName, request: DiskRequest): Work<DiskResult> {
    return fromSync(() => this.#perform(nodeId(node) as NodeId, request));
  }

  isDown(node: NodeName): Work<boolean> {
    return fromSync(() => this.#world.hosts[nodeId(node) as NodeId]?.up !== true);
  }

  #perform(node: NodeId, request: DiskRequest): DiskResult {
    if (request.op === 'copy') {
      this.#world.backUp(node);
      return { counters: {} };
    }
    if (request.op !== 'damage' || !['truncate', 'stale'].includes(request.damage))
      throw new Error('The simulator can only truncate a log or restore an earlier copy of it');
    const isStale = request.damage === 'stale';
    const percent = random(request.seed).between(1, 99);
    const recordsLost =
      this.#world.damage(isStale ? { do: 'restore', node } : { do: 'truncate', node, percent }) ??
      0;
    const detail = isStale ? 'restored an earlier copy of the log' : `cut ${percent}% off the log`;
    return { counters: { recordsLost }, detail };
  }
}
