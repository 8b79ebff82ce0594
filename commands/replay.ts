import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ReplayCommand extends HermesCommand {
  static override summary = 'repeat a recipe or a recorded run, or step through a named trace';
  static override description =
    'RUN is a run directory, a file in it, or a seed; the default is the latest run. A recipe from hermes hunt or hermes shrink is repeated with new seeds on the current source, until it fails. A simulated run or one of --exact is repeated exactly, and any other with the same plan and seed. With --verify-trace no cluster is started: the transitions recorded by hermes fuzz --trace are fed to fresh state machines, which must produce the same effects. If they differ and the run was recorded under another protocol revision, the exit code is 2. RUN may also be the name of a protocol trace, such as G3 or F1, or a playground link (hermes page); both are shown step by step. A scenario file from nwtnni/paxos (JSON with steps such as Start, Put, Get and Crash) runs on simulated replicas unless --runtime says otherwise.';
  static override examples = [
    '<%= config.bin %> replay',
    '<%= config.bin %> replay G3 --rules published',
    "<%= config.bin %> replay 'protocol=abd&nodes=3&seed=5&bug=one-too-few'",
    '<%= config.bin %> replay histories/rmw/latest --verify-trace',
    '<%= config.bin %> replay histories/latest --shell-at 812',
    '<%= config.bin %> replay histories/latest/recipe-1 --tries 10 --against ./fixed-server',
    '<%= config.bin %> replay scenario.json --protocol raft --runtime process',
  ];
  static override args = {
    run: Args.string({ description: 'recipe, run or trace to replay (default: the latest run)' }),
  };
  static override flags = {
    tries: Flags.integer({
      min: 1,
      description: 'recipes: number of seeds to try (default: 5)',
      exclusive: ['verify-trace', 'shell-at'],
    }),
    against: Flags.string({
      description:
        'recipes: also try the same seeds on this other executable or image, and compare the results',
      exclusive: ['verify-trace', 'shell-at'],
    }),
    'verify-trace': Flags.boolean({
      description: 'check the recorded transitions against fresh state machines',
    }),
    'shell-at': Flags.integer({
      min: 0,
      description: 'runs of --exact: stop just before this event, and open a shell in the cluster',
      exclusive: ['verify-trace', 'target'],
    }),
    rules: Flags.option({
      options: ['ours', 'published'] as const,
      description: "named traces: use the corrected rules (ours) or the paper's (published)",
    })(),
    yes: Flags.boolean({
      description: 'do not ask before faulting running pods or creating custom resources',
    }),
    target: Flags.string({
      description: "use this target instead of the run's, for example ./target.ts",
    }),
    protocol: Flags.string({
      default: 'paxos',
      description: 'scenarios: protocol of the replicas',
    }),
    runtime: Flags.option({
      options: ['sim', 'auto', 'process', 'netns', 'docker'] as const,
      default: 'sim',
      description: 'scenarios: runtime of the replicas',
    })(),
    known: Flags.string({
      description: 'a file of signatures that do not affect the exit code, one per line',
    }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };
  static override overview = {
    examples: 3,
    flags: ['tries', 'against', 'verify-trace', 'shell-at', 'target'],
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ReplayCommand);
    const { isTestDirectory } = await import('../src/maelstrom/store/stored-test.ts');
    if (args.run !== undefined && isTestDirectory(args.run)) {
      const json = this.jsonEnabled() ? ['--json'] : [];
      return this.config.runCommand('maelstrom:replay', [args.run, ...json]);
    }
    const { replay } = await import('../src/cli/replay/replay.ts');
    const { readKnown } = await import('../src/cli/read-known.ts');
    const { valid, document } = await replay({
      ...flags,
      knownSignatures: [...(await readKnown(flags.known))],
      run: args.run,
      trace: flags['verify-trace'],
      shellAt: flags['shell-at'],
      verbose: this.verbosity === 'verbose',
      silent: this.silent,
      print: (text) => this.log(text),
      note: (line) => this.note(line),
    });
    this.exitWith(valid);
    return document;
  }
}
