import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class ClusterResetCommand extends ChangeCommand {
  static override summary = 'restart the cluster empty, or check the vote of a node';
  static override description =
    'Stops all nodes and starts a new cluster with an EMPTY store, after moving the old data aside. Asks for confirmation unless --yes is given. With a node, only checks that it votes on views. A node that lost its disk does so again once it has rejoined.';
  static override examples = [
    '<%= config.bin %> cluster reset --yes',
    '<%= config.bin %> cluster reset n2',
  ];
  static override args = {
    node: Args.string({ description: 'the node to check (default: reset the whole cluster)' }),
  };
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    yes: Flags.boolean({ char: 'y', summary: 'skip the confirmation prompt', default: false }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ClusterResetCommand);
    const reset = await import('../../src/cli/cluster/reset.ts');
    const { node } = args;
    if (node !== undefined)
      return this.show(`reset ${node}`, (watch) => reset.resetNode(flags.name, node, watch));
    const { risk } = await reset.fetchResetImpact(flags.name);
    if (!flags.yes) await this.confirm(`reset cluster ${flags.name}: ${risk}`);
    return this.show(`reset cluster ${flags.name}`, (watch) =>
      reset.resetCluster(flags.name, watch),
    );
  }
}
