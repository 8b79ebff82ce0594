import { dirname } from 'node:path';
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ShrinkCommand extends HermesCommand {
  static override summary = 'reduce a failing run to a minimal example';
  static override description =
    'Removes everything after the first anomaly, and then faults, operations, keys, clients and nodes for as long as the same anomaly occurs; a simulated run is then reduced step by step. The resulting plan and a sequence diagram (text and SVG) are written to the "shrunk" subdirectory of the run. On a real cluster, candidates run in parallel, and the smallest plan is run up to ten times to measure how often it fails. Ctrl-C keeps the smallest plan found so far.';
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
      description: 'real clusters: number of runs before a plan counts as passing',
    }),
    jobs: Flags.integer({
      min: 1,
      description:
        'real clusters: number of candidates that run in parallel (default: the number of cores, from 2 to 4)',
    }),
    for: Flags.string({
      aliases: ['time-limit'],
      default: '10m',
      description: 'time budget, after which the smallest plan so far is kept: 90s, 10m',
    }),
    yes: Flags.boolean({ description: 'inject faults into running pods without asking' }),
    target: Flags.string({
      aliases: ['system'],
      description: "use this target instead of the run's, for example ./target.ts",
    }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };
  static override overview = { flags: ['tries', 'jobs', 'for', 'target'] };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ShrinkCommand);
    const { isTestDirectory } = await import('../src/maelstrom/store/stored-test.ts');
    if (args.run !== undefined && isTestDirectory(args.run)) {
      const json = this.jsonEnabled() ? ['--json'] : [];
      return this.config.runCommand('maelstrom:shrink', [args.run, ...json]);
    }
    const { shrinkRun } = await import('../src/harness/shrink/shrink-run.ts');
    const { describeSize } = await import('../src/harness/shrink/shrink-plan.ts');
    const { HARNESS_TOOLS } = await import('../src/cli/harness-tools.ts');
    const { listenToSignals } = await import('../src/cli/fuzz/signals.ts');
    const { parseBudgetSeconds } = await import('../src/cli/time-budget.ts');
    using signals = listenToSignals(() => this.note('stopping: keeping the smallest plan so far'));
    const result = await shrinkRun({
      run: args.run,
      store: flags.store,
      system: flags.target,
      yes: flags.yes,
      tries: flags.tries,
      jobs: flags.jobs,
      timeLimitS: parseBudgetSeconds(flags.for),
      tools: HARNESS_TOOLS,
      note: (line) => this.progress(line),
      interrupt: signals.interrupt,
      abort: signals.abort,
    });
    const { updateLinks } = await import('../src/report/html/update-links.ts');
    await updateLinks(dirname(dirname(result.files['plan'] ?? '.')));
    const { before, after, reproduction, steps, files, tries, notes, page } = result;
    const stepText = steps === null ? '' : `; ${steps.after} of its ${steps.before} steps suffice`;
    this.log(result.diagram);
    this.log(
      `✔ from  ${describeSize(before)}\n  to    ${describeSize(after)}${stepText}   (${tries} tries)`,
    );
    this.log(`  fails in ${reproduction.failures} of ${reproduction.tries} runs`);
    this.log(`  files ${Object.values(files).join('\n        ')}`);
    if (page !== undefined) this.log(`  page  ${page}`);
    for (const note of notes) this.note(`warning: ${note}`);
    return result;
  }
}
