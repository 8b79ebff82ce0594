/** Everything that is needed to repeat a run, as JSON, with every default written out. */
import type { Mode } from '../../base/mode.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Build } from '../target/find-program.ts';
import type { PlannedOperation } from '../clients/crew.ts';
import type { KeyPoolOptions } from '../clients/key-pool.ts';
import type { Pacing } from '../clients/pacing.ts';
import type { Fault, Schedule } from '../nemesis/fault.ts';
import type { SimConditions } from './sim-conditions.ts';

export interface Plan {
  readonly format: 'hermes-plan/1';
  readonly version: string;
  readonly commit: string;
  readonly seed: number;
  readonly protocol: string;
  /** How the system is used, and what it promises then; absent: every operation is linearizable. */
  readonly mode?: Pick<Mode, 'name' | 'promises'>;
  /** What the check demands instead of those promises, by names of checkers and consistency models. */
  readonly expect?: readonly string[];
  /** Says where the check demands more than the vendor promises. */
  readonly caveat?: string;
  readonly bugs: readonly string[];
  readonly system: string;
  /** The file of a foreign system's target; absent: our own replicas, or a plan of an earlier version. */
  readonly target?: { readonly path: string; readonly sha256: string };
  /** For a foreign system: which build of its program. */
  readonly build?: Build;
  /** Additional arguments of the server, with secrets masked. */
  readonly args?: readonly string[];
  /** Path of a user's program that makes the requests; absent: the target's own client does. */
  readonly client?: string;
  readonly runtime: string;
  /** Other machines on which the nodes run, by the names that ssh knew; absent: this one. */
  readonly hosts?: readonly string[];
  readonly nodes: readonly NodeName[];
  readonly options: Readonly<Record<string, boolean | number>>;
  readonly timing: { readonly scale: number };
  readonly workload: KeyPoolOptions & {
    readonly name: string;
    readonly module?: string;
    readonly sha256?: string;
    readonly mix: Readonly<Record<string, number>>;
    readonly valueBytes: number;
    /** True: values are 1, 2, 3, …; absent: the long ones of earlier plans. */
    readonly shortValues?: true;
    /** The most micro-operations in a transaction; absent: there are no transactions. */
    readonly txnLength?: number;
  };
  readonly clients: {
    readonly count: number;
    readonly timeoutMs: number;
    readonly pacing: Pacing;
  };
  readonly ops: number;
  readonly timeLimitMs: number;
  /** As asked for, in the grammar of `--nemesis`. */
  readonly nemesis: readonly string[];
  readonly faults: readonly Fault[];
  readonly skipped: Schedule['skipped'];
  /** The conditions of a simulated run; absent: the run is real. */
  readonly sim?: SimConditions;
  /** All operations of a shrunk plan; absent: the workload makes them. */
  readonly operations?: readonly PlannedOperation[];
  /** Operations of the workload that are left out because they affect data beyond the run's keys. */
  readonly withheld?: readonly OpName[];
  /** The user has allowed such operations on nodes that hermes did not start. */
  readonly allowStoreWide?: true;
  /** The regular expressions of `--panic-pattern`. If the list is empty, logs are not searched for panics. */
  readonly panicPatterns?: readonly string[];
  /** These operations run alone before the workload. Simulated runs and older plans have no such check. */
  readonly initialCheck?: { readonly operations: readonly OpName[]; readonly timeoutMs: number };
  readonly final: {
    /** How long nodes may take to serve again after everything was healed. */
    readonly rejoinMs: number;
    /** How long a node may fail to respond to the final reads. */
    readonly timeoutMs: number;
    /** How long the cluster may take to accept the final write. Simulated runs and older plans have none. */
    readonly writeMs?: number;
  };
}
