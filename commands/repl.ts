import { EXIT, HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ReplCommand extends HermesCommand {
  static override summary = 'open an interactive prompt on a running cluster';
  static override description =
    'Shortcuts: r KEY, w KEY VALUE, c KEY OLD NEW, and q. All replica commands and hermes cluster subcommands also work; type help to list them. Commands may be piped in.';
  static override examples = [
    '<%= config.bin %> repl n2',
    `echo 'set greeting hello' | <%= config.bin %> repl`,
  ];
  static override args = {
    // Without `ignoreStdin`, oclif would read this argument from piped input.
    node: Args.string({ description: 'node to connect to first (default: n1)', ignoreStdin: true }),
  };
  static override flags = {
    name: Flags.string({ default: 'default', description: 'name of the cluster' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ReplCommand);
    this.exitWhenOutputCloses();
    const { runRepl } = await import('../src/cli/repl/repl.ts');
    const result = await runRepl({
      cluster: flags.name,
      node: args.node,
      json: this.jsonEnabled(),
      input: process.stdin,
      output: process.stdout,
    });
    if (!result.understood) process.exitCode = EXIT.user;
    return result;
  }
}
