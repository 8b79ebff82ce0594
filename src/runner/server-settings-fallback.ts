/**
 * A node may exit during its start because its version lacks a setting that the seed chose. If that recurs, the run starts
 * with the defaults, so that it can still find other bugs. A crash ends the run, as it does without server settings.
 */
import { join } from 'node:path';
import { UserError } from '../base/user-error.ts';
import { formatStatus, quoteError } from '../cluster/exits/classify-exit.ts';
import { getEffect } from '../cluster/exits/assess-exit.ts';
import { EarlyExitError } from '../cluster/start-errors.ts';
import type { StartedRun } from './fuzz-types.ts';
import type { Requirement } from './requirements/requirement.ts';
import { describePanic } from './run/logs/panics.ts';
import { findPanics, selectPanicPatterns } from './run/logs/run-logs.ts';
import type { TestSetup } from './setup/test-setup.ts';

const NAME = 'the server settings of the seed';

/** Returns the setup for another start, whose pass is weak, or the error with which the run must end. */
export async function findSettingsFallback(
  error: unknown,
  { plan, directory, options, setup }: StartedRun,
): Promise<{ readonly setup: TestSetup } | { readonly error: unknown }> {
  if (!(error instanceof EarlyExitError) || plan.knobs === undefined) return { error };
  // A given plan must keep its settings, and a given directory must keep the logs of the failed start.
  if (options.plan !== undefined || options.directory !== undefined) return { error };
  const { exit } = error;
  const patterns = selectPanicPatterns(plan, setup.context);
  const [panic] = await findPanics(directory.nodes, patterns, [exit.node]);
  if (panic !== undefined)
    return { error: new UserError(error.message, `${error.hint}\n${describePanic(panic)}`) };
  if (getEffect('knobs', exit) === 'crash') return { error };
  const hasRecurred = setup.unmet?.some(({ name }) => name === NAME) === true;
  const result = hasRecurred ? 'so this run has the default settings' : 'but not during the next';
  const unmet: Requirement = {
    name: NAME,
    level: 'default',
    reason: 'nothing-to-check',
    problem: `${exit.node} exited with ${formatStatus(exit)} during a start with ${plan.knobs.join(' ')}, ${result}${quoteError(exit)}`,
    remedy: `read ${join(directory.nodes, `${exit.node}.log`)}`,
  };
  const request = hasRecurred ? { ...setup.request, knobs: false } : setup.request;
  return { setup: { ...setup, request, unmet: [unmet] } };
}
