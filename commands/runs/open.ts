/** `hermes runs open`: the page of a run, in the browser. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class RunsOpenCommand extends HermesCommand {
  static override summary = 'open the page of a run in the browser';
  static override description =
    'RUN is the folder of a run, a file in it, a seed, or nothing: the latest run. A run without a page gets one.';
  static override examples = ['<%= config.bin %> runs open', '<%= config.bin %> runs open 41'];
  static override args = {
    run: Args.string({ description: 'which run; default: the latest' }),
  };
  static override flags = {
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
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
