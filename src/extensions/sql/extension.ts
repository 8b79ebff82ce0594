/** Runs a SQL file as the workload. */
import { UserError } from '../../base/user-error.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Extension } from '../../runner/setup/extension.ts';
import type { SqlWorkload } from './sql-workload.ts';

export function isSqlFile(path = ''): boolean {
  return /\.sql$/i.test(path);
}

/** It applies to every request, because a target or a hunt may choose the workload. */
export function createSqlExtension(): Extension {
  return {
    loadWorkload: (path) =>
      isSqlFile(path)
        ? import('./sql-workload.ts').then((module) => module.loadSqlWorkload(path))
        : undefined,
    amendPlan: (plan, request, context) => addVariables(planLevel(plan, request, context), request),
    async attach({ plan, workload }) {
      if (!isSqlFile(workload.module?.path)) return undefined;
      const { SqlRun } = await import('./sql-run.ts');
      return new SqlRun((workload as SqlWorkload).script, plan.workload);
    },
  };
}

/** A target's default mode suits the built-in workloads. A running cluster records that mode even if none was named. */
function planLevel(plan: Plan, request: PlanRequest, { mode, modes }: PlanContext): Plan {
  const isNamed = request.mode !== undefined || (mode !== undefined && mode !== modes[0]?.name);
  // A target without modes names its level itself.
  if (isNamed || modes.length === 0 || !isSqlFile(plan.workload.module)) return plan;
  const { mode: _, ...rest } = plan;
  return { ...rest, workload: { ...plan.workload, usesServerLevel: true } };
}

function addVariables(plan: Plan, { define }: PlanRequest): Plan {
  if (define === undefined) return plan;
  if (!isSqlFile(plan.workload.module))
    throw new UserError(
      '--define sets a variable of a SQL file, but the workload is not one.',
      'Add --workload FILE.sql, or remove --define.',
    );
  const variables = Object.fromEntries(define.map(parseDefinition));
  return { ...plan, workload: { ...plan.workload, variables } };
}

function parseDefinition(text: string): [name: string, value: string] {
  const [, name, value = ''] =
    /^([a-zA-Z_\u0080-\uffff][\w\u0080-\uffff]*)=(.+)$/s.exec(text) ?? [];
  if (name === undefined)
    throw new UserError(`Invalid --define "${text}": expected NAME=VALUE, such as amount=2.`);
  if (name === 'key')
    throw new UserError('--define cannot set :key, which hermes chooses.', 'Rename the variable.');
  return [name, value];
}
