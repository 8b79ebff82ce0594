import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterPartitionCommand extends HermesCommand {
  static override summary = 'partition the network between groups of nodes';
  static override description =
    'Separate groups with slashes. Nodes in different groups cannot communicate. A single group is isolated from all other nodes; with several groups, unlisted nodes keep all their links. The partition lasts until "hermes cluster heal".';
  static override examples = [
    '<%= config.bin %> cluster partition n1 n2 / n3',
    '<%= config.bin %> cluster partition n1',
  ];
  static override strict = false;
  static override usage = 'cluster partition NODE… [/ NODE…]… [--name CLUSTER]';
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
  };

  async run(): Promise<object> {
    const { argv, flags } = await this.parse(ClusterPartitionCommand);
    const { partitionNodes } = await import('../../src/cli/cluster/faults.ts');
    const { report, lines } = await partitionNodes(flags.name, argv.map(String));
    for (const line of lines) this.log(line);
    return report;
  }
}
