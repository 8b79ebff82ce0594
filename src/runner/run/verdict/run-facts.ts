/** The input of the rules of the verdict. */
import type { Anomaly, Verdict } from '../../../checkers/verdict.ts';
import type { Finding } from '../../requirements/finding.ts';
import type { Requirement } from '../../requirements/requirement.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { Panic } from '../logs/panics.ts';
import type { RunRecord } from '../run-record.ts';

/** The events of a run, other than its history, that affect the verdict. */
export type RunEvents = Partial<RunRecord> &
  Pick<RunRecord, 'crashes' | 'faults' | 'notRecovered' | 'notServed' | 'interrupted'>;

export interface RunContext {
  /** Whether a key that is not served after healing makes the run invalid, because only the replicas can be the cause. */
  readonly mustServe?: boolean;
  /** The panics found in the nodes' logs. */
  readonly panics?: readonly Panic[] | undefined;
  /** The anomalies of an outage that exceeds `--max-outage`, and of a payload that was returned damaged. */
  readonly outage?: Anomaly | undefined;
  readonly damagedValue?: Anomaly | undefined;
  /** The first file damage after which the system may misbehave. */
  readonly unpromisedDamage?: FaultRecord | undefined;
  /** Whether a moved clock distorts the system's timed waits. */
  readonly distortsWaits?: boolean;
  /** Whether the system may lose what it has read from the page cache after a failed fsync. */
  readonly trustsCache?: boolean;
  /** The errors and logs that would report a lack of space. They are absent if that would excuse nothing. */
  readonly spaceReports?: readonly unknown[] | undefined;
}

export interface RunFacts extends RunEvents, RunContext {
  /** The verdict on the history. */
  readonly checked: Verdict;
  readonly unmet: readonly Requirement[];
  /** The findings of the earlier rules, and the verdict that follows from them. */
  readonly findings: readonly Finding[];
  readonly verdict: Verdict;
}
