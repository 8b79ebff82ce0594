import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';
import type { Shards } from '../src/cli/merge/read-shards.ts';
import type { TestSuite } from '../src/report/junit.ts';

interface Merged {
  readonly suite: TestSuite;
  readonly document: object;
}

export default class MergeCommand extends HermesCommand {
  static override summary = 'combine the shards of a batch or a hunt into one verdict';
  static override description =
    'FILE is the output of a shard, such as hermes fuzz --seeds 1..600 --shard 2/6 --json or hermes hunt --shard 2/6 --json. The output and exit code are those of a single process that ran all seeds. A missing shard makes the verdict unknown, unless another shard is invalid.';
  static override examples = [
    '<%= config.bin %> fuzz --runtime sim --seeds 1..600 --shard 1/6 --json > shard-1.json',
    '<%= config.bin %> merge shard-1.json shard-2.json shard-3.json',
    '<%= config.bin %> merge shard-1.json shard-2.json --junit hermes.xml',
  ];
  static override args = {
    file: Args.string({ multiple: true, required: true, description: 'JSON output of each shard' }),
  };
  static override flags = {
    'unknown-ok': Flags.boolean({ description: 'exit with 0 if the verdict is unknown' }),
    junit: Flags.string({ description: 'write the results as JUnit XML to this file' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(MergeCommand);
    const { readShards } = await import('../src/cli/merge/read-shards.ts');
    const { reportVerdict } = await import('../src/cli/report-verdict.ts');
    const { document } = await reportVerdict(this, { ...flags, ...args }, async () => {
      const shards = await readShards(args.file);
      return shards.hunts.length > 0 ? this.#mergeHunts(shards) : this.#mergeBatches(shards);
    });
    return document;
  }

  async #mergeBatches({ found, unread }: Shards): Promise<Merged> {
    const { mergeShards } = await import('../src/cli/merge/merge-shards.ts');
    const { mergedDocument, mergedLines, mergedSuite } =
      await import('../src/cli/fuzz/merged-text.ts');
    const merged = mergeShards(found, unread);
    for (const line of mergedLines(merged)) this.log(line);
    return { suite: mergedSuite(merged), document: mergedDocument(merged) };
  }

  async #mergeHunts({ hunts, unread }: Shards): Promise<Merged> {
    const { mergeHunts } = await import('../src/search/hunt/merge-hunts.ts');
    const { formatHunt } = await import('../src/report/hunt/hunt-text.ts');
    const { toHuntSuite } = await import('../src/report/hunt/hunt-junit.ts');
    const merged = mergeHunts(
      hunts,
      unread.map(({ file, why }) => `${file} ${why}`),
    );
    this.log(formatHunt(merged, { verbose: this.verbosity === 'verbose' }));
    return { suite: toHuntSuite(merged), document: merged };
  }
}
