/** A published anomaly and the runs that reproduce it. */
export interface Finding {
  readonly name: string;
  /** The system and version that were tested. */
  readonly system: string;
  /** The guarantee that the system gives, or that users may assume it gives. */
  readonly promise: string;
  readonly seen: string;
  /** Whether the behaviour breaks the vendor's promise. It is omitted where the vendor's position is unclear. */
  readonly status?: 'bug' | 'documented trade-off';
  /** The anomaly type that confirms the finding. By default, any type does. */
  readonly anomaly?: string;
  /** The failures that resemble this one. The findings of protocols have no scope. */
  readonly scope?: FindingScope;
  readonly source: string;
  /**
   * The hermes subcommand that reproduces the finding, with `run` or `holds` as its arguments. The default is `fuzz`.
   */
  readonly by?: 'replay' | 'explore';
  readonly run: string;
  readonly holds: string;
  /** How often the finding was reproduced with seeds 1, 2, … on three nodes and two cores, if that was measured. */
  readonly found?: string;
}

/** A published anomaly that a failure can resemble, whether or not hermes has a run that reproduces it. */
export type KnownAnomaly = Pick<Finding, 'name' | 'system' | 'status' | 'scope' | 'source'>;

/** The conditions under which a run can show a finding. An omitted condition holds for every run. */
export interface FindingScope {
  /** The names of the targets. */
  readonly systems: readonly string[];
  /** The types of the anomalies. */
  readonly anomalies: readonly string[];
  /** A part of the anomaly's explanation, if its type also covers other bugs. */
  readonly explanation?: string;
  /** The first release with the fix in each branch, in ascending order. Later branches have it too. */
  readonly fixedIn?: readonly string[];
  /** The first affected release, if earlier ones are known to be correct. */
  readonly introducedIn?: string;
  /** For a bug without `fixedIn`, the latest release that was searched for a fix. Later ones may have one. */
  readonly unfixedIn?: string;
  /** The modes. A plan does not name a default mode that promises linearizability, so that one is called `default`. */
  readonly modes?: readonly string[];
  readonly workloads?: readonly string[];
  /** The faults, of which the run must have one. Each is a kind, or a kind with a shape as in `disk:torn`. */
  readonly faults?: readonly string[];
  /** Whether the finding is ruled out for a run that is known to have had no failover. */
  readonly needsFailover?: true;
  /** A part of the server's arguments, in which hyphens stand for underscores too. */
  readonly setting?: string;
}

/** The anomalies as which the workloads observe the loss of an acknowledged write. */
export const LOSSES: readonly string[] = [
  'nonlinearizable',
  'nonlinearizable-updates',
  'lost',
  'divergent',
];

/** The kinds of faults that usually cause a failover. */
export const OUTAGES: readonly string[] = ['partition', 'pause', 'kill', 'restart', 'power'];

/** The faults that discard data that a node has not synced. */
export const POWER_LOSSES: readonly string[] = ['power', 'disk:lose-unsynced', 'disk:torn'];

/** The part of a verdict that `fuzz`, `replay` and `explore` have in common. */
export interface FindingVerdict {
  readonly valid: boolean | 'unknown';
  readonly anomalies?: readonly { readonly type: string }[];
}
