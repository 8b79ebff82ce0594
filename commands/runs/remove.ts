/** `hermes runs remove`: the folders of runs that nobody needs any more. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class RunsRemoveCommand extends HermesCommand {
  static override summary = 'remove recorded runs';
  static override description =
    'Those that are named, or those that every flag fits. It shows them and asks first, unless --yes is given. A run that goes on is left alone.';
  static override examples = [
    '<%= config.bin %> runs remove --older-than 7d',
    '<%= config.bin %> runs remove --keep 10 --verdict valid --yes',
    '<%= config.bin %> runs remove 41',
  ];
  static override args = {
    run: Args.string({ multiple: true, description: 'folders of runs, or seeds' }),
  };
  static override flags = {
    'older-than': Flags.string({ description: 'those that began before: 30m, 12h, 7d, 4w ago' }),
    keep: Flags.integer({ min: 0, description: 'all but the newest of them: so many stay' }),
    verdict: Flags.option({
      options: ['valid', 'invalid', 'unknown', 'unjudged'] as const,
      description: 'those that came to this',
    })(),
    workload: Flags.string({ char: 'w', description: 'those of this workload' }),
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
    yes: Flags.boolean({ char: 'y', description: 'do not ask' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(RunsRemoveCommand);
    const { chooseKept, removeRuns } = await import('../../src/kv/replay/kept-runs.ts');
    const { keptRows, keptSum } = await import('../../src/report/kept-text.ts');
    const { store, keep, verdict, workload } = flags;
    const runs = await chooseKept(store, args.run ?? [], {
      verdict,
      workload,
      keep,
      olderThan: flags['older-than'],
    });
    if (runs.length === 0) {
      this.note(`nothing to remove in ${store}`);
      return { removed: [] };
    }
    for (const row of keptRows(runs, process.stdout.columns)) this.log(row);
    if (!flags.yes) await this.agree(`remove ${keptSum(runs, store)}`);
    await removeRuns(
      store,
      runs.map(({ dir }) => dir),
    );
    this.log(`removed: ${keptSum(runs, store)}`);
    return { removed: runs.map(({ dir }) => dir) };
  }
}
