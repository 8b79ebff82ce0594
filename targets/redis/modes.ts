/** The modes and operations that the Redis target and the client for Redis URLs share. */
import type { Mode } from '../../src/cluster/target-api.ts';
import { onlyAcknowledgedWrites, OUTAGES, underFaults } from '../shared/fault-caveats.ts';

export const FAILOVER_CAVEAT =
  'This is probably not a bug: the Sentinel manual documents that a failover may lose acknowledged writes, even with WAIT.';

const promises = ['linearizable'];
const faultCaveats = {
  // Sentinel's timeout may be as short as a second, so a slow node or a reset connection can cause a failover too.
  ...underFaults([...OUTAGES, 'link', 'throttle', 'disk', 'disconnect'], FAILOVER_CAVEAT),
  ...onlyAcknowledgedWrites('Redis'),
};
const workloadCaveats = {
  lock: 'The lock workload checks mutual exclusion, which Redis does not guarantee: keys expire by the wall clock, so a clock jump can release a lock that is still in use, and a failover can lose it.',
};
export const MODES: readonly Mode[] = [
  {
    name: 'primary',
    promises,
    faultCaveats,
    workloadCaveats,
    about: 'a write is complete when the primary responds',
  },
  {
    name: 'wait',
    promises,
    faultCaveats,
    workloadCaveats,
    about: 'a write also waits for one replica (WAIT 1)',
  },
];

/** This mode needs control of the servers' configuration, so a URL does not have it. */
export const NO_FAILOVER: Mode = {
  name: 'no-failover',
  promises,
  faultCaveats: onlyAcknowledgedWrites('Redis'),
  workloadCaveats,
  about: 'like primary, but no replica is ever promoted (replica-priority 0)',
};

export const OPERATIONS = ['read', 'write', 'cas', 'getset', 'add', 'append', 'acquire', 'release'];
