import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class RunsRemoveCommand extends HermesCommand {
  static override summary = 'remove recorded runs';
  static override description =
    'Removes the named runs, or the runs that match all given flags. It lists them and asks for confirmation unless --yes is given. Runs in progress are never removed.';
  static override examples = [
    '<%= config.bin %> runs remove --older-than 7d',
    '<%= config.bin %> runs remove --keep 10 --verdict valid --yes',
    '<%= config.bin %> runs remove 41',
  ];
  static override args = {
    run: Args.string({ multiple: true, description: 'run directories or seeds' }),
  };
  static override flags = {
    'older-than': Flags.string({ description: 'only runs older than this: 30m, 12h, 7d, 4w' }),
    keep: Flags.integer({ min: 0, description: 'keep this many of the newest matching runs' }),
    verdict: Flags.option({
      options: ['valid', 'invalid', 'unknown', 'unchecked'] as const,
      description: 'only runs with this verdict',
    })(),
    workload: Flags.string({ char: 'w', description: 'only runs of this workload' }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
    yes: Flags.boolean({ char: 'y', description: 'do not ask for confirmation' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(RunsRemoveCommand);
    const { selectRunsToRemove, removeRuns } = await import('../../src/kv/replay/stored-runs.ts');
    const { formatRunRows, formatRunTotal } = await import('../../src/report/run-list-text.ts');
    const { store, keep, verdict, workload } = flags;
    const runs = await selectRunsToRemove(store, args.run ?? [], {
      verdict,
      workload,
      keep,
      olderThan: flags['older-than'],
    });
    if (runs.length === 0) {
      this.note(`nothing to remove in ${store}`);
      return { removed: [] };
    }
    for (const row of formatRunRows(runs, process.stdout.columns)) this.log(row);
    if (!flags.yes) await this.confirm(`remove ${formatRunTotal(runs, store)}`);
    await removeRuns(
      store,
      runs.map(({ dir }) => dir),
    );
    this.log(`removed: ${formatRunTotal(runs, store)}`);
    return { removed: runs.map(({ dir }) => dir) };
  }
}
