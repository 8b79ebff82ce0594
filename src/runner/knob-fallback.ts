/**
 * A node may exit during its start because of the knobs that the seed chose: its version may lack a setting, or a setting
 * may expose a bug in the set-up. The run then starts again with the defaults, so that it can still find other bugs.
 */
import { join } from 'node:path';
import { formatStatus } from '../cluster/exits/classify-exit.ts';
import { getEffect } from '../cluster/exits/judge-exit.ts';
import { EarlyExitError } from '../cluster/start-errors.ts';
import type { StartedRun } from './fuzz-types.ts';
import type { Obligation } from './obligations/obligation.ts';
import type { TestSetup } from './setup/test-setup.ts';

/** Returns the setup without knobs, whose pass is weak, or undefined if the run must end with the error. */
export function findKnobFallback(
  error: unknown,
  { plan, directory, options, setup }: StartedRun,
): TestSetup | undefined {
  if (!(error instanceof EarlyExitError) || plan.knobs === undefined) return undefined;
  const { exit } = error;
  if (getEffect('knobs', exit) === 'crash') return undefined;
  // A given plan must keep its settings, and a given directory must keep the logs of the failed start.
  if (options.plan !== undefined || options.directory !== undefined) return undefined;
  const unmet: Obligation = {
    name: 'the knobs of the seed',
    level: 'default',
    reason: 'nothing-to-check',
    problem: `${exit.node} exited with ${formatStatus(exit)} during a start with ${plan.knobs.join(' ')}, so this run has the default settings`,
    remedy: `read ${join(directory.nodes, `${exit.node}.log`)}`,
  };
  const warnings = [...(setup.context.warnings ?? []), `${unmet.problem} (${unmet.remedy})`];
  return {
    ...setup,
    request: { ...setup.request, knobs: false },
    context: { ...setup.context, warnings },
    unmet: [unmet],
  };
}
