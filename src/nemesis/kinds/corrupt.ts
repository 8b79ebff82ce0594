/**
 * Damages a data file on each node of a stopped minority, or empties the data directory of one node. The damage is
 * permanent, so a node may refuse to start from then on.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Damage } from '../disk-requests.ts';
import { GROUPS } from '../draw.ts';
import type { ActiveFault, FaultCoordinator, FaultSite } from '../fault-site.ts';
import type { FaultKindSpec, TargetTraits } from '../kind.ts';
import { killNodes, requestDisks, requireDisks } from '../node-disks.ts';
import type { Selection } from '../selection.ts';
import { all, type Work } from '../work.ts';

/** How long to wait for a damaged node to serve or to exit, and how often to check. */
const START_TIMEOUT_US = 5e6;
const POLL_INTERVAL_MS = 100;

export const corrupt: FaultKindSpec = {
  needs: 'dataFiles',
  onlyByName: true,
  silences: true,
  usesRandomness: true,
  weight: 2,
  requiresShape: true,
  outlastsRun: () => true,
  diskAccess: () => 'plain',
  explainExclusion: explainMissingPromise,
  exclusionWord: 'disk',
  colors: ['#862e2e', '#e8a0a0'],
  costs: () => 'memory',
  proof: { bytesDamaged: 1, recordsLost: 1 },
  *begin(active, site, coordinator) {
    const isStale = active.fault.shape === 'stale';
    const isDeferred = active.fault.params['deferred'] === 1;
    if (!isStale && !isDeferred) return yield* damage(active, site, coordinator);
    // The node keeps running during the fault, so that the copy is out of date when it is restored.
    if (isStale) yield* requestDisks(active, site, () => ({ op: 'copy', files: dataFiles(site) }));
    // Deferred damage awaits a crash of all nodes, which must not restart the node with intact files.
    if (isDeferred) active.down = active.nodes;
    active.undo = function* () {
      // No node reports its data during that crash, so the check at the start of the fault must suffice.
      if (!isDeferred) yield* coordinator.claim(active, active.nodes);
      yield* damage(active, site, coordinator);
      yield* active.undo();
    };
  },
  shapes: {
    bitflip: { draw: drawMinority },
    truncate: { draw: drawMinority },
    stale: { draw: drawMinority, mayBeIneffective: true },
    wipe: { draw: drawOne, neverFirst: true },
  },
};

/** Returns the reason why a system need not survive a shape of the damage, if there is one. */
export function explainMissingPromise(target: TargetTraits, shape: string): string | undefined {
  const [isPromised, promise] =
    shape === 'wipe'
      ? [target.survivesDiskLoss, 'survive the loss of a disk']
      : [target.detectsCorruption, 'detect damaged files'];
  return isPromised === true ? undefined : `${target.name} does not guarantee to ${promise}`;
}

/** If a majority of the other nodes have the data, then every quorum includes an intact copy from which to repair. */
function drawMinority(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  const selection = GROUPS.minority(random, nodes);
  return selection && { ...selection, params: { survivors: Math.floor(nodes.length / 2) + 1 } };
}

function drawOne(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  const selection = drawMinority(random, nodes);
  return selection && { ...selection, nodes: [random.pick(nodes)] };
}

function* damage(active: ActiveFault, site: FaultSite, coordinator: FaultCoordinator): Work<void> {
  yield* killNodes(active, site, coordinator);
  const restart = active.undo;
  active.undo = function* () {
    yield* restart();
    yield* all(active.nodes.map((node) => awaitStart(site, node)));
  };
  const { shape, params } = active.fault;
  const request = { damage: shape as Damage, files: dataFiles(site), turn: params['turn'] };
  yield* requestDisks(active, site, (seed) => ({ op: 'damage', ...request, seed }));
}

/** Waits for a node's reaction to the damage, so that the final reads skip a node that refuses to start. */
function* awaitStart(site: FaultSite, node: NodeName): Work<void> {
  const endUs = site.nowUs() + START_TIMEOUT_US;
  while (site.nowUs() < endUs && !(yield* site.serves(node))) {
    if (yield* requireDisks(site).isDown(node)) return;
    yield* site.sleep(POLL_INTERVAL_MS);
  }
}

function dataFiles(site: FaultSite): readonly string[] {
  return requireDisks(site).dataFiles ?? ['**'];
}
