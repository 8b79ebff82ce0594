/**
 * A part of a batch of seeds, so that many machines share the work: each runs the same command with another
 * `--shard i/n`, and `hermes merge` joins what they print.
 */
import { createHash } from 'node:crypto';
import { plural } from '../../base/figures.ts';
import { UserError } from '../../base/user-error.ts';
import { makePlan } from './make-plan.ts';
import { againLine, type RunManner } from './plan-request.ts';
import type { TestSetup } from './test-setup.ts';

/** Part `part` of `of`, from 1. */
export interface Shard {
  readonly part: number;
  readonly of: number;
}

/** What a shard says of itself in the document that `--json` prints: enough to join it with the other shards. */
export interface ShardInfo extends Shard {
  /** Seeds of the whole batch, as `--seeds` takes them: `1..600`. */
  readonly seeds: string;
  /** Number of seeds in this part. */
  readonly count: number;
  /** The line that does the whole batch in one process. */
  readonly again: string;
  /** A hash that is equal for equal plans, wherever users' files lie. */
  readonly plan: string;
  readonly version: string;
  /** Commit of the clone; empty outside one. */
  readonly commit: string;
  readonly allowMissingFaults: boolean;
  /** The runs that were recorded, each in a line, as a batch prints them. */
  readonly lines: readonly string[];
  /** The last of these runs in full; empty: none was recorded. */
  readonly text: string;
}

/** Reads `2/6`, as `--shard` takes it. Throws a `UserError`. */
export function parseShard(text: string): Shard {
  const [, part, of] = /^(\d{1,7})\/(\d{1,7})$/.exec(text)?.map(Number) ?? [];
  if (part !== undefined && of !== undefined && part >= 1 && part <= of) return { part, of };
  throw new UserError(
    `--shard ${text} is no part of a batch.`,
    'The second of six parts: --shard 2/6.',
  );
}

/**
 * The seeds of one part. They are consecutive, so that joined parts have the order in which one process would have
 * run them. Every seed is in exactly one part, and parts differ by one seed at most. Throws a `UserError` where a
 * part would be empty.
 */
export function seedsOfShard(seeds: readonly number[], { part, of }: Shard): readonly number[] {
  if (of > seeds.length)
    throw new UserError(
      `--shard ${part}/${of}: ${plural(seeds.length, 'seed')} cannot be split into ${of} parts.`,
      'Name more seeds, as --seeds 1..1000, or fewer parts.',
    );
  const begin = (i: number): number => Math.floor((seeds.length * i) / of);
  return seeds.slice(begin(part - 1), begin(part));
}

/** What distinguishes the shards of this batch from those of others. */
export function shardInfo(
  shard: Shard,
  all: readonly number[],
  { request, context }: Pick<TestSetup, 'request' | 'context'>,
  manner: RunManner,
): Omit<ShardInfo, 'lines' | 'text'> {
  const [first = 0] = all;
  const seeds = `${first}..${all.at(-1) ?? first}`;
  const { version, commit, ...plan } = makePlan(request, first, context);
  const same = {
    ...plan,
    // Left out or reduced is what may differ between shards: each may have hosts of its own.
    runtime: plan.runtime.split(' ')[0],
    hosts: plan.hosts !== undefined,
    target: plan.target?.sha256,
    build: plan.build?.sha256,
    client: plan.client !== undefined,
    workload: { ...plan.workload, module: undefined },
    logPatterns: manner.logPatterns,
    check: manner.check,
  };
  return {
    ...shard,
    seeds,
    count: seedsOfShard(all, shard).length,
    again: againLine(request, seeds, manner),
    plan: createHash('sha256').update(JSON.stringify(same)).digest('hex').slice(0, 16),
    version,
    commit,
    allowMissingFaults: manner.allowMissingFaults === true,
  };
}
