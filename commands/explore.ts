/** `hermes explore`: every state that the replicas can reach, in a small configuration. */
import { shellWord } from '../src/base/shell-word.ts';
import { EXPLORE_FLAGS } from '../src/cli/explore/flags.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class ExploreCommand extends HermesCommand {
  static override summary = 'look at every state that replicas can reach in a small configuration';
  static override description =
    'An explicit-state model checker over the real machines. All invariants are checked in every state, and what clients see is judged for linearizability on every path. Ends with 0 when all states were seen and are right, 1 with a shortest path to one that is wrong, 2 when a limit was hit.';
  static override examples = [
    '<%= config.bin %> explore --nodes 3 --writes 1,1,0',
    '<%= config.bin %> explore --config 3-w110-r001',
    '<%= config.bin %> explore --nodes 2 --writes 1,1 --rmws 1,0 --bug M9 --invariant linearizable',
    '<%= config.bin %> explore --config tla-3x1-rmw',
    '<%= config.bin %> explore --nodes 2 --writes 1,1 --step --path 1,2',
  ];
  static override flags = EXPLORE_FLAGS;

  async run(): Promise<object> {
    const { flags } = await this.parse(ExploreCommand);
    const { exploreSession } = await import('../src/cli/explore/explore-session.ts');
    const { valid, document } = await exploreSession(flags, {
      again: `${this.config.bin} ${['explore', ...this.argv].map(shellWord).join(' ')}`,
      quiet: this.jsonEnabled(),
      print: (line) => this.log(line),
      note: (line) => this.note(line),
      tell: (line) => this.progress(line),
    });
    this.exitWith(valid);
    return document;
  }
}
