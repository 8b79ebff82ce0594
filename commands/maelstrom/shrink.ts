/** `hermes maelstrom shrink` minimizes the requests and faults of a failing test. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class MaelstromShrinkCommand extends HermesCommand {
  static override summary = 'find the fewest requests and faults with which a test still fails';
  static override description =
    'Reruns the test with fewer requests and faults for as long as it fails in the same way. The smallest failing test and its messages are saved in the "shrunk" subdirectory of the recorded test. Ctrl-C stops and keeps the smallest test so far.';
  static override examples = [
    '<%= config.bin %> maelstrom shrink',
    '<%= config.bin %> maelstrom shrink store/kafka/latest --for 5m',
  ];
  static override args = {
    test: Args.string({ description: 'test directory or index (default: the latest)' }),
  };
  static override flags = {
    bin: Flags.string({ summary: 'node program to run instead of the recorded one' }),
    tries: Flags.integer({
      summary: 'runs per candidate, more than half of which must fail',
      default: 3,
      min: 1,
    }),
    for: Flags.string({
      summary: 'time budget, after which the smallest test so far is kept: 90s, 10m',
      default: '2m',
    }),
    store: Flags.string({ summary: 'directory of recorded tests', default: 'store' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(MaelstromShrinkCommand);
    const maelstrom = await import('../../src/maelstrom/command.ts');
    const { listenToSignals } = await import('../../src/cli/fuzz/signals.ts');
    const { parseBudgetSeconds } = await import('../../src/cli/time-budget.ts');
    const timeLimitS = parseBudgetSeconds(flags.for);
    const stored = maelstrom.readTest(maelstrom.findTest(args.test ?? '-1', flags.store));
    const { problems } = await maelstrom.analyze(stored);
    using signals = listenToSignals(() => this.note('Stopping; the smallest test so far is kept.'));
    const { bin, tries } = flags;
    const shrunk = await maelstrom.shrinkTest(
      stored,
      { bin, tries, timeLimitS, problems },
      { signal: signals.interrupt, abort: signals.abort, note: (line) => this.note(line) },
    );
    if (shrunk === undefined) {
      this.log(
        'The failure did not reproduce; it may depend on timing or randomness. Try a higher --tries.',
      );
      this.exitWith('unknown');
      return { folder: stored.dir, smallest: null };
    }
    const { before, smallest, shows } = shrunk;
    const { dir, plan } = smallest;
    const { writeReports } = await import('../../src/cli/maelstrom/write-reports.ts');
    await writeReports(dir, stored.test, smallest);
    this.log(await maelstrom.formatResults(smallest, { dir }));
    this.log(`From  ${maelstrom.formatPlanSize(before)}\nto    ${maelstrom.formatPlanSize(plan)}`);
    this.log(`Reproduced in ${shows.failures} of ${shows.runs} runs.`);
    return { folder: dir, plan, shows };
  }
}
