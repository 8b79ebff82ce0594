/** The base class of `hermes cluster pause|resume`, which both take a list of nodes. */
import { HermesCommand } from '../hermes-command.ts';
import { Flags } from '../oclif.ts';

export abstract class NodeCommand extends HermesCommand {
  static override strict = false;
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
  };

  /** The function in `nodes.ts` that implements the command. */
  protected abstract readonly act: 'pauseNodes' | 'resumeNodes';

  async run(): Promise<object> {
    const { argv, flags } = await this.parse({
      flags: NodeCommand.flags,
      strict: false,
      enableJsonFlag: true,
    });
    const nodes = await import('./nodes.ts');
    const { lines, ...result } = await nodes[this.act](flags.name, argv.map(String));
    for (const line of lines) this.log(line);
    return result;
  }
}
