/** The failover times that are assumed if neither the user nor the target states one. */
export const ASSUMED_FAILOVER_MS = {
  /** This is the unit of time of the schedules. */
  unit: 1000,
  /** At least one stall of a third-party system must last this long, to outlast its leases and timeouts. */
  thirdParty: 2500,
  /** A cluster of services, in Compose or Kubernetes, is treated as if it had stated this time. */
  services: 3000,
} as const;

/** A prolonged fault waits at most this long for a takeover. That is less than the outage that a run tolerates. */
export const MAX_TAKEOVER_NS = 20e9;
