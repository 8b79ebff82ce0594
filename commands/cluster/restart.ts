import { NodeCommand } from '../../src/cli/cluster/node-command.ts';

export default class ClusterRestartCommand extends NodeCommand {
  static override summary = 'restart nodes that are down';
  static override description =
    'A restarted replica is a new incarnation with its old disk and no data in memory. It rejoins automatically, copies the data from the other members while writes continue, and then starts serving.';
  static override examples = [
    '<%= config.bin %> cluster restart n2',
    '<%= config.bin %> cluster restart n2 n3 --name big',
  ];
  static override usage = 'cluster restart NODE… [--name CLUSTER]';

  protected readonly act = 'restartNodes';
}
