/** Rejects the faults of a user's nemesis that name an operation which the run lacks, because they would occur without it. */
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import type { Nemesis } from '../../nemesis/custom-schedule.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { findActivity, findWait } from '../../nemesis/timing-access.ts';
import type { PlanContext } from './plan-context.ts';

export function listCustomNemeses(
  words: readonly string[],
  context: PlanContext,
): Nemesis<Fault>[] {
  return words.flatMap((word): Nemesis<Fault> | [] => {
    const nemesis = context.nemeses.get(word);
    if (nemesis === undefined) return [];
    return {
      name: nemesis.name,
      schedule(...args) {
        const faults = nemesis.schedule(...args);
        for (const [i, fault] of faults.entries())
          requireOperations(fault, context, `${word}, fault ${i + 1}`);
        return faults;
      },
    };
  });
}

function requireOperations(fault: Fault, context: PlanContext, source: string): void {
  const { system, operations, workload, subject } = context;
  const requireKnown = (what: string, name: string | undefined, known: readonly string[]): void => {
    if (name === undefined || known.includes(name)) return;
    throw new UserError(
      `${source}: ${system} has no ${what} "${name}".`,
      known.length === 0 ? 'Remove it.' : `${didYouMean(name, known)}Choose ${known.join(', ')}.`,
    );
  };
  // A hunt varies the workload, so any operation of the system is accepted.
  const all = new Set([...operations, ...workload.needs, ...Object.keys(workload.mix)]);
  const maintenance = Object.keys(subject.target.maintenance ?? {});
  requireKnown('operation', findWait(fault, 'operation')?.name, [...all]);
  requireKnown('maintenance operation', findActivity(fault, 'maintenance')?.name, maintenance);
}
