import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ReportCommand extends HermesCommand {
  static override summary = "write a run's HTML report, or a bug report in Markdown";
  static override description =
    'RUN is a run directory, a file in it, a history file, or a seed; the default is the latest run. The report is one self-contained HTML file with the verdict, the evidence and a timeline. A history that has no verdict yet is checked first. With --markdown, RUN is a recipe or an invalid run, and the report is ready to file as an issue: it has the configuration, the evidence, the faults and the logs. Secrets that hermes knows are masked.';
  static override examples = [
    '<%= config.bin %> report',
    '<%= config.bin %> report histories/examples/read-while-invalid.jsonl --out example.html',
    '<%= config.bin %> report histories/latest/recipe-1 --markdown',
  ];
  static override args = {
    run: Args.string({ description: 'run to report on (default: the latest)' }),
  };
  static override flags = {
    out: Flags.string({
      char: 'o',
      description: "output file (default: report.html or report.md in the run's directory)",
    }),
    markdown: Flags.boolean({ description: 'write a bug report in Markdown', exclusive: ['open'] }),
    open: Flags.boolean({ description: 'open the report in a browser' }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ReportCommand);
    const write = flags.markdown
      ? (await import('../src/report/markdown/write-bug-report.ts')).writeBugReport
      : (await import('../src/report/html/read-report.ts')).writeReport;
    const document = await write(args.run, { store: flags.store, out: flags.out });
    this.log(document.file);
    if (flags.open) await this.browse(document.file);
    return document;
  }
}
