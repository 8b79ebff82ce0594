import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';
import type { Shards } from '../src/cli/merge/read-shards.ts';

interface Merged {
  readonly valid: boolean | 'unknown';
  readonly text: readonly string[];
  readonly junit: () => string;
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
    const { writeAtomically } = await import('../src/history/write-atomically.ts');
    const shards = await readShards(args.file);
    const { valid, text, junit, document } = await (shards.hunts.length > 0
      ? this.#mergeHunts(shards)
      : this.#mergeBatches(shards));
    for (const line of text) this.log(line);
    this.exitWith(valid === 'unknown' && flags['unknown-ok'] ? true : valid);
    if (flags.junit !== undefined) await writeAtomically(flags.junit, [junit()]);
    return document;
  }

  async #mergeBatches({ found, unread }: Shards): Promise<Merged> {
    const { mergeShards } = await import('../src/cli/merge/merge-shards.ts');
    const { mergedDocument, mergedLines } = await import('../src/cli/fuzz/merged-text.ts');
    const { junitXml } = await import('../src/report/junit.ts');
    const merged = mergeShards(found, unread);
    const junit = (): string => junitXml(merged.results);
    return {
      valid: merged.valid,
      text: mergedLines(merged),
      junit,
      document: mergedDocument(merged),
    };
  }

  async #mergeHunts({ hunts, unread }: Shards): Promise<Merged> {
    const { mergeHunts } = await import('../src/harness/hunt/merge-hunts.ts');
    const { formatHunt } = await import('../src/report/hunt/hunt-text.ts');
    const { huntJunitXml } = await import('../src/report/hunt/hunt-junit.ts');
    const merged = mergeHunts(
      hunts,
      unread.map(({ file, why }) => `${file} ${why}`),
    );
    const text = [formatHunt(merged, { verbose: this.verbosity === 'verbose' })];
    return { valid: merged.valid, text, junit: () => huntJunitXml(merged), document: merged };
  }
}
