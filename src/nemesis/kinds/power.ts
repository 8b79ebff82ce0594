/** Power loss, which kills nodes and discards what they had not synced. A kill alone leaves the page cache intact. */
import { GROUPS } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import { cutPower, requireDisks } from '../node-disks.ts';
import { all } from '../work.ts';

export const power: FaultKindSpec = {
  needs: 'mountedDisks',
  onlyByName: true,
  silences: true,
  weight: 4,
  common: true,
  restarts: true,
  leaderOutage: 'crash',
  diskAccess: () => 'mounted',
  needsDurability: () => true,
  exclusionWord: 'kill',
  colors: ['#5c3d00', '#e0c080'],
  costs: () => 'memory',
  // A durable system may have nothing to lose, but then it must at least have written to the disk.
  proof: { bytesDropped: 1, entriesDropped: 1, bytesWritten: 1 },
  *begin(active, site, coordinator) {
    const { shape, params } = active.fault;
    const dataLoss = params['torn'] === 1 ? 'torn' : 'unsynced';
    yield* cutPower(active, site, coordinator, shape === 'entries' ? 'entries' : dataLoss);
    // The breakpoint that has timed the fault must be gone before the node restarts.
    if (params['trapped'] === 1)
      yield* all(
        active.nodes.map((node) =>
          requireDisks(site).request(node, { op: 'breakpoint', wasKilled: true }),
        ),
      );
  },
  shapes: {
    one: { draw: GROUPS.one },
    minority: { draw: GROUPS.minority },
    majority: { draw: GROUPS.majority },
    all: { draw: GROUPS.all },
    // POSIX allows the loss of unsynced directory entries, but ext4 usually keeps them, so few systems claim to survive it.
    entries: { draw: GROUPS.all, onlyByName: true, neverDrawn: true },
  },
};
