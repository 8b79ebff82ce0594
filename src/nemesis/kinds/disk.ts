/**
 * Disk faults, which either make a node exit or slow it down. If `atOnce` is 1, the node writes immediately instead of
 * waiting for its next write. The built-in store injects them itself unless `mounted` is 1, and other systems get them from the file system.
 */
import { given } from '../../base/given.ts';
import type { Random } from '../../base/random.ts';
import { insidePrograms } from '../begin.ts';
import type { DiskFailures, DiskRequest, DiskResult } from '../disk-requests.ts';
import { ANY_SYNC } from '../disk-operations.ts';
import { nodeSelection, onRandomNodes } from '../draw.ts';
import type { ActiveFault, FaultCoordinator, FaultSite } from '../fault-site.ts';
import type { FaultKindSpec, FaultShapeSpec } from '../kind.ts';
import { cutPower, killNodes, requestDisks, requireDisks } from '../node-disks.ts';
import type { Selector, Params } from '../selection.ts';
import { all, type Work } from '../work.ts';

/** How long a crash waits for the node's next fsync. */
const SYNC_TIMEOUT_MS = 500;

export const disk: FaultKindSpec = {
  needs: 'faultPoints',
  silences: true,
  weight: 4,
  common: true,
  requiresShape: true,
  outlastsRun: (shape) => shape !== 'slow',
  diskAccess: (external) => (external ? 'mounted' : undefined),
  needsDurability: (_, external) => external,
  exclusionWord: 'disk',
  colors: ['#9c3f74', '#f29bc8'],
  costs: (shape) => (shape === 'slow' ? 'nothing' : 'memory'),
  proof: {
    writesFailed: 1,
    syncsFailed: 1,
    syncsDelayed: 1,
    died: 1,
    bytesDropped: 1,
  },
  begin: (active, site, coordinator) =>
    (site.disks?.hasFaultPoints === false || active.fault.params['mounted'] === 1
      ? throughFileSystem
      : insidePrograms)(active, site, coordinator),
  shapes: {
    full: {
      mayCrash: true,
      draw: onOneNode((random) => ({ atOnce: random.below(2), survivors: 1 })),
      // This is a property of the file system, so it is the same for the faults of a sequence.
      drawExternal: onAnyNode((random) => ({ onGrowth: random.split('onGrowth').below(2) })),
      inside: ({ atOnce }) => ({ disk: 'full', atOnce: atOnce === 1 }),
    },
    eio: {
      mayCrash: true,
      draw: onOneNode((random) => ({
        onSync: random.below(2),
        atOnce: random.below(2),
        survivors: 1,
      })),
      // A power loss may follow by chance, and few systems promise to survive it if the pages were marked clean.
      drawExternal: onAnyNode((random) => ({ onSync: random.below(2), staysDirty: 1 })),
      inside: ({ onSync, atOnce }) => ({
        disk: 'eio',
        onSync: onSync === 1,
        atOnce: atOnce === 1,
      }),
    },
    slow: {
      mayBeIneffective: true,
      draw: onRandomNodes((random) => ({
        delayMs: random.chance(1, 2) ? random.between(5, 50) : random.between(50, 600),
      })),
      inside: ({ delayMs = 100 }) => ({ disk: 'slow', delayMs }),
    },
    'lose-unsynced': atNextView('lose-unsynced'),
    torn: atNextView('torn'),
  },
};

/**
 * Returns a disk fault that crashes the node at its next log write. Such a write happens on a view change, so the fault
 * lasts long enough for one.
 */
function atNextView(disk: 'lose-unsynced' | 'torn'): FaultShapeSpec {
  return {
    mayCrash: true,
    mayBeIneffective: true,
    draw: (random, nodes) => {
      const selection = onOneNode(() => ({ survivors: 1 }))(random, nodes);
      return selection && { ...selection, forNs: random.between(1500, 3500) * 1e6 };
    },
    drawExternal: onAnyNode((random) => ({ seed: random.next() })),
    inside: ({ delayMs }) => ({ disk, ...given({ delayMs }) }),
  };
}

/** Selects one random node. It selects none in a single-node cluster, because the fault may crash the node. */
function onOneNode(params: (random: Random) => Params): Selector {
  return (random, nodes) => (nodes.length < 2 ? undefined : onAnyNode(params)(random, nodes));
}

function onAnyNode(params: (random: Random) => Params): Selector {
  return (random, nodes) => nodeSelection([random.pick(nodes)], params(random));
}

function* throughFileSystem(
  active: ActiveFault,
  site: FaultSite,
  coordinator: FaultCoordinator,
): Work<void> {
  const { fault, counters } = active;
  const fail = (failures: DiskFailures): Work<void> =>
    requestDisks(active, site, () => ({ op: 'fail', failures }));
  if (fault.shape === 'lose-unsynced' || fault.shape === 'torn')
    return yield* cutPowerBeforeSync(active, site, coordinator);
  yield* fail(listFailures(fault.shape, fault.params));
  active.undo = function* () {
    const cutsPower = fault.params['cutsPower'] === 1;
    if (cutsPower) yield* cutPower(active, site, coordinator, 'unsynced');
    yield* fail({});
    if (!cutsPower) {
      if (!counters['writesFailed'] && !counters['syncsFailed']) return;
      // After an I/O error, many servers exit or stop writing until an operator restarts them.
      yield* killNodes(active, site, coordinator);
    }
    yield* active.undo();
  };
}

/** A node has the most to lose while it waits for an fsync. */
function* cutPowerBeforeSync(
  active: ActiveFault,
  site: FaultSite,
  coordinator: FaultCoordinator,
): Work<void> {
  const send = (request: DiskRequest): Work<readonly DiskResult[]> =>
    all(active.nodes.map((node) => requireDisks(site).request(node, request)));
  yield* send({ op: 'breakpoint', breakpoint: { step: ANY_SYNC } });
  const results = yield* send({ op: 'await-breakpoint', timeoutMs: SYNC_TIMEOUT_MS });
  active.counters['syncsStalled'] = results.filter(({ detail }) => detail !== undefined).length;
  yield* cutPower(active, site, coordinator, active.fault.shape === 'torn' ? 'torn' : 'unsynced');
  yield* send({ op: 'breakpoint', wasKilled: true });
}

function listFailures(shape: string, params: Params): DiskFailures {
  // The plans, recipes and histories of earlier releases lack `staysDirty`, and their pages always stayed dirty.
  const { onSync, onGrowth, staysDirty = 1, delayMs = 100 } = params;
  if (shape === 'slow') return { syncDelayMs: delayMs };
  if (shape === 'full')
    return { write: 'ENOSPC', ...(onGrowth === 1 && { sparesOverwrites: true }) };
  if (shape === 'eio')
    return onSync === 1 ? { sync: 'EIO', staysDirty: staysDirty === 1 } : { write: 'EIO' };
  throw new Error(`disk has no shape "${shape}"`);
}
