/** Tries the `--map` flags that a message advises for an uninterpreted field, so that it prints one that works. */
import { UserError } from '../../base/user-error.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { prepareHistory } from './prepare-history.ts';
import { formatRoles, Reading } from './reading.ts';

/**
 * A role works if the file can then be read and the field is interpreted. A role that leaves a further field
 * uninterpreted may have displaced it, or only have revealed it, so it is the last choice.
 */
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
  const listUninterpreted = async (role: string): Promise<string[]> => {
    const reading = new Reading(job.assumptions);
    try {
      await prepareHistory({ ...job, map: { ...job.map, [role]: name } }, reading);
    } catch (error) {
      if (error instanceof UserError) return [name];
      throw error;
    }
    return [...reading.advice.keys()];
  };
  let remaining: readonly string[] = [];
  for (const [i, role] of roles.entries()) {
    const fields = await listUninterpreted(role);
    if (fields.includes(name)) continue;
    const isComplete = fields.every((field) => advice.has(field));
    if (isComplete || remaining.length === 0) remaining = roles.slice(i);
    if (isComplete) break;
  }
  const why = verdict.why.replace(formatRoles(name, roles), () => formatRoles(name, remaining));
  return { ...result, verdict: { ...verdict, why } };
}
