/** What a plan needs to know besides the request. */
import type { Mode } from '../../base/mode.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Build } from '../target/find-program.ts';
import type { Workload } from '../clients/workload.ts';
import type { Nemesis } from '../nemesis/fault.ts';
import type { Capabilities } from '../target.ts';
import type { Subject } from '../subject.ts';

/** What was found out about the system, the machine and the user's files. */
export interface PlanContext {
  readonly version: string;
  readonly commit: string;
  readonly runtime: string;
  /** Other machines on which the nodes run. */
  readonly hosts?: readonly string[];
  /** The system under test: `hermes`, or a user's target. */
  readonly system: string;
  /** Where a foreign system's target came from. */
  readonly target?: { readonly path: string; readonly sha256: string };
  /** For a foreign system: which build of its program. */
  readonly build?: Build;
  /** Path of a user's program that makes the requests. */
  readonly client?: string;
  readonly operations: readonly OpName[];
  /** Operations that would affect data of others, because hermes did not start the nodes. */
  readonly storeWide?: readonly OpName[];
  /** The target's own patterns for panics in its logs. */
  readonly panicPatterns?: readonly RegExp[];
  /** Ways to use it, the default first; empty: there is one, and it is linearizable. */
  readonly modes: readonly Mode[];
  /** The mode in which a running cluster was started; absent: nobody chose one. */
  readonly mode?: string | undefined;
  /** Number of nodes where none is asked for; absent: 5. */
  readonly usualNodes?: number;
  /** Time in which a node that leads is replaced; absent: shorter than any fault. */
  readonly failoverMs?: number;
  readonly subject: Subject;
  readonly able: Capabilities;
  readonly workload: Workload;
  /** Where a user's workload came from. */
  readonly module?: { readonly path: string; readonly sha256: string };
  /** Users' nemeses, by the word of `--nemesis` that named them. */
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  /** Nodes of a running cluster; undefined: one is made. */
  readonly nodes?: readonly NodeName[];
}
