import { NodeCommand } from '../../src/cli/cluster/node-command.ts';

export default class ClusterResumeCommand extends NodeCommand {
  static override summary = 'resume paused nodes (SIGCONT)';
  static override description = 'Heals every pause fault on these nodes.';
  static override examples = [
    '<%= config.bin %> cluster resume n2',
    '<%= config.bin %> cluster resume n2 n3 --name big',
  ];
  static override usage = 'cluster resume NODE… [--name CLUSTER]';

  protected readonly act = 'resumeNodes';
}
