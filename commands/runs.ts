import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags } from '../src/cli/oclif.ts';

export default class RunsCommand extends HermesCommand {
  static override summary = 'list the recorded runs, newest first';
  static override description =
    "Shows each run's verdict, start time (UTC), workload, seed, size on disk and system. Any command that takes a RUN also accepts a seed, which selects the newest run with that seed.";
  static override examples = [
    '<%= config.bin %> runs',
    '<%= config.bin %> runs --verdict invalid',
    '<%= config.bin %> runs open',
    '<%= config.bin %> runs remove --older-than 7d',
  ];
  static override flags = {
    limit: Flags.integer({
      char: 'n',
      min: 1,
      default: 20,
      description: 'maximum number of runs to list',
    }),
    verdict: Flags.option({
      options: ['valid', 'invalid', 'unknown', 'unchecked'] as const,
      description: 'only runs with this verdict',
    })(),
    workload: Flags.string({ char: 'w', description: 'only runs of this workload' }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(RunsCommand);
    const { listStoredRuns } = await import('../src/kv/replay/stored-runs.ts');
    const { formatRunRows } = await import('../src/report/run-list-text.ts');
    const { store, limit, verdict, workload } = flags;
    const { runs, more } = await listStoredRuns(store, { limit, verdict, workload });
    for (const row of formatRunRows(runs, process.stdout.columns)) this.log(row);
    if (runs.length === 0) this.note(`no matching runs in ${store}; hermes fuzz records one`);
    if (more) this.note(`there are older runs; list them with hermes runs --limit ${limit * 5}`);
    return { runs, more };
  }
}
