/**
 * Splits a batch of seeds across machines. Each runs the same command with a different `--shard i/n`, and `hermes
 * merge` combines their output.
 */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { plural } from '../../base/format.ts';
import { UserError } from '../../base/user-error.ts';
import { makePlan } from '../plan/make-plan.ts';
import { formatRepeatCommand, type RunSettings } from '../plan/plan-request.ts';
import type { TestSetup } from './test-setup.ts';
import { getRuntimeKind } from '../../base/deployment-facts.ts';

/** Identifies one shard of a batch: `part` is its 1-based index, and `of` is the number of shards. */
export interface Shard {
  readonly part: number;
  readonly of: number;
}

/** The metadata in a shard's `--json` output that is needed to merge it with the others. */
export interface ShardInfo extends Shard {
  /** The seeds of the whole batch, such as `1..600`. */
  readonly seeds: string;
  /** The number of seeds in this shard. */
  readonly count: number;
  /** Set if all shards run the same seed, and divide its pairs of actions. */
  readonly dividesPairs?: true;
  /** The command that runs the whole batch in one process. */
  readonly again: string;
  /** A hash of the plan that does not depend on the location of users' files. */
  readonly plan: string;
  readonly version: string;
  /** The commit of the hermes checkout, or empty for an installed package. */
  readonly commit: string;
  readonly allowMissingFaults: boolean;
  /** A summary line for each recorded run. */
  readonly lines: readonly string[];
  /** The full summary of the last recorded run, or empty if there is none. */
  readonly text: string;
}

/** Parses the argument of `--shard`, such as `2/6`. */
export function parseShard(text: string): Shard {
  const [, part, of] = /^(\d{1,7})\/(\d{1,7})$/.exec(text)?.map(Number) ?? [];
  if (part !== undefined && of !== undefined && part >= 1 && part <= of) return { part, of };
  throw new UserError(
    `Invalid --shard "${text}": expected INDEX/COUNT.`,
    'For example, --shard 2/6 is the second of six shards.',
  );
}

/**
 * Returns a shard's seeds. They are consecutive, so that merged shards have the order of a single process, and shard
 * sizes differ by at most one. Throws a `UserError` if a shard would be empty.
 */
export function selectShardSeeds(seeds: readonly number[], { part, of }: Shard): readonly number[] {
  if (of > seeds.length)
    throw new UserError(
      `--shard ${part}/${of}: ${plural(seeds.length, 'seed')} cannot be split into ${of} parts.`,
      'Use more seeds, such as --seeds 1..1000, or fewer shards.',
    );
  const begin = (i: number): number => Math.floor((seeds.length * i) / of);
  return seeds.slice(begin(part - 1), begin(part));
}

/** Returns the metadata that identifies this shard and its batch. */
export function shardInfo(
  shard: Shard,
  all: readonly number[],
  { request, context }: Pick<TestSetup, 'request' | 'context'>,
  settings: RunSettings,
): Omit<ShardInfo, 'lines' | 'text'> {
  const [first = 0] = all;
  const seeds = `${first}..${all.at(-1) ?? first}`;
  const { version, commit, ...plan } = makePlan(request, first, context);
  const dividesPairs = plan.comparison?.shard !== undefined;
  const normalized = {
    ...plan,
    comparison: plan.comparison && { ...plan.comparison, shard: undefined },
    // Fields that may differ between shards, such as the hosts, are omitted or normalized.
    runtime: getRuntimeKind(plan),
    hosts: plan.hosts !== undefined,
    target: plan.target?.sha256,
    checkFlags: plan.checkFlags && basename(plan.checkFlags.model ?? ''),
    checkFiles: plan.checkFiles?.map(({ sha256 }) => sha256),
    build: plan.build?.sha256,
    upgrade: plan.upgrade?.sha256,
    client: plan.client !== undefined,
    workload: { ...plan.workload, module: undefined },
    logPatterns: settings.logPatterns,
    check: settings.check,
  };
  return {
    ...shard,
    seeds,
    count: dividesPairs ? 1 : selectShardSeeds(all, shard).length,
    ...(dividesPairs && { dividesPairs }),
    again: formatRepeatCommand(request, seeds, settings),
    plan: createHash('sha256').update(JSON.stringify(normalized)).digest('hex').slice(0, 16),
    version,
    commit,
    allowMissingFaults: settings.allowMissingFaults === true,
  };
}
