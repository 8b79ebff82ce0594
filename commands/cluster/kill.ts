import { NodeCommand } from '../../src/cli/cluster/node-command.ts';

export default class ClusterKillCommand extends NodeCommand {
  static override summary = 'kill nodes (SIGKILL)';
  static override description =
    'A killed node keeps its disk. With Hermes and CRAQ, it loses its data, which is held in memory, and the other nodes remove it from the view.';
  static override examples = [
    '<%= config.bin %> cluster kill n2',
    '<%= config.bin %> cluster kill n2 n3 --name big',
  ];
  static override usage = 'cluster kill NODE… [--name CLUSTER]';

  protected readonly act = 'killNodes';
}
