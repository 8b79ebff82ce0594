import { shellQuote } from '../src/base/shell-quote.ts';
import { EXPLORE_FLAGS } from '../src/cli/explore/flags.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class ExploreCommand extends HermesCommand {
  static override summary = 'model-check a protocol in a small configuration';
  static override description =
    'Runs an explicit-state model checker on the real state machines. It checks all invariants in every state, and linearizability on every path. Exits with 0 if every state is correct, 1 with a shortest counterexample, and 2 if a limit was reached.';
  static override examples = [
    '<%= config.bin %> explore --nodes 3 --writes 1,1,0',
    '<%= config.bin %> explore --nodes 2 --writes 1,1 --rmws 1,0 --bug M9 --invariant linearizable',
    '<%= config.bin %> explore --config 3-w110-r001',
    '<%= config.bin %> explore --config tla-3x1-rmw',
    '<%= config.bin %> explore --nodes 2 --writes 1,1 --step --path 1,2',
  ];
  static override overview = {
    examples: 2,
    flags: [
      'config',
      'protocol',
      'nodes',
      'keys',
      'writes',
      'rmws',
      'removals',
      'bug',
      'max-states',
      'step',
    ],
  };
  static override flags = EXPLORE_FLAGS;

  async run(): Promise<object> {
    const { flags } = await this.parse(ExploreCommand);
    const { runExploreSession } = await import('../src/cli/explore/explore-session.ts');
    const { valid, document } = await runExploreSession(flags, {
      again: `${this.config.bin} ${['explore', ...this.argv].map(shellQuote).join(' ')}`,
      quiet: this.jsonEnabled(),
      print: (line) => this.log(line),
      note: (line) => this.note(line),
      progress: (line) => this.progress(line),
    });
    this.exitWith(valid);
    return document;
  }
}
