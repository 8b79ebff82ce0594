/** Tries the `--map` flags that a message advises for an uninterpreted field, so that it prints one that works. */
import { UserError } from '../../base/user-error.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { prepareHistory } from './prepare-history.ts';
import { formatRoles, Reading } from './reading.ts';

/** A role works if the file can then be read, and neither the field nor a further one is left uninterpreted. */
export async function tryAdvice(
  result: CheckResult,
  job: CheckJob,
  advice: Reading['advice'],
): Promise<CheckResult> {
  const { verdict } = result;
  if (verdict.valid !== 'unknown') return result;
  const [name, roles] =
    [...advice].find((each) => verdict.why.includes(formatRoles(...each))) ?? [];
  if (name === undefined || roles === undefined) return result;
  const works = async (role: string): Promise<boolean> => {
    const reading = new Reading(job.assumptions);
    try {
      await prepareHistory({ ...job, map: { ...job.map, [role]: name } }, reading);
    } catch (error) {
      if (error instanceof UserError) return false;
      throw error;
    }
    return reading.advice.keys().every((other) => other !== name && advice.has(other));
  };
  const remaining = [...roles];
  while (remaining[0] !== undefined && !(await works(remaining[0]))) remaining.shift();
  const why = verdict.why.replace(formatRoles(name, roles), () => formatRoles(name, remaining));
  return { ...result, verdict: { ...verdict, why } };
}
