import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ReportCommand extends HermesCommand {
  static override summary = "write a run's HTML report";
  static override description =
    'RUN is a run directory, a file in it, a history file, or a seed; the default is the latest run. The report is one self-contained HTML file with the verdict, the evidence and a timeline. A history that has no verdict yet is checked first.';
  static override examples = [
    '<%= config.bin %> report',
    '<%= config.bin %> report histories/examples/read-while-invalid.jsonl --out example.html',
  ];
  static override args = {
    run: Args.string({ description: 'run to report on (default: the latest)' }),
  };
  static override flags = {
    out: Flags.string({
      char: 'o',
      description: "output file (default: report.html in the run's directory)",
    }),
    open: Flags.boolean({ description: 'open the report in a browser' }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ReportCommand);
    const { writeReport } = await import('../src/report/html/read-report.ts');
    const document = await writeReport(args.run, { store: flags.store, out: flags.out });
    this.log(document.file);
    if (flags.open) await this.browse(document.file);
    return document;
  }
}
