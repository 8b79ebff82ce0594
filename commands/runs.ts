/** `hermes runs`: what was run, and what came out. */
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags } from '../src/cli/oclif.ts';

export default class RunsCommand extends HermesCommand {
  static override summary = 'list the recorded runs, the newest first';
  static override description =
    'Of each run its verdict, when it began (UTC), the workload, the seed, how large its folder is, and what ran. Wherever a command takes a RUN, the seed stands for the newest run that has it.';
  static override examples = [
    '<%= config.bin %> runs',
    '<%= config.bin %> runs --verdict invalid',
    '<%= config.bin %> runs open',
    '<%= config.bin %> runs remove --older-than 7d',
  ];
  static override flags = {
    limit: Flags.integer({ char: 'n', min: 1, default: 20, description: 'how many at most' }),
    verdict: Flags.option({
      options: ['valid', 'invalid', 'unknown', 'unjudged'] as const,
      description: 'those that came to this',
    })(),
    workload: Flags.string({ char: 'w', description: 'those of this workload' }),
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(RunsCommand);
    const { findKept } = await import('../src/kv/replay/kept-runs.ts');
    const { keptRows } = await import('../src/report/kept-text.ts');
    const { store, limit, verdict, workload } = flags;
    const { runs, more } = await findKept(store, { limit, verdict, workload });
    for (const row of keptRows(runs, process.stdout.columns)) this.log(row);
    if (runs.length === 0) this.note(`no such run in ${store}: hermes fuzz makes one`);
    if (more) this.note(`older ones are there too: hermes runs --limit ${limit * 5}`);
    return { runs, more };
  }
}
