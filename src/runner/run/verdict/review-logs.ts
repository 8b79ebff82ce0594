/** Searches the logs of a run for its panics, at its end and whenever a node crashes that `--known` may accept. */
import { join } from 'node:path';
import { isKnown } from '../../../checkers/known-failures.ts';
import { getSignature } from '../../../checkers/signature.ts';
import { readLines } from '../../../history/log-files.ts';
import { findDataLocation, type PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunDirectory } from '../../../history/store.ts';
import { findPanicExcuses } from './damaged-nodes.ts';
import type { Panic } from '../logs/panics.ts';
import { crashAnomaly } from './run-anomalies.ts';
import { findPanics, selectPanicPatterns } from '../logs/run-logs.ts';
import type { KnownCrash, RunRecord } from '../run-record.ts';

interface LoggedRun {
  readonly plan: Plan;
  readonly setup: { readonly context: PlanContext };
  readonly directory: RunDirectory;
}

export type Exits = Pick<RunRecord, 'faults' | 'crashes' | 'knownCrashes' | 'excusedExits'>;

export function collectPanics({ plan, setup, directory }: LoggedRun, run: Exits): Promise<Panic[]> {
  const patterns = selectPanicPatterns(plan, setup.context);
  const declared = setup.context.subject.target.mayExit?.filter((each) => each instanceof RegExp);
  const crashed = run.crashes.map(({ node }) => node);
  return findPanics(directory.nodes, patterns, crashed, declared, (node) => ({
    ...findPanicExcuses(run, node),
    skippedLines: run.knownCrashes?.findLast((crash) => crash.node === node)?.logLines,
  }));
}

/** Resolves with the first of `exits.crashes` if it is known, and if a restart can continue the run. */
export async function acceptCrash(
  run: LoggedRun,
  known: readonly string[],
  exits: Exits,
): Promise<KnownCrash | undefined> {
  const { plan, setup, directory } = run;
  const [crash] = exits.crashes;
  // The clients would take the loss of the only copy for another bug.
  const hasLostData =
    plan.nodes.length === 1 && findDataLocation(plan.mode?.name, setup.context) === 'memory';
  // A target that rules out kills has not promised that a node returns correctly.
  const mayRestart = !hasLostData && !setup.context.subject.target.unable?.kill;
  if (crash === undefined || crash.closedMs !== undefined || !mayRestart) return undefined;
  let logLines = 0;
  for await (const _ of readLines(join(directory.nodes, `${crash.node}.log`))) logLines += 1;
  const anomaly = crashAnomaly(crash, await collectPanics(run, exits));
  return isKnown(getSignature(anomaly), known)
    ? { node: crash.node, timeNs: crash.timeNs, anomaly, logLines }
    : undefined;
}
