/** `hermes maelstrom replay`: the recorded messages of a test in their order, to nodes as they are now. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class MaelstromReplayCommand extends HermesCommand {
  static override summary = 'give nodes the recorded messages of a test again, in their order';
  static override description =
    'Names the first answer that is not the recorded one, and judges what clients are told now. Each message arrives after the same messages as then; what a node sends besides, such as a retry, is held back. Whether a mended program passes is for a new test to say: hermes maelstrom test --seed SEED.';
  static override examples = [
    '<%= config.bin %> maelstrom replay',
    '<%= config.bin %> maelstrom replay store/broadcast/latest --bin ./mended',
  ];
  static override args = { test: Args.string({ description: 'which test; default: the latest' }) };
  static override flags = {
    bin: Flags.string({ summary: 'another program than the recorded one' }),
    store: Flags.string({ summary: 'folder of the recorded tests', default: 'store' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(MaelstromReplayCommand);
    const maelstrom = await import('../../src/maelstrom/command.ts');
    const { listenToSignals } = await import('../../src/cli/fuzz/signals.ts');
    const folder = maelstrom.findTest(args.test ?? '-1', flags.store);
    using signals = listenToSignals(() => this.note('Finishing.'));
    const line = maelstrom.liveLine(process.stderr);
    try {
      const replayed = await maelstrom.replayTest(maelstrom.readTest(folder), flags.bin, {
        signal: signals.interrupt,
        note: (text) => line.note(text),
        progress: (share) => line.say(`${Math.round(share * 100)} % of the messages`),
      });
      line.close();
      const { valid, problems, answers, different, first, missing, surplus, crashed } = replayed;
      this.log(maelstrom.replayText(replayed));
      const [problem] = problems;
      if (problem !== undefined) this.log(`\nStill wrong: ${problem.why}`);
      this.log(`\n${maelstrom.closingLine(valid)}`);
      this.exitWith(signals.interrupt.aborted && valid === true ? 'unknown' : valid);
      if (crashed.length > 0) process.exitCode = 255;
      return { valid, folder, answers, different, first: first ?? null, missing, surplus };
    } finally {
      line.close();
    }
  }
}
