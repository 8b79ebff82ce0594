/** Lists what one `hermes fuzz` runs: the same seeds in every mode of `--mode`, on each of its one or two builds. */
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import type { DryRun } from '../../cluster/dry-run.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { type Shard, selectShardSeeds } from '../../runner/setup/shard.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { freshSeed, parseSeeds } from '../../runner/fuzz-batch.ts';

export interface VariantOptions {
  readonly request: PlanRequest & DryRun;
  /** The second executable or image. */
  readonly against: string | undefined;
  readonly seed: number | undefined;
  /** A range `a..b`, which replaces `seed` and `runs`. */
  readonly seeds: string | undefined;
  /** The shard of the seed range to run (`--shard`). */
  readonly shard: Shard | undefined;
  readonly runs: number;
}

export interface Variant {
  /** The mode and the build, where they differ from those of another variant. */
  readonly label: string;
  readonly setup: TestSetup;
  /** The seeds of this shard. */
  readonly seeds: readonly number[];
  readonly allSeeds: readonly number[];
}

export function listModes({ mode }: PlanRequest): readonly string[] {
  return mode?.split(',') ?? [];
}

/** Prepares every variant, so that a missing build or an unknown mode is reported before the first run starts. */
export async function prepareVariants(options: VariantOptions): Promise<Variant[]> {
  const { against, shard } = options;

  // All shards must agree on the seeds.
  const seed = options.seed ?? (shard === undefined ? freshSeed() : 1);
  const modes = listModes(options.request);
  if (modes.length > 1 && shard !== undefined)
    throw new UserError(
      '--shard cannot be combined with several modes, because hermes merge combines the seeds of one mode.',
      'Run and merge the shards of each mode separately.',
    );
  const allSeeds = parseSeeds(options.seeds, seed, options.runs);
  const caseShard = allSeeds.length === 1 ? shard : undefined;

  const field = options.request.image === undefined ? 'bin' : 'image';
  const variants: Variant[] = [];
  for (const build of against === undefined ? [undefined] : [undefined, against])
    for (const mode of modes.length > 1 ? modes : [undefined]) {
      // A prepared request includes the survey of a Kubernetes cluster, which need not be repeated.
      const request = variants[0]?.setup.request ?? options.request;
      const setup = await prepareTest({
        ...request,
        ...given({ mode, [field]: build, caseShard }),
      });
      const { comparison } = makePlan(setup.request, allSeeds[0] as number, setup.context);
      const seeds =
        shard === undefined || comparison?.shard ? allSeeds : selectShardSeeds(allSeeds, shard);
      const label = [mode, build && `against ${build}`].filter(Boolean).join(' ');
      variants.push({ label, setup, seeds, allSeeds });
    }
  return variants;
}
