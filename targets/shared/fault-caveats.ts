/** Groups of faults with a common effect, so that one caveat can cover all of them. */

/** The faults that discard data that a node has not synced. */
export const POWER_LOSSES: readonly string[] = ['power', 'disk:lose-unsynced', 'disk:torn'];

/** The faults that restart a node without a clean shutdown. A node is also restarted after a disk error. */
export const CRASHES: readonly string[] = [
  ...POWER_LOSSES,
  'kill',
  'partition:restart',
  'corrupt',
  'disk:full',
  'disk:eio',
];

/** The faults that can cause a failover even if the failure detection timeout is several seconds long. */
export const OUTAGES: readonly string[] = [
  ...CRASHES,
  'partition',
  'pause',
  'loss',
  'link:rate',
  'clock',
  'upgrade',
];

/** Returns the `faultCaveats` of a mode in which the caveat applies under each of the faults. */
export function underFaults(faults: readonly string[], caveat: string): Record<string, string> {
  return Object.fromEntries(faults.map((fault) => [fault, caveat]));
}

/** Returns the `faultCaveats` of a system that serves its log after a kill without syncing it first. */
export function onlyAcknowledgedWrites(system: string): Record<string, string> {
  return {
    'kill+power': `${system} guarantees durability only for the writes that it has acknowledged. After a kill it may serve another one, which a power loss then discards.`,
  };
}
