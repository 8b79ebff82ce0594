import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class RunsAddCommand extends HermesCommand {
  static override summary = 'import archived runs';
  static override description =
    'FILE is the .tar.gz archive of a run, as downloaded from hermes serve. Once imported, the run is available to all commands.';
  static override examples = [
    '<%= config.bin %> runs add rmw-20261222T201357Z-7.tar.gz',
    '<%= config.bin %> runs add rmw-20261222T201357Z-7.tar.gz && <%= config.bin %> runs open 7',
  ];
  static override args = {
    file: Args.string({ multiple: true, required: true, description: 'archives to import' }),
  };
  static override flags = {
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(RunsAddCommand);
    const { unpackRuns } = await import('../../src/web/server/archive.ts');
    const added: string[] = [];
    for (const file of args.file) added.push(...(await unpackRuns(file, flags.store)));
    for (const dir of added) this.log(dir);
    return { added };
  }
}
