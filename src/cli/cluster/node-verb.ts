/** Shared by `hermes cluster kill|pause|resume|restart`: node names, one call, its lines. */
import { HermesCommand } from '../hermes-command.ts';
import { Flags } from '../oclif.ts';

export abstract class NodeVerb extends HermesCommand {
  static override strict = false;
  static override flags = {
    name: Flags.string({ summary: 'name of the cluster', default: 'default' }),
  };

  /** What it does to the nodes. */
  protected abstract readonly act: 'killNodes' | 'pauseNodes' | 'restartNodes' | 'resumeNodes';

  async run(): Promise<object> {
    const { argv, flags } = await this.parse({
      flags: NodeVerb.flags,
      strict: false,
      enableJsonFlag: true,
    });
    const nodes = await import('./nodes.ts');
    const { lines, ...result } = await nodes[this.act](flags.name, argv.map(String));
    for (const line of lines) this.log(line);
    return result;
  }
}
