/** The interface between the runner and a test suite that runs inside the services. */
import type { NodeName, Op } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { ObservedRun } from './observer.ts';

/** The run as its suite sees it. */
export interface SuiteControls extends Pick<ObservedRun, 'recorder' | 'nowNs'> {
  /** Returns whether the run must end without waiting for the suite. */
  isHurried(): boolean;
  /** Returns when the first fault began, if one has. */
  firstFaultNs(): number | undefined;
  isFaulty(): boolean;
  /** Heals the active faults, and postpones the others until the returned function is called. */
  suspendFaults(): () => void;
  /** Stops the workload and the faults. */
  stop(): void;
  onFailure(): void;
  note(text: string): void;
}

export type CommandGenerator = (at: {
  readonly threads?: number;
  readonly random: Random;
}) => Op | 'wait' | 'done';

export interface RunningSuite {
  /** Generates the run's operations, if they are the suite's commands. */
  readonly next: CommandGenerator | undefined;
  /** The services that only exercise the system, which faults are not aimed at. */
  readonly clients: readonly NodeName[];
  /** Whether the services generate the only load themselves, so that the run lasts until its time limit. */
  readonly isSelfDriven: boolean;
  start(run: SuiteControls): void;
  /** Starts no further command, and ends the running ones. It is idempotent. */
  stop(): void;
  /** Runs the ending, after all faults are healed. */
  conclude(done: () => void): void;
  /** Stops at once. Nothing may be recorded afterwards. */
  close(): void;
}
