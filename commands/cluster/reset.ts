import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class ClusterResetCommand extends ChangeCommand {
  static override summary = 'repair a node that lost its disk, or restart the cluster empty';
  static override description =
    'With a node, restores the right to vote on views, which the node lost with its disk. The node must have rejoined first. Without a node, stops all nodes and starts a new cluster with an EMPTY store, after moving the old data aside. Use this when every member has lost its data (LOST), or a majority of the initial members have lost their disks. Asks for confirmation unless --yes is given.';
  static override examples = [
    '<%= config.bin %> cluster reset n2',
    '<%= config.bin %> cluster reset --yes',
  ];
  static override args = {
    node: Args.string({ description: 'the node to repair (default: reset the whole cluster)' }),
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
