/** Converts the flags of `hermes fuzz` to a plan request and session options. */
import { LIST } from '../../runner/options/option.ts';
import { PLAN_OPTIONS, RUN_OPTIONS } from '../../runner/options/option-table.ts';
import { readFlags } from '../../runner/options/read-options.ts';
import { pageOfRun } from '../../report/html/run-page.ts';
import { runFigure } from '../../report/charts/throughput-figure.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { parseShard } from '../../runner/setup/shard.ts';
import type { FuzzFlags } from './flags.ts';
import type { SessionOptions } from './fuzz-session.ts';
import { given } from '../../base/given.ts';
import { isPath } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';

/** Converts the flags to a plan request. Throws a `UserError` for a malformed value. */
export function toPlanRequest(
  flags: Readonly<Record<string, unknown>> & Pick<FuzzFlags, 'node'>,
  test?: string,
): PlanRequest {
  if (test !== undefined && !isPath(test))
    throw new UserError(
      `"${test}" is not a test file: expected a path that ends in .ts or .js.`,
      'hermes new test NAME writes one. A system is named with --target, and a workload with --workload.',
    );
  const nodes = LIST.parse(flags.node ?? [], '--node');
  return {
    ...readFlags(PLAN_OPTIONS, flags),
    ...(nodes.length > 0 && { nodes }),
    ...given({ test }),
  };
}

/** Throws a `UserError` for a malformed value. */
export function toCheckLimits(flags: Readonly<Record<string, unknown>>): SessionOptions['check'] {
  const { checkTimeLimitS, checkMemoryMb } = readFlags(RUN_OPTIONS, flags);
  return { timeLimitS: checkTimeLimitS, memoryMb: checkMemoryMb };
}

/** Converts the flags to session options. Throws a `UserError` if a log pattern is invalid. */
export function toSessionOptions(flags: FuzzFlags) {
  compilePatterns(flags['log-pattern']);
  const keep =
    flags.keep === true ? 'always' : flags['keep-on-failure'] === true ? 'on-failure' : 'never';
  return {
    seed: flags.seed,
    seeds: flags.seeds,
    shard: flags.shard === undefined ? undefined : parseShard(flags.shard),
    runs: flags.runs,
    store: flags.store,
    keep,
    allowMissingFaults: flags['allow-missing-faults'] === true,
    stopOnViolation: flags['stop-on-violation'] === true,
    check: toCheckLimits(flags),
    logPatterns: flags['log-pattern'],
    against: flags.against,
    trace: flags.trace,
    draw: flags.chart ? runFigure : undefined,
    page: flags.report ? pageOfRun : undefined,
  } satisfies Partial<SessionOptions>;
}
