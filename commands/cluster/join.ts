import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterJoinCommand extends ChangeCommand {
  static override summary = 'add a new node, or rejoin one that left';
  static override description =
    'The node copies all data from the other members while writes continue, and then starts serving. A new node gets the next free number. With Hermes and CRAQ, it does not vote on views, and continues to join after Ctrl-C.';
  static override examples = [
    '<%= config.bin %> cluster join',
    '<%= config.bin %> cluster join --node n2',
    '<%= config.bin %> cluster join --name big --json',
  ];
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    node: Flags.string({
      summary: 'rejoin this node, which has left or is down (default: add a new node)',
    }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(ClusterJoinCommand);
    const { joinNode } = await import('../../src/cli/cluster/members.ts');
    return this.show(`join ${flags.node ?? 'a new node'}`, (watch) =>
      joinNode(flags.name, flags.node, watch),
    );
  }
}
