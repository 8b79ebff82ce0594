/** What is known of a run while it goes on, and when it is over. */
import type { FollowProgress } from '../../checkers/online/follower.ts';
import type { FoundViolation } from '../../checkers/online/follows.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import type { NotServed } from '../clients/final-reads.ts';
import type { SystemEvent } from '../target.ts';
import type { NotRecovered } from './await-serving.ts';
import type { FinalWrite } from './final-write.ts';
import type { WrongResponse } from './initial-check.ts';
import type { LostHost } from './lost-hosts.ts';
import type { FaultRecord } from './nemesis-run.ts';
import type { TimedChange } from './node-changes.ts';
import type { Tally } from './tally.ts';

/** A replica that ended by itself. */
export type Crash = Extract<SystemEvent, { type: 'exit' }> & { readonly timeNs: number };

/** The process that held the system together ended in mid-run. */
export type Gone = Extract<SystemEvent, { type: 'gone' }> & { readonly timeNs: number };

/** What a watch inside the system found wrong. */
export type Broken = Extract<SystemEvent, { type: 'broken' }> & { readonly timeNs: number };

/** A violation that was seen while the run went on, and when. */
export interface SeenViolation extends FoundViolation {
  readonly timeNs: number;
  /** True: the run ended because of it. */
  readonly stopped: boolean;
}

export type Phase =
  | 'working'
  | 'healing'
  | 'rejoining'
  | 'reading'
  | 'writing'
  | 'comparing'
  | 'done';

/** The state of a run while it goes on: live views look at it when they like. */
export interface Progress {
  readonly phase: Phase;
  readonly timeNs: number;
  readonly tally: Tally;
  readonly faults: readonly FaultRecord[];
  readonly status: ReadonlyMap<NodeName, NodeStatus | undefined>;
  /** Progress of the check that runs during the recording; absent: no such check fits this workload. */
  readonly followed?: FollowProgress | undefined;
  /** The first violation that this check found. */
  readonly violation?: SeenViolation | undefined;
}

export interface Driven {
  readonly faults: readonly FaultRecord[];
  readonly tally: Tally;
  /** Nodes that did not serve again after everything was healed. */
  readonly notRecovered: readonly NotRecovered[];
  readonly notServed: readonly NotServed[];
  /** It is absent if the plan has no final write, or if the run did not get that far. */
  readonly finalWrite?: FinalWrite | undefined;
  /** The initial check found this response, and the workload never started. */
  readonly wrongResponse?: WrongResponse | undefined;
  readonly crashes: readonly Crash[];
  /** Machines that went away; absent: none. */
  readonly lostHosts?: readonly LostHost[];
  /** States, views and leases of the nodes, as they changed. */
  readonly changes: readonly TimedChange[];
  /** The system went away under the run: nothing that was recorded counts. */
  readonly gone?: Gone | undefined;
  /** A watch inside the system found something wrong, and the run ended there. */
  readonly broken?: Broken | undefined;
  /** The run was cut short on request. */
  readonly interrupted: boolean;
  /** What was found wrong with the history while it was recorded. */
  readonly violation?: SeenViolation | undefined;
  /** What could not be judged while it was recorded, in words. */
  readonly judgedLate: readonly string[];
  /** From the first operation to the end of the last look. */
  readonly durationNs: number;
  readonly notes: readonly string[];
}
