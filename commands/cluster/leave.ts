import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class ClusterLeaveCommand extends ChangeCommand {
  static override summary = 'remove a node from the cluster gracefully';
  static override description =
    'The node keeps serving until a view without it is committed, so clients never wait for its lease to expire. Its process then stops. With Hermes and CRAQ, an initial member keeps running to vote on views.';
  static override examples = [
    '<%= config.bin %> cluster leave n4',
    '<%= config.bin %> cluster leave n2 --stop',
  ];
  static override args = {
    node: Args.string({ description: 'the node to remove', required: true }),
  };
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    stop: Flags.boolean({
      summary: 'stop the process even if the node still votes on views',
      default: false,
    }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ClusterLeaveCommand);
    const { leaveNode } = await import('../../src/cli/cluster/removal.ts');
    return this.show(`leave ${args.node}`, (watch) =>
      leaveNode(flags.name, args.node, flags.stop, watch),
    );
  }
}
