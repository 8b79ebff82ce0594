/** `hermes maelstrom shrink`: the fewest requests and faults with which nodes still answer wrongly. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class MaelstromShrinkCommand extends HermesCommand {
  static override summary = 'find the fewest requests and faults with which a test still fails';
  static override description =
    'Runs the nodes again and again, each time with fewer requests and faults, as long as the same thing goes wrong. The smallest test lies in the folder "shrunk" of the recorded one, with its messages. Ctrl-C keeps the smallest so far.';
  static override examples = [
    '<%= config.bin %> maelstrom shrink',
    '<%= config.bin %> maelstrom shrink store/kafka/latest --time-limit 300',
  ];
  static override args = { test: Args.string({ description: 'which test; default: the latest' }) };
  static override flags = {
    bin: Flags.string({ summary: 'another program than the recorded one' }),
    tries: Flags.integer({
      summary: 'runs of fewer requests, of which more than half must fail',
      default: 3,
      min: 1,
    }),
    'time-limit': Flags.integer({
      summary: 'seconds after which the smallest so far is good enough',
      default: 120,
      min: 1,
    }),
    store: Flags.string({ summary: 'folder of the recorded tests', default: 'store' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(MaelstromShrinkCommand);
    const maelstrom = await import('../../src/maelstrom/command.ts');
    const { listenToSignals } = await import('../../src/cli/fuzz/signals.ts');
    const stored = maelstrom.readTest(maelstrom.findTest(args.test ?? '-1', flags.store));
    const { problems } = await maelstrom.analyze(stored);
    using signals = listenToSignals(() => this.note('Finishing: the smallest so far is kept.'));
    const { bin, tries, 'time-limit': timeLimitS } = flags;
    const shrunk = await maelstrom.shrinkTest(
      stored,
      { bin, tries, timeLimitS, problems },
      { signal: signals.interrupt, abort: signals.abort, note: (line) => this.note(line) },
    );
    if (shrunk === undefined) {
      this.log('The test did not fail again: it may depend on time or chance. Try more --tries.');
      this.exitWith('unknown');
      return { folder: stored.folder, smallest: null };
    }
    const { before, smallest, shows } = shrunk;
    const { folder, plan } = smallest;
    const { writePictures } = await import('../../src/report/maelstrom/test-files.ts');
    await writePictures(folder, stored.test, smallest);
    this.log(await maelstrom.endText(smallest, { folder }));
    this.log(`From  ${maelstrom.sizeText(before)}\nto    ${maelstrom.sizeText(plan)}`);
    this.log(`Shows in ${shows.failures} of ${shows.runs} runs.`);
    return { folder, plan, shows };
  }
}
