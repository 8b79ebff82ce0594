/** A published anomaly, and the runs that show it. */
export interface Finding {
  readonly name: string;
  /** The version that was measured. */
  readonly system: string;
  /** What the system promises, or what users may take it to promise. */
  readonly promise: string;
  readonly seen: string;
  /** The type of anomaly that shows it; absent: any does. */
  readonly anomaly?: string;
  readonly source: string;
  /** The command that takes `run` and `holds` as its arguments; absent: `fuzz`. */
  readonly by?: 'replay' | 'explore';
  readonly run: string;
  readonly holds: string;
  /** In how many runs it showed, seeds 1, 2, …, with three nodes on two cores; absent: nobody counted. */
  readonly found?: string;
}

/** What came of a run, whatever made it. */
export interface Judged {
  readonly valid: boolean | 'unknown';
  readonly anomalies?: readonly { readonly type: string }[];
}
