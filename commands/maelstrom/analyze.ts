/** `hermes maelstrom analyze` checks a stored test again. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class MaelstromAnalyzeCommand extends HermesCommand {
  static override summary = 'check a recorded test again';
  static override description =
    'TEST is a test directory or an index: -1 for the latest, 0 for the first. No nodes are started; results.edn and the charts are regenerated.';
  static override examples = [
    '<%= config.bin %> maelstrom analyze',
    '<%= config.bin %> maelstrom analyze -t -2',
    '<%= config.bin %> maelstrom analyze store/broadcast/latest',
  ];
  static override args = {
    test: Args.string({ description: 'test directory or index (default: the latest)' }),
  };
  static override flags = {
    test: Flags.string({ char: 't', summary: 'same as TEST, for compatibility with Maelstrom' }),
    store: Flags.string({ summary: 'directory of recorded tests', default: 'store' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(MaelstromAnalyzeCommand);
    const maelstrom = await import('../../src/maelstrom/command.ts');
    const { writeReports } = await import('../../src/cli/maelstrom/write-reports.ts');
    const dir = maelstrom.findTest(args.test ?? flags.test ?? '-1', flags.store);
    const stored = maelstrom.readTest(dir);
    const analysis = await maelstrom.analyze(stored);
    maelstrom.writeResults(dir, analysis);
    await writeReports(dir, stored.test, analysis);
    this.log(await maelstrom.formatResults(analysis, { dir }));
    this.log(maelstrom.closingLine(analysis.valid));
    this.exitWith(analysis.valid);
    return { valid: analysis.valid, folder: dir, results: analysis.document };
  }
}
