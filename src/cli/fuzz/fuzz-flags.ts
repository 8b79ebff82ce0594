/** Converts the flags of `hermes fuzz` to a plan request and session options. */
import { UserError } from '../../base/user-error.ts';
import { parseHosts } from '../../harness/cluster/hosts/host-names.ts';
import { pageOfRun } from '../../report/html/run-page.ts';
import { runFigure } from '../../report/charts/throughput-figure.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import { FLAGS, type PlanRequest } from '../../harness/plan/plan-request.ts';
import { parseShard } from '../../harness/plan/shard.ts';
import type { FuzzFlags } from './flags.ts';
import type { SessionOptions } from './fuzz-session.ts';

/** A hunt has no `--upgrade-to`. */
type RequestFlags = Omit<
  Pick<FuzzFlags, (typeof FLAGS)[keyof typeof FLAGS] | 'node'>,
  'upgrade-to'
> & { readonly 'upgrade-to'?: string | undefined };

/** Converts the flags to a plan request. Throws a `UserError` if a numeric flag is not a number. */
export function toPlanRequest(flags: RequestFlags): PlanRequest {
  const entries = Object.entries(FLAGS).map(([field, flag]) => [field, flags[flag]]);
  return {
    ...(Object.fromEntries(entries) as PlanRequest),
    bugs: flags.bug?.flatMap((names) => names.split(',')),
    nodes: parseNodes(flags),
    hosts: flags.hosts === undefined ? undefined : parseHosts(flags.hosts),
    expect: flags.expect?.flatMap((names) => names.split(',')),
    nemesisIntervalS: parseNumber('nemesis-interval', flags['nemesis-interval']),
    groups: flags.group,
    aim: flags.aim?.flatMap((names) => names.split(',')),
    spare: flags.spare?.flatMap((names) => names.split(',')),
    failoverS: parseNumber('failover', flags.failover),
    maxOutageS: parseNumber('max-outage', flags['max-outage']),
    timeScale: parseNumber('time-scale', flags['time-scale']),
  };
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
    check: { timeLimitS: flags['check-time-limit'], memoryMb: flags['check-memory'] },
    logPatterns: flags['log-pattern'],
    junit: flags.junit,
    trace: flags.trace,
    draw: flags.chart ? runFigure : undefined,
    page: flags.report ? pageOfRun : undefined,
  } satisfies Partial<SessionOptions>;
}

function parseNodes({ nodes, node }: RequestFlags): PlanRequest['nodes'] {
  if (node !== undefined && node.length > 0) return node.flatMap((names) => names.split(','));
  if (nodes === undefined) return undefined;
  return /^\d+$/.test(nodes) ? Number(nodes) : nodes.split(',');
}

function parseNumber(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const x = Number(text);
  if (text.trim() !== '' && Number.isFinite(x)) return x;
  throw new UserError(
    `Invalid --${flag} "${text}": expected a number.`,
    `For example: --${flag} 1.5`,
  );
}
