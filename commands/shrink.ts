/** `hermes shrink RUN`: the smallest plan that fails as the run did. */
import { dirname } from 'node:path';
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ShrinkCommand extends HermesCommand {
  static override summary = 'make a failing run as small as it can be, and draw what goes wrong';
  static override description =
    'Leaves out faults, operations, keys, clients and nodes as long as the same anomaly comes out; a simulated run then step by step. The plan, a message diagram (text and SVG) and what suffices lie in the folder "shrunk" of the run. On real clusters the smallest is run ten times to say how often it shows. Ctrl-C keeps the smallest so far.';
  static override examples = [
    '<%= config.bin %> shrink',
    '<%= config.bin %> shrink histories/rmw/latest --tries 10 --time-limit 900',
  ];
  static override args = {
    run: Args.string({ description: 'which run; default: the latest' }),
  };
  static override flags = {
    tries: Flags.integer({
      default: 3,
      min: 1,
      description: 'real clusters: runs of a plan before it counts as harmless',
    }),
    'time-limit': Flags.integer({
      default: 600,
      min: 1,
      description: 'seconds after which the smallest so far is good enough',
    }),
    target: Flags.string({
      aliases: ['system'],
      description: 'another target than that of the run: ./target.ts',
    }),
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ShrinkCommand);
    const { isTestFolder } = await import('../src/maelstrom/store/stored-test.ts');
    if (args.run !== undefined && isTestFolder(args.run)) {
      const json = this.jsonEnabled() ? ['--json'] : [];
      return this.config.runCommand('maelstrom:shrink', [args.run, ...json]);
    }
    const { shrinkRun, sizeText } = await import('../src/cli/shrink/shrink-run.ts');
    const { listenToSignals } = await import('../src/cli/fuzz/signals.ts');
    using signals = listenToSignals(() => this.note('finishing: the smallest so far is kept'));
    const result = await shrinkRun({
      run: args.run,
      store: flags.store,
      system: flags.target,
      tries: flags.tries,
      timeLimitS: flags['time-limit'],
      note: (line) => this.progress(line),
      interrupt: signals.interrupt,
      abort: signals.abort,
    });
    const { renewLinks } = await import('../src/report/html/renew-links.ts');
    await renewLinks(dirname(dirname(result.files['plan'] ?? '.')));
    const { before, after, reproduction, steps, files, tries, notes, page } = result;
    const stepText = steps === null ? '' : `; of its ${steps.before} steps ${steps.after} suffice`;
    this.log(result.diagram);
    this.log(
      `✔ from  ${sizeText(before)}\n  to    ${sizeText(after)}${stepText}   (${tries} tries)`,
    );
    this.log(`  shows in ${reproduction.failures} of ${reproduction.tries} runs`);
    this.log(`  files ${Object.values(files).join('\n        ')}`);
    if (page !== undefined) this.log(`  page  ${page}`);
    for (const note of notes) this.note(`warning: ${note}`);
    return result;
  }
}
