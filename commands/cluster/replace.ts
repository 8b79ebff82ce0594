import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class ClusterReplaceCommand extends ChangeCommand {
  static override summary = 'replace a permanently failed node with a new one';
  static override description =
    'The new node joins first. Once the old node is no member, its process and disk are removed. With Hermes and CRAQ, the new node does not inherit the right to vote on views, so the command fails if too few voters would remain.';
  static override examples = [
    '<%= config.bin %> cluster replace n2',
    '<%= config.bin %> cluster replace n2 --name big --json',
  ];
  static override args = {
    node: Args.string({ description: 'the node to replace', required: true }),
  };
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ClusterReplaceCommand);
    const { replaceNode } = await import('../../src/cli/cluster/removal.ts');
    return this.show(`replace ${args.node}`, (watch) => replaceNode(flags.name, args.node, watch));
  }
}
