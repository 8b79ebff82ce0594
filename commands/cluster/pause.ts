import { NodeCommand } from '../../src/cli/cluster/node-command.ts';

export default class ClusterPauseCommand extends NodeCommand {
  static override summary = 'pause nodes (SIGSTOP)';
  static override description =
    'A paused replica stops responding, so the other nodes remove it from the view. After "hermes cluster resume" it finds that its lease has expired, serves no stale data, and rejoins.';
  static override examples = [
    '<%= config.bin %> cluster pause n2',
    '<%= config.bin %> cluster pause n2 n3 --name big',
  ];
  static override usage = 'cluster pause NODE… [--name CLUSTER]';

  protected readonly act = 'pauseNodes';
}
