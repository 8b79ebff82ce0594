import { dirname } from 'node:path';
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ShrinkCommand extends HermesCommand {
  static override summary = 'reduce a failing run to a recipe or a minimal example';
  static override description =
    'On a real cluster, first finds a recipe: a few faults, a workload and the settings that repeat the failure with new seeds. It is written to the "recipe-1" subdirectory of the run, which hermes replay accepts. Then, and for a simulated or exact run, removes everything after the first anomaly, and faults, operations, keys, clients and nodes for as long as the same anomaly occurs; a simulated run is also reduced step by step. The smallest plan and a sequence diagram (text and SVG) are written to the "shrunk" subdirectory. Ctrl-C keeps what has been found so far. The results of an earlier shrink are replaced only by ones that are at least as good.';
  static override examples = [
    '<%= config.bin %> shrink',
    '<%= config.bin %> shrink histories/rmw/latest --tries 10 --for 15m',
  ];
  static override args = {
    run: Args.string({ description: 'run to shrink (default: the latest)' }),
  };
  static override flags = {
    tries: Flags.integer({
      default: 3,
      min: 1,
      description: 'real clusters: number of runs before a candidate counts as passing',
    }),
    jobs: Flags.integer({
      min: 1,
      description:
        'real clusters: number of candidates that run in parallel (default: two per core, up to 8, and twice as many for recipes while processors are idle)',
    }),
    for: Flags.string({
      default: '10m',
      description: 'time budget, after which the result so far is kept: 90s, 10m',
    }),
    operations: Flags.boolean({
      allowNo: true,
      default: true,
      description:
        'real clusters: after finding the recipe, also reduce the operations of one of its runs',
    }),
    yes: Flags.boolean({
      description: 'do not ask before faulting running pods or creating custom resources',
    }),
    target: Flags.string({
      description: "use this target instead of the run's, for example ./target.ts",
    }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };
  static override overview = { flags: ['tries', 'jobs', 'for', 'target'] };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ShrinkCommand);
    const { isTestDirectory } = await import('../src/maelstrom/store/stored-test.ts');
    if (args.run !== undefined && isTestDirectory(args.run))
      return this.config.runCommand('maelstrom:shrink', this.argv);
    const { shrinkRun } = await import('../src/search/shrink/shrink-run.ts');
    const { singleLine } = await import('../src/report/hunt/safe-lines.ts');
    const { SEARCH_TOOLS } = await import('../src/cli/search-tools.ts');
    const { listenToSignals } = await import('../src/cli/fuzz/signals.ts');
    const { parseBudgetSeconds } = await import('../src/cli/time-budget.ts');
    using signals = listenToSignals(() =>
      this.note('stopping: keeping what has been found so far'),
    );
    const result = await shrinkRun({
      run: args.run,
      store: flags.store,
      system: flags.target,
      yes: flags.yes,
      tries: flags.tries,
      jobs: flags.jobs,
      timeLimitS: parseBudgetSeconds(flags.for),
      reducesOperations: flags.operations,
      tools: SEARCH_TOOLS,
      note: (line) => this.progress(singleLine(line)),
      interrupt: signals.interrupt,
      abort: signals.abort,
    });
    const { updateLinks } = await import('../src/report/html/update-links.ts');
    await updateLinks(dirname(dirname(result.files['plan'] ?? '.')));
    const { formatShrink } = await import('../src/report/shrink-text.ts');
    this.log(formatShrink(result, flags.operations));
    for (const note of result.notes) this.note(`warning: ${singleLine(note)}`);
    return result;
  }
}
