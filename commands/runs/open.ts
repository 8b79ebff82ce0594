import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class RunsOpenCommand extends HermesCommand {
  static override summary = "open a run's report in a browser";
  static override description =
    'RUN is a run directory, a file in it, or a seed; the default is the latest run. A missing report is generated first.';
  static override examples = ['<%= config.bin %> runs open', '<%= config.bin %> runs open 41'];
  static override args = {
    run: Args.string({ description: 'run to open (default: the latest)' }),
  };
  static override flags = {
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(RunsOpenCommand);
    const { pageFile } = await import('../../src/report/html/read-report.ts');
    const file = await pageFile(args.run, flags.store);
    this.log(file);
    await this.browse(file);
    return { file };
  }
}
